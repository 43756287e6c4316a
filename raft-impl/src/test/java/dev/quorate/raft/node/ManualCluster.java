/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.simulation.SimulatedTransport;
import dev.quorate.raft.simulation.SimulatedWorker;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A cluster without events of its own. Tests deliver messages and run threads explicitly. */
final class ManualCluster implements World {
    static final int ELECTION_TICKS = 10;
    static final int REQUEST_TICKS = 30;

    private final Map<Long, SimulatedMember> members = new TreeMap<>();
    private final Invariants invariants = new Invariants(members);
    private final SimulatedMemberSettings settings;
    private final List<Message> inFlight = new ArrayList<>();
    private final IdentityHashMap<Message, PeerTransport.SnapshotState> states = new IdentityHashMap<>();
    private Consumer<SimulatedLife> onDiskWait = life -> {};
    private final Map<Long, String> hanging = new TreeMap<>(); // by member: the thread that hangs
    private @Nullable SimulatedMember failing;

    ManualCluster(int count) {
        this(count, false);
    }

    ManualCluster(int count, boolean electionTickAdvance) {
        this(count, electionTickAdvance, null);
    }

    /** Starts members with other limits than the small default ones. */
    ManualCluster(int count, boolean electionTickAdvance, @Nullable LogLimits limits) {
        this(count, electionTickAdvance, limits, false);
    }

    ManualCluster(int count, boolean electionTickAdvance, @Nullable LogLimits limits, boolean preVote) {
        NodeTimes times =
                new NodeTimes(Duration.ofMillis(100), ELECTION_TICKS, preVote, REQUEST_TICKS, electionTickAdvance);
        settings = limits == null
                ? SimulatedMemberSettings.of(8, 2, 1000, times)
                : new SimulatedMemberSettings(limits, times);
        List<Entry> entries = new ArrayList<>();
        for (long id = 1; id <= count; id++) {
            ConfChange change = new ConfChange(0, ConfChange.Type.ADD_NODE, id, Bytes.EMPTY);
            entries.add(new Entry(1, id, EntryType.CONF_CHANGE, change.encode()));
        }
        invariants.bootstrap(entries);
        for (long id = 1; id <= count; id++) {
            SimulatedMember member = member(id);
            entries.forEach(entry -> member.disk().put(entry, invariants));
            member.disk().put(new HardState(1, 0, count), invariants);
            member.start(this, settings);
        }
        settle();
    }

    private SimulatedMember member(long id) {
        return members.computeIfAbsent(id, SimulatedMember::new);
    }

    SimulatedMember join(long id) {
        SimulatedMember member = member(id);
        member.start(this, settings);
        return member;
    }

    SimulatedMember get(long id) {
        SimulatedMember member = members.get(id);
        if (member == null) {
            throw new IllegalArgumentException("there is no member " + id);
        }
        return member;
    }

    SimulatedLife life(long id) {
        SimulatedLife life = get(id).life();
        if (life == null) {
            throw new IllegalArgumentException("member " + id + " is down");
        }
        return life;
    }

    RaftNode node(long id) {
        RaftNode node = life(id).node();
        if (node == null) {
            throw new IllegalArgumentException("member " + id + " is down");
        }
        return node;
    }

    RaftCore core(long id) {
        return node(id).core();
    }

    void restart(long id) {
        get(id).crash(this);
        get(id).start(this, settings);
    }

    void crash(long id) {
        get(id).crash(this);
    }

    /** Sets an action that runs each time a member waits for its disk. */
    void onDiskWait(Consumer<SimulatedLife> action) {
        onDiskWait = action;
    }

    void failNextWrite(long id) {
        failing = get(id);
    }

    /** Makes a thread of a member hang until {@link #resume}. */
    void hang(long id, String thread) {
        hanging.put(id, thread);
    }

    void resume(long id) {
        hanging.remove(id);
    }

    /** Advances the clock of each running member by a tick. */
    void tickAll() {
        for (SimulatedMember member : members.values()) {
            if (member.life() != null) {
                tick(member.id(), 1);
            }
        }
    }

    /** Returns the messages in flight. */
    List<Message> inFlight() {
        return inFlight;
    }

    /** Returns the messages in flight of one type. */
    List<Message> inFlight(MessageType type) {
        return inFlight.stream().filter(message -> message.type() == type).toList();
    }

    /** Drops all messages in flight. */
    void dropMessages() {
        inFlight.clear();
    }

    /** Makes all snapshot transfers in progress fail. */
    void refuseSnapshots() {
        for (Message snapshot : inFlight(MessageType.SNAPSHOT)) {
            inFlight.remove(snapshot);
            states.remove(snapshot);
            PeerTransport.Receiver sender = life(snapshot.from()).receiver();
            if (sender != null) {
                sender.snapshotSent(snapshot.to(), false);
            }
        }
    }

    void unreachable(long id, long other) {
        PeerTransport.Receiver receiver = life(id).receiver();
        if (receiver != null) {
            receiver.unreachable(other);
        }
    }

    void tick(long id, int count) {
        for (int i = 0; i < count; i++) {
            life(id).tick();
        }
    }

    /** Delivers the wanted messages in flight. Messages that are sent in response remain in flight. */
    void deliver(Predicate<Message> wanted) {
        List<Message> arriving = inFlight.stream().filter(wanted).toList();
        inFlight.removeAll(arriving);
        arriving.forEach(this::arrive);
        invariants.check();
    }

    private void arrive(Message message) {
        SimulatedMember member = members.get(message.to());
        SimulatedLife life = member == null ? null : member.life();
        PeerTransport.Receiver receiver = life == null ? null : life.receiver();
        PeerTransport.SnapshotState state = states.remove(message);
        if (life == null || receiver == null) {
            return;
        }
        if (state == null) {
            receiver.receive(message);
        } else {
            try (state) {
                receiver.receiveSnapshot(message, state.open());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            PeerTransport.Receiver sender = life(message.from()).receiver();
            if (sender != null) {
                sender.snapshotSent(message.to(), true);
            }
        }
        invariants.observe(life);
    }

    /** Runs the log thread of a member. */
    void write(long id) {
        run(life(id), "quorate-raft-log");
        invariants.check();
    }

    /** Makes storage of a member report its durable index. */
    void reportStorage(long id) {
        run(life(id), "quorate-raft-snapshot");
        invariants.check();
    }

    /** Runs all threads of a member until they are idle. */
    void work(long id) {
        while (run(life(id), "")) {
            invariants.observe(life(id));
        }
        invariants.check();
    }

    private boolean run(SimulatedLife life, String name) {
        String hangs = hanging.getOrDefault(life.memberId(), "none");
        for (SimulatedWorker worker : List.copyOf(life.workers())) {
            if (worker.isReady()
                    && worker.name().contains(name)
                    && !worker.name().contains(hangs)) {
                worker.run();
                return true;
            }
        }
        return false;
    }

    /** Delivers messages and runs threads until the cluster is idle. */
    void settle() {
        settle(message -> true);
    }

    /** Delivers the wanted messages, drops all others, and runs threads until the cluster is idle. */
    void settle(Predicate<Message> wanted) {
        boolean busy = true;
        while (busy) {
            for (SimulatedMember member : members.values()) {
                if (member.life() != null) {
                    work(member.id());
                }
            }
            busy = !inFlight.isEmpty();
            inFlight.removeIf(wanted.negate());
            deliver(message -> true);
        }
    }

    void elect(long id) {
        elect(id, message -> true);
    }

    void elect(long id, Predicate<Message> wanted) {
        for (SimulatedMember member : members.values()) {
            if (member.life() != null && member.id() != id) {
                core(member.id()).forgetLeader(); // so that it grants its vote immediately
            }
        }
        tick(id, ELECTION_TICKS);
        settle(wanted);
    }

    @Override
    public int dice(int bound) {
        return 0;
    }

    @Override
    public void block(SimulatedLife life) {
        onDiskWait.accept(life);
    }

    @Override
    public boolean failsNow(SimulatedLife life) {
        if (failing != life.member()) {
            return false;
        }
        failing = null;
        life.expectFailure();
        return true;
    }

    @Override
    public void crashed(SimulatedLife life) {}

    @Override
    public Invariants invariants() {
        return invariants;
    }

    @Override
    public History history() {
        return invariants.history();
    }

    @Override
    public void ended(SimulatedLife life) {}

    @Override
    public PeerTransport transport(SimulatedLife life) {
        return new Transport(life);
    }

    private final class Transport extends SimulatedTransport {
        private final SimulatedLife life;

        Transport(SimulatedLife life) {
            super(life);
            this.life = life;
        }

        @Override
        public void send(List<Message> messages) {
            invariants.observe(life);
            messages.forEach(message -> invariants.sends(life, message));
            inFlight.addAll(messages);
        }

        @Override
        public void sendSnapshot(Message message, SnapshotState state) {
            inFlight.add(message);
            states.put(message, state);
        }

        @Override
        public long connectedNanos(long memberId) {
            return 0;
        }
    }
}
