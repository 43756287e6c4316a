/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.core.Role;
import dev.quorate.raft.simulation.Partitions;
import dev.quorate.raft.simulation.RandomIds;
import dev.quorate.raft.simulation.SimulatedHost;
import dev.quorate.raft.simulation.SimulatedNetwork;
import dev.quorate.raft.simulation.SimulatedProcess;
import dev.quorate.raft.simulation.SimulatedWorker;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.PeerTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a cluster of whole nodes on one thread, with random events from one seed. The threads of each node run in
 * any order, and while one waits for its disk, all others continue. Clients write and read, members are added and
 * removed, and the {@link Profile} selects the faults of network, processes and disks. {@link Invariants} are checked
 * after each event.
 *
 * <p>At the end everything is repaired. Then all members have to reach the same state and answer requests, and
 * {@link ProgressRules} must hold.
 *
 * <p>The same seed leads to the same events on any machine, which {@link #hash} verifies.
 */
final class ClusterSimulation implements World, HungDisks.Cluster {
    private static final int DEPTH_MAX = 3;
    private static final int MEMBERS_MAX = 6; // at the same time
    private static final int IDS = 60;
    private static final int ROUNDS_MAX =
            1200; // one tick each; a leader may wait 600 ticks before it retries a snapshot
    private static final int WRITES_MAX = 50;

    private final Random random;
    private final Profile profile;
    private final int scale; // of entries and size limits, so that a write of the real WAL spans several sectors
    private final Map<Long, SimulatedMember> members = new TreeMap<>();
    private final List<SimulatedMember> all = new ArrayList<>();
    private final Invariants invariants = new Invariants(members);
    private final SimulatedNetwork network = new SimulatedNetwork(this, invariants, members);
    private final Partitions partitions = new Partitions(this, network);
    private final SimulatedMemberSettings settings;
    private final HungDisks hungDisks;
    private final List<Long> ids; // in the order in which the members are added
    private int lossPercent;
    private int repeatPercent;
    private @Nullable SimulatedLife failing;
    private boolean repaired; // no more faults
    private int depth;
    private int eventsLeft;
    private long hash = 1125899906842597L;

    ClusterSimulation(long seed, Profile profile) {
        random = new Random(seed);
        this.profile = profile;
        scale = profile == Profile.WAL ? 1 + dice(30) : 1;
        boolean preVote = dice(3) > 0;
        int electionTicks = 4 + dice(7);
        NodeTimes times = new NodeTimes(Duration.ofMillis(100), electionTicks, preVote, 30, dice(2) == 0);
        settings = new SimulatedMemberSettings(limits(), times);
        hungDisks = new HungDisks(this, this, electionTicks);
        if (profile.hasNetworkFaults()) {
            lossPercent = dice(8);
            repeatPercent = dice(8);
            network.faults(lossPercent, repeatPercent, true);
        }
        ids = RandomIds.draw(this, IDS);
        int count = dice(8) == 0 ? 1 : dice(4) == 0 ? 5 : 3;
        List<Entry> entries = new ArrayList<>();
        for (long id : ids.subList(0, count)) {
            ConfChange change = new ConfChange(0, ConfChange.Type.ADD_NODE, id, Bytes.EMPTY);
            entries.add(new Entry(1, entries.size() + 1L, EntryType.CONF_CHANGE, change.encode()));
        }
        invariants.bootstrap(entries);
        for (long id : ids.subList(0, count)) {
            SimulatedMember member = add(id);
            entries.forEach(entry -> member.disk().put(entry, invariants));
            member.disk().put(new HardState(1, 0, count), invariants);
            member.start(this, settings);
        }
    }

    /** Entries have up to 60 bytes of data, times the scale, and take about 100 more in memory. */
    private LogLimits limits() {
        return new LogLimits(
                4 + dice(40),
                scale * (200L + dice(5000)),
                dice(20),
                dice(3) < (profile == Profile.WAL ? 2 : 1) ? dice(5000) : 0,
                scale * (500L + dice(5000)),
                scale * (500L + dice(10_000)),
                scale * (400L + dice(2000)));
    }

    private SimulatedMember add(long id) {
        SimulatedMember member = new SimulatedMember(id);
        if (profile == Profile.WAL) {
            member.useWal(this);
        }
        members.put(id, member);
        all.add(member);
        return member;
    }

    long hash() {
        return hash;
    }

    @Override
    public int dice(int bound) {
        return random.nextInt(bound);
    }

    @Override
    public Invariants invariants() {
        return invariants;
    }

    @Override
    public History history() {
        return invariants.history();
    }

    @Override
    public PeerTransport transport(SimulatedLife life) {
        return network.transport(life);
    }

    @Override
    public void ended(SimulatedLife life) {
        updateHash(7, life.member().id());
    }

    @Override
    public void crashed(SimulatedLife life) {
        updateHash(8, life.member().id());
        life.member().crash(this);
    }

    @Override
    public boolean failsNow(SimulatedLife life) {
        if (failing != life || repaired) {
            return false;
        }
        failing = null;
        life.expectFailure();
        return true;
    }

    @Override
    public void block(SimulatedLife life) {
        if (repaired || life.isDead()) {
            return;
        }
        if (life.crashesNow() || tearsWrite(life)) {
            crashed(life);
            return;
        }
        if (depth == 0 && profile.hasDiskFaults() && hungDisks.maybeHang(life)) {
            return;
        }
        interleave(life);
    }

    /** Adds crashes during the writes of the real WAL, which other crashes rarely hit. */
    private boolean tearsWrite(SimulatedLife life) {
        return profile == Profile.WAL
                && depth < DEPTH_MAX
                && life.workers().stream()
                        .anyMatch(worker -> worker.isCurrent() && worker.name().endsWith("-log"))
                && dice(60) == 0;
    }

    @Override
    public void interleave(SimulatedLife life) {
        if (!repaired && depth < DEPTH_MAX && dice(4) == 0) {
            depth++;
            for (int i = dice(8); i >= 0 && eventsLeft > 0 && !life.isDead(); i--) {
                step();
            }
            depth--;
        }
    }

    private void updateHash(long... values) {
        for (long value : values) {
            hash = (hash ^ value) * 1099511628211L;
        }
    }

    @Override
    public boolean stepOnce() {
        depth++;
        step();
        depth--;
        invariants.check();
        startNewMembers();
        return eventsLeft > 0;
    }

    @Override
    public void repairOtherFaults() {
        depth = DEPTH_MAX; // prevents other disks from blocking
        failing = null;
        repair();
    }

    @Override
    public void resumeFaults() {
        depth = 0;
        if (profile.hasNetworkFaults()) {
            network.faults(lossPercent, repeatPercent, true);
        }
    }

    @Override
    public @Nullable SimulatedMember member(long id) {
        return members.get(id);
    }

    /** Runs the simulation, then repairs everything and waits until the cluster has recovered. */
    void run(int events) {
        eventsLeft = events;
        try {
            while (eventsLeft > 0) {
                step();
                invariants.check();
                startNewMembers();
            }
            finish();
        } catch (Violation | IllegalStateException | IllegalArgumentException e) {
            invariants.check(); // the first violation is the most informative
            throw e;
        }
        invariants.check();
    }

    private SimulatedMember someMember() {
        if (dice(4) == 0) {
            for (SimulatedMember member : all) {
                if (isLeader(member)) {
                    return member;
                }
            }
        }
        return all.get(dice(all.size()));
    }

    private static boolean isLeader(SimulatedMember member) {
        SimulatedLife life = member.life();
        RaftCore core = life == null ? null : life.core();
        return core != null && core.role() == Role.LEADER;
    }

    private void step() {
        eventsLeft--;
        int dice = dice(1000);
        SimulatedHost touched = null;
        if (dice < 560 && !network.isEmpty()) {
            touched = network.deliver();
        } else if (dice < 850) {
            touched = work();
            touched = touched == null && dice < 600 ? tick() : touched;
        } else if (dice < 920) {
            touched = tick();
        } else if (dice < 985) {
            touched = request(someMember());
        } else {
            touched = fault(dice);
        }
        SimulatedLife life = touched == null ? null : (SimulatedLife) touched.life();
        RaftCore core = life == null ? null : life.core();
        if (touched != null && life != null && core != null) {
            updateHash(dice, touched.id(), core.term(), core.commitIndex(), core.appliedIndex());
            invariants.observe(life);
        }
    }

    /** Runs a random thread that has pending work. */
    private @Nullable SimulatedMember work() {
        int count = 0;
        for (SimulatedMember member : all) {
            count += ready(member, -1, false);
        }
        if (count == 0) {
            return null;
        }
        int chosen = dice(count);
        for (SimulatedMember member : all) {
            int here = ready(member, -1, false);
            if (chosen < here) {
                ready(member, chosen, true);
                return member;
            }
            chosen -= here;
        }
        return null;
    }

    /** Counts the threads of a member that have pending work, or runs one of them. */
    private static int ready(SimulatedMember member, int which, boolean run) {
        SimulatedLife life = member.life();
        if (life == null || member.isPaused()) {
            return 0;
        }
        int count = 0;
        List<SimulatedWorker> workers = life.workers();
        for (int i = 0; i < workers.size(); i++) {
            if (workers.get(i).isReady()) {
                if (run && count == which) {
                    workers.get(i).run();
                    return count;
                }
                count++;
            }
        }
        return count;
    }

    /** Advances the clock of a random member by a tick. Clocks have different speeds. */
    private @Nullable SimulatedMember tick() {
        int number = dice(all.size());
        SimulatedMember member = all.get(number);
        SimulatedLife life = member.life();
        if (life == null || member.isPaused() || dice(4) < (number + 1) % 3) {
            return null;
        }
        life.tick();
        return member;
    }

    private @Nullable SimulatedMember request(SimulatedMember member) {
        SimulatedLife life = member.life();
        RaftNode node = life == null ? null : life.node();
        if (life == null || node == null || member.isPaused()) {
            return null;
        }
        int dice = dice(100);
        if (dice < 50) {
            life.clients().write(node, dice(60 * scale));
        } else if (dice < 90) {
            life.clients().read(node);
        } else if (profile.changesMembers() && dice < 96) {
            node.changeMembership(change(), reason -> {});
        } else if (profile.changesMembers()) {
            node.transferLeadership(all.get(dice(all.size())).id());
        }
        return member;
    }

    private ConfChange change() {
        MachineState state = invariants.state(invariants.applied());
        ConfState confState = state.confState();
        int size = confState.voters().size() + confState.learners().size();
        ConfChange.Type type;
        long id;
        if (dice(10) == 0) { // probably an invalid change
            type = ConfChange.Type.values()[dice(ConfChange.Type.values().length)];
            id = ids.get(dice(Math.min(all.size() + 1, IDS)));
        } else if (size < MEMBERS_MAX && all.size() < IDS && dice(2) == 0) {
            type = dice(2) == 0 ? ConfChange.Type.ADD_NODE : ConfChange.Type.ADD_LEARNER_NODE;
            id = ids.get(all.size());
        } else if (!confState.learners().isEmpty() && dice(2) == 0) {
            type = ConfChange.Type.ADD_NODE;
            id = confState.learners().get(dice(confState.learners().size()));
        } else if (size > 3 && !confState.voters().isEmpty()) {
            type = ConfChange.Type.REMOVE_NODE;
            id = confState.voters().get(dice(confState.voters().size()));
        } else {
            type = ConfChange.Type.UPDATE_NODE;
            id = ids.get(dice(Math.min(all.size() + 1, IDS)));
        }
        return new ConfChange(0, type, id, Bytes.EMPTY);
    }

    /** Starts members that were added. */
    private void startNewMembers() {
        MachineState state = invariants.state(invariants.applied());
        while (all.size() < IDS && state.wasMember(ids.get(all.size()))) {
            add(ids.get(all.size())).start(this, settings);
        }
    }

    private @Nullable SimulatedMember fault(int event) {
        SimulatedMember member = someMember();
        int dice = dice(10);
        updateHash(event, dice, member.id());
        SimulatedLife life = member.life();
        switch (dice) {
            case 0, 1 -> {
                if (profile.hasNetworkFaults()) {
                    partitions.change(all);
                }
            }
            case 2 -> network.heal();
            case 3 -> {
                if (profile.hasCrashes() && life != null) {
                    life.crashIn(1 + dice(4));
                }
            }
            case 4, 5, 6 -> restart();
            case 7 -> {
                if (profile.hasCrashes()) {
                    pause(member);
                }
            }
            case 8 -> flushOrFail(member);
            default -> endSome(member);
        }
        return member;
    }

    private void restart() {
        for (SimulatedMember member : List.copyOf(all)) { // a member may be added while one waits for its disk
            retire(member);
            SimulatedLife life = member.life();
            if (life != null && life.isFailed() && !life.isBusy()) {
                member.stop(this);
            } else if (life == null && !member.isRetired() && dice(3) > 0) {
                member.start(this, settings);
            }
        }
    }

    /** Ends a removed member, once a majority of the voters has made the removal durable. */
    private void retire(SimulatedMember member) {
        SimulatedLife life = member.life();
        MachineState state = member.store().latest();
        if (life == null || life.isBusy() || !state.isRemoved(member.id())) {
            return;
        }
        List<Long> voters = state.confState().voters();
        long know = voters.stream()
                .map(members::get)
                .filter(voter -> voter != null && voter.store().durable().isRemoved(member.id()))
                .count();
        if (2 * know > voters.size()) {
            member.retire();
            member.stop(this);
        }
    }

    /** Pauses a process or resumes a paused one. Its clock does not catch up. */
    private void pause(SimulatedMember member) {
        boolean resumes = member.isPaused();
        for (SimulatedMember other : all) {
            other.paused(false);
        }
        if (!resumes) {
            member.paused(true);
        }
    }

    private void flushOrFail(SimulatedMember member) {
        SimulatedLife life = member.life();
        if (life == null) {
            return;
        }
        if (profile.hasDiskFaults() && dice(3) == 0) {
            failing = life;
        } else {
            member.store().flush(dice(member.store().waiting() + 1));
        }
    }

    private void endSome(SimulatedMember member) {
        if (!profile.hasCrashes()) {
            return;
        }
        SimulatedLife life = member.life();
        int dice = dice(20);
        if (dice == 0) { // power failure of all members
            for (SimulatedMember each : all) {
                each.crash(this);
            }
        } else if (dice < 6 && life != null && !life.isBusy()) {
            member.stop(this);
        } else if (dice < 14) {
            member.crash(this);
        }
    }

    /** Repairs network and processes. A disk that hangs continues to hang. */
    private void repair() {
        network.heal();
        network.faults(0, 0, false);
        for (SimulatedMember member : all) {
            member.paused(false);
            SimulatedLife life = member.life();
            if (life != null) {
                life.crashIn(0);
            }
            if (life != null && life.isFailed() && !life.isBusy()) {
                member.stop(this);
            }
            if (member.life() == null && !member.isRetired()) {
                member.start(this, settings);
            }
        }
    }

    /** Repairs everything. Then all members have to reach the same state, and clients get responses. */
    private void finish() {
        repaired = true;
        repair();
        if (!awaitAgreement()) {
            return;
        }
        int answered = history().answeredWrites();
        for (int i = 0; i < WRITES_MAX && history().answeredWrites() == answered; i++) {
            List<Long> voters =
                    invariants.state(invariants.applied()).confState().voters();
            SimulatedMember asked = members.get(voters.get(0));
            SimulatedLife life = asked == null ? null : asked.life();
            RaftNode node = life == null ? null : life.node();
            if (life != null && node != null) {
                life.clients().write(node, 1); // may still be lost during a leader transfer
                life.clients().read(node);
            }
            awaitAgreement();
        }
        invariants.require(
                history().answeredWrites() > answered,
                "writes succeed after all repairs",
                String.valueOf(history().lastDrop()));
        new ProgressRules(invariants, members, settings.limits().snapshotEntries()).check(this::awaitAgreement);
        updateHash(invariants.applied(), invariants.state(invariants.applied()).hash());
    }

    /**
     * Waits until all members have applied the same entries. Returns false if the last configuration change has left
     * one member that cannot know that it is the only one, or a voter that cannot learn of its only peer.
     */
    private boolean awaitAgreement() {
        for (int round = 0; round < ROUNDS_MAX; round++) {
            round();
            if (agrees()) {
                return true;
            }
        }
        // The removed member may have been the only one to know that its removal is committed (etcd-io/raft, doc.go).
        if (all.size() > 1
                && invariants.state(invariants.applied()).confState().voters().size() == 1) {
            return false;
        }
        if (!settings.times().preVote() && hasVoterThatLacksItsOnlyPeer()) {
            return false;
        }
        throw invariants.violated(
                "all members converge after all repairs",
                invariants.committed(),
                invariants.applied(),
                invariants.state(invariants.applied()).confState(),
                all.stream().map(ClusterSimulation::describe).toList());
    }

    /**
     * Such a voter sends its peer nothing, so the peer never learns its term. Without pre-vote, it raises that term
     * with each campaign, and ignores the vote requests of a peer that campaigns less often. etcd's Raft does the same.
     */
    private boolean hasVoterThatLacksItsOnlyPeer() {
        List<Long> voters = invariants.state(invariants.applied()).confState().voters();
        return voters.size() == 2
                && all.stream()
                        .filter(member -> voters.contains(member.id()))
                        .anyMatch(member ->
                                !member.store().latest().confState().voters().containsAll(voters));
    }

    @Override
    public void round() {
        for (int i = 0; i < all.size(); i++) {
            SimulatedLife life = all.get(i).life();
            if (life == null || !life.isBusy()) {
                all.get(i).store().flush();
            }
            retire(all.get(i));
            life = all.get(i).life();
            if (life != null) {
                life.tick();
            }
        }
        settle();
        invariants.check();
        startNewMembers();
    }

    private static String describe(SimulatedMember member) {
        SimulatedLife life = member.life();
        RaftCore core = life == null ? null : life.core();
        return core == null
                ? "member " + member.id() + " is down"
                : String.format(
                        Locale.ROOT,
                        "member %d %s term %d last %d commit %d applied %d",
                        member.id(),
                        core.role(),
                        core.term(),
                        core.lastIndex(),
                        core.commitIndex(),
                        core.appliedIndex());
    }

    /** Delivers all messages and runs all threads until the cluster is idle. */
    private void settle() {
        for (int i = 0; i < 20_000; i++) {
            SimulatedHost delivered = network.isEmpty() ? null : network.deliver();
            SimulatedHost worked = work();
            observe(delivered);
            observe(worked);
            if (worked == null && network.isEmpty()) {
                return;
            }
        }
    }

    private void observe(@Nullable SimulatedHost member) {
        SimulatedProcess life = member == null ? null : member.life();
        if (life != null) {
            life.touched();
        }
    }

    private boolean agrees() {
        ConfState confState = invariants.state(invariants.applied()).confState();
        List<Long> current = new ArrayList<>(confState.voters());
        current.addAll(confState.learners());
        boolean led = false;
        for (long id : current) {
            SimulatedMember member = members.get(id);
            SimulatedLife life = member == null ? null : member.life();
            RaftCore core = life == null ? null : life.core();
            if (core == null
                    || core.appliedIndex() != invariants.committed()
                    || core.lastIndex() != invariants.committed()) {
                return false;
            }
            led |= core.role() == Role.LEADER;
        }
        return led && invariants.applied() == invariants.committed();
    }

    int tornTails() {
        return all.stream().mapToInt(SimulatedMember::tornTails).sum();
    }

    /** Returns statistics of the run. */
    String summary() {
        String wal = profile == Profile.WAL
                ? ", " + tornTails() + " torn tails, " + invariants.servedEntries() + " entries served from the WAL"
                : "";
        return String.format(
                Locale.ROOT,
                "hash %016x, %d entries committed, %d leaders, %d members, %d writes and %d reads answered, %d dropped,"
                        + " %d disks hung%s",
                hash,
                invariants.committed(),
                invariants.leaders(),
                all.size(),
                history().answeredWrites(),
                history().answeredReads(),
                history().refused(),
                hungDisks.checked(),
                wal);
    }
}
