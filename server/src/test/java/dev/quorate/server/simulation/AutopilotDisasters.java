/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.AutopilotSimulation.ELECTION_MILLIS;

import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import java.util.List;
import java.util.Objects;

/** Disasters that strike a whole cluster, and leave intact data behind. Random faults rarely line up like this. */
final class AutopilotDisasters {
    private final AutopilotSimulation world;
    private final List<Pod> pods;
    private final List<Pod> seeds;

    AutopilotDisasters(AutopilotSimulation world) {
        this.world = world;
        pods = world.pods;
        seeds = pods.stream().filter(pod -> pod.seed).toList();
    }

    void run() {
        int dice = world.dice(3);
        if (dice == 0 && seeds.size() > 1) {
            failSharedStorage();
        } else if (dice == 1 && seeds.size() > 2) {
            returnAfterARecovery();
        } else {
            loseClusterDuringCatchUp(pods.get(world.dice(pods.size())));
        }
    }

    /** Lets some seeds fail a checksum at their next start, and ends that fault when they have given up their ids. */
    private void failChecksums(List<Pod> victims) {
        victims.forEach(pod -> world.faults.corrupt(pod, true));
        world.awaitUnderLoad(
                "a seed marks its corrupt data",
                () -> victims.stream().allMatch(pod -> pod.directory.isMarked() && pod.process != null));
        world.pause(1);
        world.faults.endReadFaults();
    }

    private void failSharedStorage() {
        world.rules.recovery.owe(world.rules.cluster(seeds.get(0).directory.clusterId()));
        failChecksums(seeds);
        seeds.forEach(world::kill);
        world.awaitUnderLoad("after a passing read fault, a restart is enough", world::isWhole);
    }

    /** The seeds that were taken for lost return intact, and cannot reach the recovered one. */
    private void returnAfterARecovery() {
        Pod survivor = seeds.get(world.dice(seeds.size()));
        List<Pod> others = seeds.stream().filter(pod -> pod != survivor).toList();
        failChecksums(others);
        pods.stream().filter(pod -> pod != survivor).forEach(world::stop);
        world.pause(8);
        long clusterId = survivor.directory.clusterId();
        survivor.directory.submit(Request.RECOVER);
        world.awaitUnderLoad("recover acts", () -> survivor.directory.clusterId() != clusterId);
        world.pause(4);
        if (world.dice(2) == 0) {
            world.stop(survivor);
        } else {
            world.wipe(survivor);
        }
        others.forEach(pod -> pod.startMillis = 0);
        world.pause(12);
        world.rules.require(
                others.stream().allMatch(pod -> pod.directory.isMarked()), "no second quorum forms by itself");
        pods.forEach(pod -> pod.startMillis = 0);
        world.repairUntilWhole();
    }

    /** A member is replaced, and all other instances are lost just when it has set its data aside. */
    private void loseClusterDuringCatchUp(Pod pod) {
        long id = pod.directory.memberId();
        ClusterHistory cluster = world.rules.cluster(pod.directory.clusterId());
        InstanceDirectory.Data data = pod.directory.data;
        if (!pod.seed) {
            world.stop(pod);
            world.awaitUnderLoad(
                    "a silent learner is removed", () -> !cluster.members().containsKey(id));
            pod.startMillis = 0;
        } else if (seeds.size() > 2) {
            world.faults.corrupt(pod, true);
        } else {
            return;
        }
        world.awaitUnderLoad("a member is replaced", () -> !Objects.equals(pod.directory.data, data));
        world.faults.endReadFaults();
        world.after(
                world.dice(ELECTION_MILLIS / 4),
                () -> pods.stream().filter(other -> other != pod).forEach(world::wipe));
        world.pause(1);
        world.count(Kind.LOSS_DURING_CATCH_UP);
        world.operator.followAdviceFor(cluster);
        world.repairUntilWhole();
    }
}
