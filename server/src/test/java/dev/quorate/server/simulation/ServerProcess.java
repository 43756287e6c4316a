/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.app.Member;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.Pools;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.simulation.Crash;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.raft.simulation.SimulatedLog;
import dev.quorate.raft.simulation.SimulatedProcess;
import dev.quorate.raft.simulation.SimulatedWorker;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransport.Receiver;
import dev.quorate.raft.spi.PeerTransport.SnapshotState;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.StateSnapshot;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.raft.MemberAssembly;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Process of a whole member in the assembly of the server, without a thread of its own. */
final class ServerProcess extends SimulatedProcess {
    private static final RowFiles FORMAT = new RowFiles();

    private final ServerMember host;
    private final ServerWorld world;
    private final SimulatedTimer timer;
    private final SimulatedTimer ticks;
    private final List<Runnable> pool = new ArrayList<>();
    private final SimulatedCalls calls;
    private final ProblemList problems = new ProblemList(new SystemClock(), Metrics.NONE);
    private final Set<Long> refused = new TreeSet<>();
    private @Nullable SimulatedEngine engine;
    private @Nullable StoredRows stored;
    private @Nullable Member member;
    private @Nullable ServerMachine machine;
    private @Nullable RaftNode node;
    private long revisionRead;
    private boolean published;
    private boolean removed;
    private boolean replacing;
    private long starved; // the follower that gets no entries from this process
    private int pooled; // number of running pool tasks

    ServerProcess(ServerMember host, ServerWorld world) {
        super(host.id());
        this.host = host;
        this.world = world;
        timer = new SimulatedTimer(host.clock(), this::failed);
        ticks = new SimulatedTimer(host.clock(), this::failed);
        calls = new SimulatedCalls(this, world.network());
    }

    void start(ServerSettings settings) {
        SimulatedDisk disk = host.disk();
        ReceivedSnapshots received = ReceivedSnapshots.in(host.folder(), FORMAT);
        SimulatedEngine store = new SimulatedEngine(this, host.storage());
        StoredRows rows = new StoredRows(this, store, world.revisions());
        store.whenWritten(rows::after);
        engine = store;
        stored = rows;
        replacing = true;
        try {
            received.recover(store, disk.mark());
        } catch (SnapshotException e) {
            throw world.rules().violated("a member restarts after a crash", this, FailureText.of(e));
        }
        replacing = false;
        PeerTransport transport = new Way(world.network().transport(this));
        MemberAssembly assembly = MemberAssembly.restore(
                settings.of(memberId(), host.storage().quotaBytes()),
                new MemberAssembly.Ports(
                        new Environment(
                                host.clock(),
                                Metrics.NONE,
                                timer,
                                new Pools(pool::add, pool::add, pool::add, pool::add, timer),
                                FORMAT,
                                null,
                                null,
                                this::failed,
                                new MemoryBudget(1L << 30),
                                problems),
                        store,
                        received,
                        new Peers(transport, calls),
                        ticks,
                        random(world),
                        this::worker),
                null);
        Member restored = assembly.member();
        member = restored;
        ServerMachine applied = new ServerMachine(this, restored.stateMachine());
        machine = applied;
        StoredLog content = new StoredLog(disk.state(), disk.mark(), disk.entries());
        restored.loadDifferences(world.wrongWrite().fileOf(this), disk.mark().index());
        SimulatedLog log = new SimulatedLog(this, disk, world, world.rules());
        try {
            RaftNode started = assembly.startRaft(
                    content, log, settings.limits(), applied, CompletableFuture.completedFuture(null));
            node = started;
            assembly.join(started);
            restored.compareWrites();
            restored.publish().thenRun(() -> published = true);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void failed(Throwable cause) {
        if (isDead()) {
            return;
        }
        if (cause instanceof MemberRemovedException) {
            removed = true;
            return;
        }
        throw world.rules()
                .violated("no member fails without an injected fault", this, cause, List.of(cause.getStackTrace()));
    }

    /** Peer transport of this process on the simulated network. */
    private final class Way implements PeerTransport {
        private final PeerTransport network;

        Way(PeerTransport network) {
            this.network = network;
        }

        @Override
        public void start(Receiver receiver) throws IOException {
            network.start(receiver);
        }

        @Override
        public void addPeer(long memberId, List<String> urls) {
            refused.remove(memberId);
        }

        @Override
        public void removePeer(long memberId) {
            refused.add(memberId);
        }

        @Override
        public void send(List<Message> messages) {
            network.send(messages.stream()
                    .filter(message -> message.to() != starved || message.type() != MessageType.APPEND)
                    .toList());
        }

        @Override
        public void sendSnapshot(Message message, SnapshotState state) {
            network.sendSnapshot(message, new EitherForm(message, state));
        }

        @Override
        public long connectedNanos(long memberId) {
            return network.connectedNanos(memberId) < 0 ? -1 : TimeUnit.HOURS.toNanos(1);
        }

        @Override
        public void close() {
            network.close();
        }
    }

    /** Drops the entries for a follower, which still gets heartbeats and calls; 0 for none. */
    void withholdEntries(long follower) {
        starved = follower;
    }

    ServerMember host() {
        return host;
    }

    ServerWorld world() {
        return world;
    }

    SimulatedTimer timer() {
        return timer;
    }

    SimulatedCalls calls() {
        return calls;
    }

    Member member() {
        return Objects.requireNonNull(member);
    }

    List<Problem> problems() {
        return problems.poll();
    }

    Services services() {
        return Objects.requireNonNull(member).services();
    }

    ConsensusStatus status() {
        return Objects.requireNonNull(node).status();
    }

    /** Returns a snapshot of this member, like one for a follower. */
    StateSnapshot takeSnapshot() {
        return Objects.requireNonNull(machine).takeSnapshot();
    }

    SimulatedEngine engine() {
        return Objects.requireNonNull(engine);
    }

    StoredRows stored() {
        return Objects.requireNonNull(stored);
    }

    /** Returns the highest revision that a serializable read of this process has returned. */
    long revisionRead() {
        return revisionRead;
    }

    void read(long revision) {
        revisionRead = Math.max(revisionRead, revision);
    }

    /** Returns whether a snapshot is being installed. */
    boolean isReplacing() {
        return replacing;
    }

    void replacing(boolean now) {
        replacing = now;
    }

    /** Returns whether this member has detected its removal. */
    boolean isRemoved() {
        return removed;
    }

    /** Returns whether the process serves requests. */
    boolean isUp() {
        return node != null && !isDead() && !host.isPaused();
    }

    /** Returns whether a thread is writing to the store. */
    boolean isWriting() {
        return engine != null && engine.isWriting();
    }

    /** Returns the number of runnable tasks. */
    int ready() {
        if (!isUp()) {
            return 0;
        }
        int count = pool.size();
        for (SimulatedWorker worker : workers()) {
            count += worker.isReady() ? 1 : 0;
        }
        count += ticks.isReady() ? 1 : 0;
        return count + (isTimerReady() ? 1 : 0);
    }

    /** While a thread writes to the store, a compaction, which runs on the timer here, would block. */
    private boolean isTimerReady() {
        return timer.isReady() && !isWriting();
    }

    /** Runs one of the runnable tasks. */
    void run(int which) {
        try {
            runThread(which);
        } catch (Crash e) {
            if (!isDead()) {
                throw e;
            }
        }
    }

    /** Runs the timers that are due. */
    void runTimers() {
        while (isUp() && isTimerReady()) {
            run(ready() - 1);
        }
    }

    private void runThread(int which) {
        int at = which;
        if (at < pool.size()) {
            Runnable task = pool.remove(at);
            pooled++;
            try {
                task.run();
            } finally {
                pooled--;
            }
            return;
        }
        at -= pool.size();
        for (SimulatedWorker worker : workers()) {
            if (worker.isReady() && at-- == 0) {
                worker.run();
                return;
            }
        }
        if (ticks.isReady() && at-- == 0) {
            ticks.runOne();
        } else if (isTimerReady()) {
            timer.runOne();
        }
    }

    /** Dispatches watch events. While a snapshot is being installed, the dispatcher would block. */
    boolean dispatch() {
        return isUp() && !replacing && Objects.requireNonNull(member).dispatchWatchEvents();
    }

    /** Starts a leadership transfer. */
    CompletableFuture<Void> handOver() {
        return Objects.requireNonNull(member).handOver();
    }

    /** Returns whether a real member would have opened its client ports. */
    boolean isPublished() {
        return published;
    }

    void close() {
        if (member != null && node != null) {
            member.stop();
            node.close();
        }
    }

    @Override
    public void die() {
        super.die();
        pool.clear();
        timer.shutdown();
        ticks.shutdown();
    }

    @Override
    public boolean isBusy() {
        return super.isBusy() || isWriting() || timer.isRunning() || ticks.isRunning() || pooled > 0 || node == null;
    }

    /**
     * Returns whether other events may run while this process waits for its disk. They may not while it holds locks
     * that they need.
     */
    boolean mayWait() {
        return !timer.isRunning() && node != null;
    }

    @Override
    public void block() {
        world.block(this);
    }

    @Override
    public void crash() {
        world.crashed(this);
    }

    @Override
    public boolean failsNow() {
        return false;
    }

    @Override
    public boolean refuses(long sender) {
        return refused.contains(sender);
    }

    @Override
    public void touched() {}

    @Override
    public String toString() {
        return "member " + Long.toHexString(memberId());
    }
}
