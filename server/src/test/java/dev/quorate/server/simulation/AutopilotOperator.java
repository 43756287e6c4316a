/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.AutopilotSimulation.ELECTION_MILLIS;

import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.feature.backup.InitialSnapshots;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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
    private boolean hasRechecked;
    private boolean followsAdvice; // from then on, it gives up no write of an intact copy
    private @Nullable Pod recovered;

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
        if (!hasRechecked
                && pods.stream().anyMatch(pod -> pod.process != null && pod.process.reports("checks it again"))) {
            hasRechecked = true;
            pods.stream().filter(pod -> pod.directory.isMarked()).forEach(world::kill);
        } else if (followsAdvice) {
            followAdvice();
        } else if (clusters.size() == 1 && world.dice(3) != 0) {
            requireLostQuorum();
            followAdviceFor(world.rules.cluster(clusters.get(0)));
            followAdvice();
        } else if (clusters.size() > 1) {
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

    private void requireLostQuorum() {
        if (pods.stream().anyMatch(pod -> pod.seed && pod.directory.clusterId() != 0)) {
            world.rules.require(world.hasLostMajority(), "a cluster whose majority has survived becomes whole");
        } else {
            requireReport("known data");
        }
    }

    /** Makes the next repairs keep all writes that the intact copies of a history have. */
    void followAdviceFor(ClusterHistory cluster) {
        world.rules.recovery.owe(cluster);
        followsAdvice = true;
    }

    /** Called when the cluster is whole, and its writes are checked. */
    void rest() {
        hasRestored = false;
        hasRechecked = false;
        followsAdvice = false;
        recovered = null;
        pods.forEach(pod -> pod.directory.refusedForce = false);
        world.rules.recovery.forgive();
    }

    /** Runs {@code recover} on any instance with data, and from then on does only what the output says. */
    private void followAdvice() {
        Pod chosen = recovered;
        if (chosen == null) {
            recoverAnyInstance();
        } else if (chosen.directory.export != null) {
            Pod latest = chosen.seed ? chosen : exportOtherLearners(chosen);
            recovered = latest;
            startFromExport(latest, Objects.requireNonNull(latest.directory.export));
        } else { // the others report a split brain, since their logs go on after the fork
            requireReport("split brain");
            pods.stream()
                    .filter(pod -> pod.directory.clusterId() != chosen.directory.clusterId())
                    .forEach(world::wipe);
        }
    }

    private void recoverAnyInstance() {
        List<Pod> untried = new ArrayList<>(
                pods.stream().filter(pod -> pod.directory.clusterId() != 0).toList());
        Pod named = null;
        while (!untried.isEmpty()) {
            Pod pod = named != null && untried.contains(named) ? named : untried.get(world.dice(untried.size()));
            untried.remove(pod);
            InstanceDirectory directory = pod.directory;
            directory.refusedForce = false;
            directory.submit(Request.RECOVER);
            world.awaitUnderLoad("recover gets a response", () -> directory.request == null);
            if (!directory.refusedForce) {
                recovered = pod;
                world.count(Kind.REMEDIES_FOLLOWED);
                return;
            }
            String reason = directory.response.substring(directory.response.lastIndexOf('\n') + 1);
            named = pods.stream()
                    .filter(other -> reason.startsWith(other.name + " ") && reason.contains("recover that instance"))
                    .findFirst()
                    .orElse(null);
        }
        world.rules.require(
                !world.rules.recovery.owesWrites(),
                RecoveryRules.PROGRESS,
                pods.stream().map(pod -> pod.directory.response).toList());
        followsAdvice = false;
        discardAll();
    }

    /** Returns the learner whose export is the latest, after {@code recover} on each one. */
    private Pod exportOtherLearners(Pod exporter) {
        Pod latest = exporter;
        for (Pod pod : pods) {
            InstanceDirectory directory = pod.directory;
            if (!pod.seed && directory.export == null && directory.clusterId() != 0) {
                directory.submit(Request.RECOVER);
                world.awaitUnderLoad("recover gets a response", () -> directory.request == null);
            }
            Backup best = Objects.requireNonNull(latest.directory.export);
            if (!pod.seed
                    && directory.export != null
                    && directory.export.cluster() == best.cluster()
                    && directory.export.revision() > best.revision()) {
                latest = pod;
            }
        }
        return latest;
    }

    /** Copies the file to a seed. All other data is moved away, as the output and the log advise. */
    private void startFromExport(Pod exporter, Backup export) {
        deleteBackups();
        pods.stream().filter(pod -> pod != exporter).forEach(world::wipe);
        List<Pod> seeds = pods.stream().filter(pod -> pod.seed).toList();
        Pod holder = seeds.get(world.dice(seeds.size()));
        holder.backups.add(
                export.copyTo(holder.backupFolder.resolve(InitialSnapshots.backupName(1000L * exporter.number))));
        known.addAll(holder.backups);
        for (Pod seed : seeds) {
            world.kill(seed);
            seed.restores = true;
        }
    }

    /** Follows the error of seeds that have all got new addresses. */
    void recoverAtNewAddresses() {
        pods.forEach(world::stop);
        Pod latest = pods.stream()
                .filter(pod -> pod.seed)
                .max(Comparator.comparing(
                        pod -> Objects.requireNonNull(pod.directory.data).end()))
                .orElseThrow();
        followAdviceFor(world.rules.cluster(latest.directory.clusterId()));
        latest.directory.submit(Request.RECOVER);
        latest.startMillis = 0;
        world.awaitUnderLoad(
                "recover continues a cluster at new addresses", () -> latest.process != null && latest.process.ready);
        pods.forEach(pod -> pod.startMillis = 0);
        recovered = latest;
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
                .reduce((earlier, later) -> later) // a later export may get the name of a deleted one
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
        Pod latest = pods.stream()
                .filter(pod -> pod.seed
                        && pod.directory.data != null
                        && pod.directory.export == null
                        && !pod.directory.isSuspect(pod.directory.data))
                .max(Comparator.comparing(
                        pod -> Objects.requireNonNull(pod.directory.data).end()))
                .orElse(null);
        if (latest == null || latest.directory.refusedForce) {
            discardAll();
            return;
        }
        if (world.dice(2) == 0) {
            // A learner with a newer log has to be stopped, if its writes are given up.
            pods.stream().filter(pod -> !pod.seed).forEach(pod -> {
                world.kill(pod);
                pod.startMillis += 14 * ELECTION_MILLIS;
            });
            world.after(6 * ELECTION_MILLIS, () -> latest.directory.submit(Request.RECOVER));
        } else {
            restart(latest, false);
            world.after(2 * ELECTION_MILLIS, () -> restart(latest, true));
        }
        world.count(Kind.QUORUM_RECOVERED);
    }
}
