/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.AutopilotSimulation.ELECTION_MILLIS;

import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.server.backup.InitialSnapshots;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The operator of a simulated cluster. During the faults, it runs {@code recover} or sets {@code force-new-cluster} on
 * any instance at any time, and often leaves that flag and {@code initial-snapshot} in place. Afterwards it follows the
 * remedies that the instances report.
 */
final class AutopilotOperator {
    private final AutopilotSimulation world;
    private final List<Pod> pods;
    private final int stepsApart; // 0 if it stays away during the faults
    private final boolean takesBackups;
    private final Set<Backup> known = new LinkedHashSet<>(); // also of pods that are gone
    private boolean hasRestored;

    AutopilotOperator(AutopilotSimulation world) {
        this.world = world;
        pods = world.pods;
        stepsApart = world.dice(3) == 0 ? 0 : 60 + world.dice(300);
        takesBackups = world.dice(2) == 0;
        boolean restores = world.dice(2) == 0;
        pods.forEach(pod -> pod.restores = restores);
    }

    void step() {
        Pod pod = pods.get(world.dice(pods.size()));
        if (takesBackups && pod.process != null && pod.process.ready && world.dice(100) == 0) {
            pod.process.backUp();
            known.addAll(pod.backups);
        }
        if (stepsApart == 0 || world.dice(stepsApart) != 0) {
            return;
        }
        switch (world.dice(12)) {
            case 0, 1 -> restart(pod, true);
            case 2 -> pods.forEach(any -> restart(any, true)); // the flag is in a template
            case 3 -> restart(pod, false);
            case 4 -> deleteBackups();
            case 5, 6 -> pod.directory.submit(world.dice(3) == 0 ? Request.CHECK : Request.RECOVER);
            case 7 -> pods.forEach(any -> any.directory.submit(Request.RECOVER));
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
        if (world.dice(2) == 0) {
            survivor.force = true;
        } else {
            survivor.directory.submit(Request.RECOVER);
        }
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
            requireReport("known data");
            if (hasRestored || world.dice(3) == 0) {
                discardAll();
                world.count(Kind.KNOWN_DATA_DISCARDED);
            } else {
                restore();
            }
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

    void discardAll() {
        deleteBackups();
        for (Pod pod : pods) {
            if (pod.directory.clusterId() != 0 || pod.directory.export != null) {
                world.wipe(pod);
            }
        }
    }

    /** Files stay while a bootstrap may have chosen them. */
    private void deleteBackups() {
        if (world.isQuiet() || pods.stream().noneMatch(pod -> pod.restores)) {
            pods.forEach(Pod::deleteBackups);
        }
    }

    Backup backupAt(Path file) {
        return known.stream()
                .filter(backup -> backup.file().equals(file))
                .findFirst()
                .orElseThrow();
    }

    /** Lets each instance with data write a snapshot, and then starts the seeds with all snapshots. */
    private void restore() {
        List<Pod> holders =
                pods.stream().filter(pod -> pod.directory.clusterId() != 0).toList();
        for (Pod pod : holders) {
            if (pod.directory.refusedForce) {
                world.wipe(pod);
            } else {
                pod.directory.submit(Request.RECOVER);
            }
        }
        if (!holders.isEmpty()) {
            return;
        }
        List<Pod> seeds = pods.stream().filter(pod -> pod.seed).toList();
        for (Pod pod : pods) {
            Backup export = pod.directory.export;
            if (export != null) {
                Pod seed = seeds.get(world.dice(seeds.size()));
                seed.backups.add(
                        export.copyTo(seed.backupFolder.resolve(InitialSnapshots.backupName(1000L * pod.number))));
                known.addAll(seed.backups);
            }
        }
        seeds.forEach(seed -> {
            world.kill(seed);
            seed.restores = true;
        });
        hasRestored = true;
        world.count(Kind.RESTORED_BY_OPERATOR);
    }

    /** Forces the seed with the newest log. If that refuses, the cluster would be restored from a backup. */
    private void recoverQuorum() {
        Pod survivor = pods.stream()
                .filter(pod -> pod.seed
                        && pod.directory.data != null
                        && pod.directory.export == null
                        && !pod.directory.isCorrupt(pod.directory.data))
                .max(Comparator.<Pod>comparingLong(pod -> lastTerm(log(pod)))
                        .thenComparingLong(pod -> log(pod).lastIndex()))
                .orElse(null);
        if (survivor == null || survivor.directory.refusedForce) {
            discardAll();
            return;
        }
        if (world.dice(2) == 0) {
            // A learner with a newer log has to be stopped, if its writes are given up.
            pods.stream().filter(pod -> !pod.seed).forEach(pod -> {
                world.kill(pod);
                pod.startMillis += 14 * ELECTION_MILLIS;
            });
            world.after(6 * ELECTION_MILLIS, () -> survivor.directory.submit(Request.RECOVER));
        } else {
            restart(survivor, false);
            world.after(2 * ELECTION_MILLIS, () -> restart(survivor, true));
        }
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
