/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.AutopilotSimulation.ELECTION_MILLIS;

import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The operator of a simulated cluster. During the faults, it sets {@code force-new-cluster} on any instance at any
 * time, and often leaves the flag in place. Afterwards it follows the remedies that the instances report.
 */
final class AutopilotOperator {
    private final AutopilotSimulation world;
    private final List<Pod> pods;
    private final int stepsApart; // 0 if it stays away during the faults
    private final boolean takesBackups;

    AutopilotOperator(AutopilotSimulation world) {
        this.world = world;
        pods = world.pods;
        stepsApart = world.dice(3) == 0 ? 0 : 60 + world.dice(300);
        takesBackups = world.dice(3) == 0;
    }

    void step() {
        Pod pod = pods.get(world.dice(pods.size()));
        if (takesBackups && pod.process != null && pod.process.ready && world.dice(100) == 0) {
            pod.hasBackup = true;
        }
        if (stepsApart == 0 || world.dice(stepsApart) != 0) {
            return;
        }
        switch (world.dice(8)) {
            case 0, 1 -> restart(pod, true);
            case 2 -> pods.forEach(any -> restart(any, true)); // the flag is in a template
            case 3 -> restart(pod, false);
            case 4 -> pods.forEach(any -> any.hasBackup = false);
            default -> forceBesideAbsentSeeds(pod);
        }
    }

    private void restart(Pod pod, boolean force) {
        world.kill(pod);
        pod.force = force;
    }

    /** The operator takes the other seeds for lost, but they return, or are running behind a partition. */
    private void forceBesideAbsentSeeds(Pod survivor) {
        boolean partitioned = world.dice(2) == 0;
        world.kill(survivor);
        survivor.startMillis = world.millis() + world.dice(4 * ELECTION_MILLIS);
        survivor.force = true;
        if (partitioned) {
            world.faults.isolate(survivor, 12 * ELECTION_MILLIS);
            return;
        }
        long returnMillis = world.millis() + 8 * ELECTION_MILLIS;
        int lagMillis = world.dice(2) * world.dice(ELECTION_MILLIS);
        for (Pod pod : pods) {
            if (pod != survivor && pod.seed) {
                world.after(lagMillis, () -> {
                    world.kill(pod);
                    pod.startMillis = returnMillis + world.dice(8 * ELECTION_MILLIS);
                });
            }
        }
    }

    /** Takes one step for a cluster that does not become whole. Some instance must have named the cause. */
    void repair() {
        List<Long> clusters = pods.stream()
                .map(pod -> pod.directory.clusterId())
                .filter(id -> id != 0)
                .distinct()
                .toList();
        if (clusters.size() > 1) {
            boolean related = clusters.stream()
                            .map(id -> world.rules.cluster(id).root())
                            .distinct()
                            .count()
                    == 1;
            if (related && pods.stream().anyMatch(pod -> pod.process != null && pod.process.isLeader())) {
                requireReport("split brain");
            } else if (related) { // no history has a quorum, which is a cause too
                requireReport("split brain", "majority of the seeds has no data", "No seed is a member", "known data");
            }
            long kept = clusters.get(world.dice(clusters.size()));
            pods.stream().filter(pod -> pod.directory.clusterId() != kept).forEach(world::wipe);
            world.count(Kind.HISTORY_CHOSEN);
        } else if (pods.stream().noneMatch(pod -> pod.seed && pod.directory.clusterId() != 0)) {
            requireReport(clusters.isEmpty() ? "backup" : "has data");
            discardAll();
            world.count(Kind.KNOWN_DATA_DISCARDED);
        } else {
            world.rules.require(world.hasLostMajority(), "a cluster whose majority has survived becomes whole");
            recoverQuorum();
        }
    }

    private void requireReport(String... anyOf) {
        world.rules.require(
                pods.stream()
                        .anyMatch(pod -> pod.process != null && Stream.of(anyOf).anyMatch(pod.process::reports)),
                "a cluster that needs an operator names the cause",
                (Object[]) anyOf);
    }

    private void discardAll() {
        for (Pod pod : pods) {
            pod.hasBackup = false;
            if (pod.directory.clusterId() != 0) {
                world.wipe(pod);
            }
        }
    }

    /** Forces the seed with the newest log. If that refuses, the cluster would be restored from a backup. */
    private void recoverQuorum() {
        Pod survivor = pods.stream()
                .filter(pod -> pod.seed && pod.directory.data != null)
                .max(Comparator.<Pod>comparingLong(pod -> lastTerm(log(pod)))
                        .thenComparingLong(pod -> log(pod).lastIndex()))
                .orElse(null);
        if (survivor == null || survivor.directory.refusedForce) {
            discardAll();
            return;
        }
        restart(survivor, false);
        world.after(2 * ELECTION_MILLIS, () -> restart(survivor, true));
        world.count(Kind.QUORUM_RECOVERED);
    }

    private static SimulatedDisk log(Pod pod) {
        return Objects.requireNonNull(pod.directory.data).log();
    }

    private static long lastTerm(SimulatedDisk log) {
        return log.entries().isEmpty()
                ? log.mark().term()
                : log.entries().get(log.entries().size() - 1).term();
    }
}
