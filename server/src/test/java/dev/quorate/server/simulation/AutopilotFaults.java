/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.AutopilotSimulation.ELECTION_MILLIS;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Faults of directories, processes, settings and the network. Many follow a step of a founding or a join closely. */
final class AutopilotFaults {
    private final AutopilotSimulation world;
    private final List<Pod> pods;
    private final int seeds;
    private final boolean keepsMajority; // otherwise most runs would soon have nothing left to repair
    private final boolean foundsOften; // all directories are wiped again and again
    private final int stepsApart;
    private final int storesApart;
    private @Nullable Runnable planned;
    private long plannedMillis;
    private long healMillis;
    private long readableMillis;
    private long restartMillis;
    private boolean founded;
    private boolean hasAimedAtCatchUp;

    AutopilotFaults(AutopilotSimulation world, int seeds) {
        this.world = world;
        this.seeds = seeds;
        pods = world.pods;
        keepsMajority = world.dice(2) == 0;
        foundsOften = !keepsMajority && world.dice(2) == 0;
        stepsApart = 40 + world.dice(160);
        storesApart = 2 + world.dice(8);
        if (world.dice(3) == 0) {
            delay();
        }
    }

    /** Called when a process has changed its record. */
    void aimAt(InstanceProcess process) {
        if (foundsOften && process.directory.clusterId() != 0 && !founded) {
            founded = true;
            disturbFounding(process.pod);
        } else if (!foundsOften && planned == null && world.dice(storesApart) == 0) {
            Pod target = world.dice(2) == 0 ? process.pod : anyPod();
            plan(world.dice(world.dice(2) == 0 ? 30 : ELECTION_MILLIS), () -> strike(target));
        }
    }

    /** Called when an instance has set its data aside. The other seeds may be lost before it has caught up. */
    void aimAtCatchUp(Pod joining) {
        if (!keepsMajority && !world.isQuiet() && world.dice(3) == 0) {
            hasAimedAtCatchUp = true;
            world.after(world.dice(100), () -> {
                pods.stream().filter(pod -> pod.seed && pod != joining).forEach(world::wipe);
                world.count(Kind.LOSS_DURING_CATCH_UP);
            });
        }
    }

    /** Returns whether seeds have been lost during a catch-up, or are about to be. */
    boolean hasAimedAtCatchUp() {
        return hasAimedAtCatchUp;
    }

    private void disturbFounding(Pod founder) {
        if (world.dice(2) == 0) {
            partition(pods.get(seeds - 1));
            int lengthMillis = 8 * ELECTION_MILLIS + world.dice(4 * ELECTION_MILLIS);
            restartMillis = world.millis() + 2L * lengthMillis;
            healMillis = world.millis() + lengthMillis;
            plan(lengthMillis, this::wipeAllButOne);
        } else {
            restartMillis = world.millis() + 12 * ELECTION_MILLIS;
            delay();
            plan(world.dice(ELECTION_MILLIS / 2), () -> world.wipe(founder));
        }
    }

    private void plan(int delayMillis, Runnable fault) {
        planned = fault;
        plannedMillis = world.millis() + delayMillis;
    }

    void step() {
        if (founded && world.millis() >= restartMillis && world.dice(20) == 0) {
            founded = false;
            end();
            pods.forEach(world::wipe);
        }
        if (world.millis() >= healMillis) {
            world.network.heal();
        }
        if (world.millis() >= readableMillis) {
            endReadFaults();
        }
        for (Pod pod : List.copyOf(pods)) {
            if (world.millis() >= pod.repairMillis) {
                repair(pod);
            }
        }
        Runnable fault = planned;
        if (fault != null && world.millis() >= plannedMillis) {
            planned = null;
            fault.run();
        } else if (world.dice(foundsOften ? 4 * stepsApart : stepsApart) == 0) {
            strike(anyPod());
        }
    }

    /** Ends all faults. Lost directories stay lost. */
    void end() {
        world.network.heal();
        endReadFaults();
        for (Pod pod : List.copyOf(pods)) {
            repair(pod);
            pod.startMillis = 0;
            if (pod.process != null) {
                pod.process.crashIn(0);
            }
        }
    }

    private void repair(Pod pod) {
        pod.repairMillis = Long.MAX_VALUE;
        if (pod.surplus) {
            world.kill(pod);
            pods.remove(pod);
        } else if (!pod.hasSoundDirectory()) {
            world.wipe(pod);
        }
        if (!pod.token.equals(Pod.TOKEN)) {
            world.kill(pod);
            pod.token = Pod.TOKEN;
        }
    }

    private Pod anyPod() {
        return pods.get(world.dice(pods.size()));
    }

    private long later() {
        return world.millis() + ELECTION_MILLIS + world.dice(10 * ELECTION_MILLIS);
    }

    private void strike(Pod pod) {
        int dice = world.dice(20);
        if (dice < 2) {
            world.kill(pod);
            world.count(Kind.KILL);
        } else if (dice < 4 && pod.process != null) {
            pod.process.crashIn(1 + world.dice(6));
        } else if (dice < 8) {
            partition(pod);
        } else if (dice < 10) {
            delay();
        } else if (pod.surplus || pod.repairMillis != Long.MAX_VALUE) {
            return;
        } else if (dice < 12) {
            startTwice(pod);
        } else if (dice == 12 && !keepsMajority) {
            wipeAllButOne();
        } else if (dice == 13 && !keepsMajority && world.dice(2) == 0) {
            pods.stream().filter(any -> any.seed).forEach(world::wipe);
            world.count(Kind.WIPE_OF_ALL_SEEDS);
        } else if (dice == 14 && !keepsMajority && seeds > 1) {
            failSharedStorage();
        } else if (!keepsMajority || isDispensable(pod)) {
            loseDirectory(pod);
        }
    }

    private boolean isDispensable(Pod pod) {
        return seeds == 1
                ? !pod.seed
                : pods.stream()
                        .filter(other -> other.seed && !other.surplus && other.directory.clusterId() != 0)
                        .allMatch(other ->
                                world.hasMajority(world.rules.cluster(other.directory.clusterId()), Set.of(pod)));
    }

    private void partition(Pod pod) {
        int shape = world.dice(5);
        for (Pod other : pods) {
            if (other != pod && shape < 4) { // in both directions, or in one
                if (shape != 0) {
                    world.network.cut(pod, other);
                }
                if (shape != 1) {
                    world.network.cut(other, pod);
                }
            } else if (other != pod) {
                Pod any = anyPod();
                if (any != other) {
                    world.network.cut(other, any);
                }
            }
        }
        healMillis = later();
        world.count(Kind.PARTITION);
    }

    /** Cuts a pod off in both directions. */
    void isolate(Pod pod, int lengthMillis) {
        for (Pod other : pods) {
            if (other != pod) {
                world.network.cut(pod, other);
                world.network.cut(other, pod);
            }
        }
        healMillis = world.millis() + lengthMillis;
    }

    private void delay() {
        world.network.delay(5 + world.dice(50));
        healMillis = later();
        world.count(Kind.DELAY);
    }

    /** The second process of a seed has the same URL, which still leads to the first one. */
    private void startTwice(Pod pod) {
        if (pod.seed && seeds == 1) {
            return; // it would start afresh
        }
        Pod twin = world.addPod(pod.name, pod.seed ? pod.url : "http://twin-" + world.millis() + ":2380");
        twin.surplus = true;
        twin.repairMillis = later();
        if (!pod.seed) {
            world.network.route(twin);
        }
        world.count(Kind.NAME_TWICE);
    }

    /** The survivor is one that knows least. */
    private void wipeAllButOne() {
        List<Pod> all = pods.stream().filter(pod -> pod.seed && !pod.surplus).toList();
        Pod survivor = all.stream()
                .min(Comparator.comparingLong(pod -> pod.process == null ? 0 : pod.process.appliedIndex))
                .orElseThrow();
        all.stream().filter(pod -> pod != survivor).forEach(world::wipe);
        world.count(Kind.WIPE_OF_ALL_BUT_ONE);
    }

    /** Most seeds read wrong bytes for a while. */
    private void failSharedStorage() {
        for (Pod pod : pods) {
            if (pod.seed && pod.directory.data != null && pod.hasSoundDirectory() && world.dice(5) != 0) {
                corrupt(pod, true);
            }
        }
    }

    void endReadFaults() {
        for (Pod pod : pods) {
            // A process may have been killed between writing the mark and reporting its failure.
            InstanceDirectory.Data data = pod.directory.data;
            if (data != null
                    && pod.directory.isMarked()
                    && pod.directory.isCorrupt(data)
                    && !pod.directory.foundCorrupt.contains(data)) {
                pod.directory.foundCorrupt.add(data);
            }
            pod.directory.passing.forEach(pod.directory.corrupt::remove);
            pod.directory.passing.clear();
        }
    }

    /** The process reads the damaged place at once, or ends before. */
    void corrupt(Pod pod, boolean passes) {
        pod.directory.corrupt.add(Objects.requireNonNull(pod.directory.data));
        if (passes) {
            pod.directory.passing.add(pod.directory.data);
            readableMillis = later();
            world.count(Kind.PASSING_READ_FAULT);
        }
        InstanceProcess process = pod.process;
        if (process != null && process.node != null && world.dice(2) == 0) {
            process.execute(process::verifyChecksums);
        } else {
            world.kill(pod);
        }
        world.count(Kind.CORRUPTION);
    }

    private void loseDirectory(Pod pod) {
        int dice = world.dice(10);
        // Its process goes on, like that of a pod on a node that is cut off. A single seed would be started twice.
        if (dice == 0 && !(pod.seed && seeds == 1)) {
            world.network.route(world.addPod(pod.name, pod.url));
            pod.surplus = true;
            pod.repairMillis = later();
            world.count(Kind.ADDRESS_MOVED);
            return;
        }
        if (dice >= 7 && pod.directory.data != null && (seeds > 1 || !pod.seed)) {
            corrupt(pod, world.dice(2) == 0);
            return;
        }
        InstanceDirectory source = anyPod().directory;
        world.wipe(pod);
        if (dice == 1 && source.record != null && !source.damaged && !source.owner.equals(pod.name)) {
            pod.directory = source.copy();
            world.count(Kind.CLONE);
        } else if (dice == 2) {
            pod.directory.record = Bytes.utf8("\ndamaged");
            pod.directory.damaged = true;
            world.count(Kind.DAMAGE);
        } else if (dice == 3 && (seeds > 1 || !pod.seed)) {
            pod.token = "wrong-" + pod.number;
            world.count(Kind.WRONG_TOKEN);
        } else {
            world.count(Kind.WIPE);
            return;
        }
        pod.repairMillis = later();
    }
}
