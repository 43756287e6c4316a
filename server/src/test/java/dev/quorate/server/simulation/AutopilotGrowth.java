/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.AutopilotSimulation.ELECTION_MILLIS;

import dev.quorate.api.text.FailureText;
import dev.quorate.membership.MemberIds;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import dev.quorate.server.simulation.InstanceDirectory.Data;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Begins a simulation with a plain store, which becomes the cluster under kills and network faults. Other instances may
 * have a plain store of their own, or a copy. The operator sometimes goes back to the plain settings.
 */
final class AutopilotGrowth {
    private final AutopilotSimulation world;
    private final AutopilotRules rules;
    private final List<Pod> pods;
    private final List<Pod> seeds;
    private final Pod holder;
    private final List<Pod> rivals = new ArrayList<>(); // their data is not wanted
    private final List<Pod> refused = new ArrayList<>();

    AutopilotGrowth(AutopilotSimulation world) {
        this.world = world;
        rules = world.rules;
        pods = world.pods;
        seeds = pods.stream().filter(pod -> pod.seed).toList();
        holder = seeds.get(world.dice(seeds.size()));
    }

    /**
     * Ends with a whole cluster that has all writes of the wanted store, and returns true. Returns false if the grown
     * cluster has lost the directories of seeds, so that it may need an operator.
     */
    boolean run() {
        pods.forEach(world::stop);
        usePlain(holder);
        InstanceDirectory stale = copyOf(holder, holder);
        if (world.dice(2) == 0) {
            pods.stream().filter(pod -> pod != holder && world.dice(2) == 0).forEach(this::addRival);
        }
        pods.forEach(pod -> pod.startMillis = world.millis() + world.dice(10 * ELECTION_MILLIS));
        disturb();
        if (!rivals.isEmpty()) {
            boolean blocks = rivals.stream().anyMatch(pod -> pod.seed);
            world.awaitUnderLoad(
                    "each start beside other data fails",
                    () -> refused.containsAll(rivals) && (!blocks || refused.contains(holder)));
            rivals.forEach(world::wipe); // as the message advises
            disturb();
        }
        if (world.faults.hasAimedAtCatchUp()) {
            world.pause(1); // until the loss
            return false;
        }
        awaitCluster();
        if (seeds.size() > 1 && world.dice(2) == 0) {
            startStaleCopy(stale);
            awaitCluster();
        }
        return true;
    }

    /** Each instance has run alone under its own name, and then all get one list. */
    void giveNamedStoresOneList() {
        pods.forEach(this::usePlain);
        rivals.addAll(pods);
        holder.startMillis = 0;
        world.pause(10);
        pods.forEach(pod -> pod.startMillis = world.millis() + world.dice(10 * ELECTION_MILLIS));
        disturb();
        world.awaitUnderLoad("each start beside other data fails", () -> refused.containsAll(pods));
    }

    /** The only seed grows into a cluster, and after an outage starts first, on its copy from before. */
    void startCopyOfTheOnlySeed() {
        List<Pod> others = pods.stream().filter(pod -> pod != holder).toList();
        pods.removeAll(others);
        holder.seeds = InitialCluster.parse(holder.name + "=" + holder.url);
        holder.startMillis = 0;
        awaitCluster();
        world.stop(holder);
        InstanceDirectory stale = copyOf(holder, holder);
        stale.record = holder.directory.record;

        pods.addAll(others);
        holder.seeds = world.seeds;
        startWithout(others);
        awaitCluster();

        pods.forEach(world::stop);
        holder.directory.data = stale.data;
        holder.directory.record = stale.record;
        rivals.add(holder);
        startWithout(others);
        world.awaitUnderLoad("each start beside other data fails", () -> refused.contains(holder));
        rules.require(refused.stream().allMatch(holder::equals), "no copy stops a member");
    }

    private void startWithout(List<Pod> others) {
        holder.startMillis = 0;
        world.pause(10);
        InstanceProcess waiting = Objects.requireNonNull(holder.process);
        rules.require(waiting.node == null, GrowthRules.WAITS, waiting);
        rules.require(others.stream().allMatch(pod -> waiting.reports(pod.name)), "it names the silent seeds");
        others.forEach(pod -> pod.startMillis = world.millis() + world.dice(10 * ELECTION_MILLIS));
    }

    private void addRival(Pod pod) {
        rivals.add(pod);
        if (world.dice(2) == 0) {
            pod.directory = copyOf(holder, pod);
            world.count(Kind.PLAIN_STORE_COPIED);
        } else {
            usePlain(pod);
            world.count(Kind.SECOND_PLAIN_STORE);
        }
    }

    /** Runs the store of a pod with the plain settings, and kills it while it is written to. */
    private void usePlain(Pod pod) {
        world.kill(pod);
        if (pod.directory.data == null) {
            long id = world.embedded
                    ? MemberIds.ofMember(List.of(pod.url), Flags.INITIAL_CLUSTER_TOKEN.defaultValue())
                    : GrowthRules.MEMBER_ID;
            pod.directory.data = world.newData(id, MemberIds.ofCluster(List.of(id)));
        }
        ClusterHistory history = rules.growth.select(pod.directory);
        int writes = history.confirmed.size() + 1 + world.dice(30);
        pod.plain = true;
        world.awaitUnderLoad("a store that has not grown opens with the plain settings", () -> {
            if (pod.process != null && pod.process.ready && world.dice(4) == 0) {
                world.write(pod.process);
            }
            return history.confirmed.size() >= writes;
        });
        world.stop(pod);
        pod.plain = false;
    }

    private InstanceDirectory copyOf(Pod source, Pod target) {
        Data data = Objects.requireNonNull(source.directory.data);
        SimulatedDisk log = new SimulatedDisk(data.memberId(), data.log().mark());
        data.log().entries().forEach(entry -> log.put(entry, rules));
        log.put(data.log().state(), rules);
        InstanceDirectory copy = new InstanceDirectory(target.name);
        copy.data =
                new Data(data.memberId(), data.clusterId(), log, data.store().copy(), world.newFolder());
        return copy;
    }

    /** Runs faults, and ends them. Directories are lost only by {@link AutopilotFaults#aimAtCatchUp}. */
    private void disturb() {
        world.setQuiet(false);
        for (int faults = world.dice(16); faults > 0; faults--) {
            Pod pod = world.dice(2) == 0 ? holder : pods.get(world.dice(pods.size()));
            switch (world.dice(10)) {
                case 0 -> world.kill(pod);
                case 1, 2, 3 -> {
                    if (pod.process != null) {
                        pod.process.crashIn(1 + world.dice(6));
                    }
                }
                case 4 -> world.faults.isolate(pod, 0);
                case 5 -> world.network.delay(5 + world.dice(50));
                case 6 -> goBack();
                default -> world.network.heal();
            }
            world.pause(world.dice(4));
        }
        world.faults.end();
        world.setQuiet(true);
    }

    private void goBack() {
        if (holder.directory.isPlain()) {
            usePlain(holder);
            holder.startMillis = 0;
            world.count(Kind.PLAIN_STORE_REOPENED);
        }
    }

    private void awaitCluster() {
        world.awaitUnderLoad("a plain store becomes a whole cluster", world::isWhole);
        world.checkAllWrites();
    }

    /** Puts a copy from before the growth in the place of the seed that has grown, for a while. */
    private void startStaleCopy(InstanceDirectory stale) {
        InstanceDirectory own = holder.directory;
        world.kill(holder);
        holder.directory = stale;
        refused.clear();
        world.awaitUnderLoad("each start beside other data fails", () -> refused.contains(holder));
        world.pause(world.dice(16));
        world.kill(holder);
        holder.directory = own;
        world.count(Kind.STALE_PLAIN_STORE);
    }

    void checkAdvice(InstanceProcess process) {
        rules.require(
                world.faults.hasAimedAtCatchUp() || !process.awaited().contains("majority of the seeds has no data"),
                "a growth that has lost no directory reports no loss",
                process);
    }

    /** Called when a process has ended by itself. */
    void stopped(InstanceProcess process, Throwable cause) {
        String text = FailureText.of(cause);
        boolean hasReason = !rivals.isEmpty() || (world.tally().of(Kind.GROWN) > 0 && process.directory.isPlain());
        rules.require(process.node == null, "no plain store stops a running member", process, cause);
        rules.require(
                hasReason && (text.contains("has run alone") || text.contains("different clusters")),
                "no instance fails without a reason",
                process,
                cause);
        refused.add(process.pod);
    }
}
