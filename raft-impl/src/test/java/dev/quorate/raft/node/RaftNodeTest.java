/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.raft.simulation.SimulatedWorker;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.Consensus.ReadIndexListener;
import dev.quorate.raft.spi.ConsensusListener;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.NoPeers;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.raft.spi.StateSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the invariants of {@link RaftNode} in a group with one member. The tests block log and state machine
 * explicitly, so they do not depend on timing.
 */
final class RaftNodeTest {
    private static final long SELF = 7;
    private static final String LOG = "quorate-raft-log";
    private static final String APPLY = "quorate-raft-apply";
    private static final NodeTimes TIMES = NodeTimes.of(100, 1000, true, true);
    private static final Entry FIRST = confChange(1, 1, SELF);

    /** Collects the failures of a node. */
    private record FailureListener(BlockingQueue<Throwable> failures) implements ConsensusListener {
        @Override
        public void leaderChanged(ConsensusStatus status) {}

        @Override
        public void removed() {}

        @Override
        public void failed(Throwable cause) {
            failures.add(cause);
        }
    }

    private final SlowLog log = new SlowLog();
    private final Machine machine = new Machine();
    private final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
    private final Map<String, SimulatedWorker> simulated = new HashMap<>();
    private Workers workers = Workers.THREADS;
    private @Nullable RaftNode running;

    private static Entry confChange(long term, long index, long memberId) {
        ConfChange change = new ConfChange(0, ConfChange.Type.ADD_NODE, memberId, Bytes.EMPTY);
        return new Entry(term, index, EntryType.CONF_CHANGE, change.encode());
    }

    private static Entry command(long term, long index, String text) {
        return new Entry(term, index, EntryType.NORMAL, Bytes.utf8(text));
    }

    private RaftNode start(HardState state, SnapshotMark snapshot, List<Entry> entries, long snapshotCount) {
        return start(
                SimulatedMemberSettings.of(snapshotCount, 10, 1000, TIMES).limits(),
                new StoredLog(state, snapshot, entries));
    }

    private RaftNode start(LogLimits limits, StoredLog stored) {
        RaftConfig config = new RaftConfig(SELF, limits, TIMES, new MemoryShare(Long.MAX_VALUE));
        NodePorts ports = new NodePorts(
                log,
                machine,
                new NoPeers(),
                (interval, task) -> () -> {},
                bound -> 0,
                workers,
                new FailureListener(failures));
        try {
            RaftNode node = RaftNode.start(config, stored, ports);
            running = node;
            return node;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private RaftNode start() {
        return start(new HardState(1, 0, 1), SnapshotMark.NONE, List.of(FIRST), 1000);
    }

    @AfterEach
    void close() {
        log.resume();
        machine.resume();
        if (running != null) {
            running.close();
        }
    }

    @Test
    void electsItselfAfterItsConfigurationIsApplied() throws InterruptedException {
        log.resume();
        machine.hold();
        RaftNode node = start();
        assertThat(node.status().isLeader()).isFalse();

        machine.resume();

        machine.awaitApplied(2);
        assertThat(node.status().isLeader()).isTrue();
        assertThat(node.status().term()).isEqualTo(2);
        assertThat(machine.applied()).extracting(Entry::index).containsExactly(1L, 2L);
        assertThat(machine.applied().get(1)).isEqualTo(command(2, 2, ""));
    }

    @Test
    void writesTheCommitIndexOfAConfigurationChangeWithoutAFurtherEntry() throws InterruptedException {
        log.resume();
        RaftNode node = start();
        machine.awaitApplied(2);

        node.changeMembership(new ConfChange(1, ConfChange.Type.ADD_LEARNER_NODE, 8, Bytes.EMPTY), reason -> {});

        Conditions.await("the commit index in the log", () -> log.commitIndex == 3);
    }

    @Test
    void electsItselfAfterItsVoteIsDurable() throws InterruptedException {
        machine.startAt(1);
        RaftNode node = start();
        log.awaitWrites(1);
        assertThat(node.status().isLeader()).isFalse();

        log.allow(1);

        log.awaitWrites(2);
        assertThat(node.status().isLeader()).isTrue();
        assertThat(machine.applied()).isEmpty();
    }

    @Test
    void appliesOnlyDurableEntries() throws InterruptedException {
        machine.startAt(1);
        RaftNode node = start();
        node.propose(Bytes.utf8("a"), reason -> {});
        log.allow(1);
        log.awaitWrites(2);
        assertThat(machine.applied()).isEmpty();
        assertThat(node.status().commitIndex()).isEqualTo(1);

        log.resume();

        machine.awaitApplied(3);
        assertThat(log.durable()).containsAll(machine.applied());
    }

    @Test
    void confirmsReadsOnlyAfterAnEntryOfTheTermIsCommitted() throws InterruptedException {
        machine.startAt(1);
        RaftNode node = start();
        BlockingQueue<Long> answers = new LinkedBlockingQueue<>();
        node.readIndex(into(answers));
        log.allow(1);
        log.awaitWrites(2);
        assertThat(answers).isEmpty();

        log.resume();

        assertThat(answers.poll(1, TimeUnit.MINUTES)).isPositive();
    }

    private static ReadIndexListener into(BlockingQueue<Long> answers) {
        return new ReadIndexListener() {
            @Override
            public void confirmed(long index) {
                answers.add(index);
            }

            @Override
            public void failed(DropReason reason) {
                answers.add(-1L);
            }
        };
    }

    @Test
    void batchesAllQueuedEntriesIntoOneWrite() throws InterruptedException {
        machine.startAt(1);
        RaftNode node = start(
                LogLimits.of(1000, 10, 1 << 20),
                new StoredLog(new HardState(1, 0, 1), SnapshotMark.NONE, List.of(FIRST)));
        log.allow(1);
        log.awaitWrites(2); // the vote is written, the empty entry of the new term is not
        for (int i = 0; i < 50; i++) {
            node.propose(Bytes.utf8("c" + i), reason -> {});
        }

        log.resume();

        machine.awaitApplied(52);
        assertThat(log.writes()).hasSize(3);
        assertThat(log.writes().get(2)).hasSize(50);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void stopsAfterAFailedWrite(boolean withAnError) throws InterruptedException {
        machine.startAt(1);
        RaftNode node = start();
        log.failNext(withAnError);
        log.resume();

        assertThat(failures.poll(1, TimeUnit.MINUTES)).hasMessage("disk");
        CompletableFuture<DropReason> reason = new CompletableFuture<>(); // another thread may complete it
        node.propose(Bytes.utf8("a"), reason::complete);
        assertThat(reason.join()).isEqualTo(DropReason.STOPPED);
        node.close();
        assertThat(log.writes()).isEmpty();
        assertThat(machine.applied()).isEmpty();
        assertThat(failures).isEmpty();
    }

    @Test
    void dropsProposalsAboveTheLimitOfPendingBytes() throws InterruptedException {
        machine.startAt(1);
        RaftNode node = start();
        node.propose(Bytes.utf8("x".repeat(1001)), reason -> {});
        CompletableFuture<DropReason> reason = new CompletableFuture<>(); // another thread may complete it
        node.propose(Bytes.utf8("y"), reason::complete);
        assertThat(reason.join()).isEqualTo(DropReason.OVERLOADED);

        log.resume();

        // The node frees the bytes only after the state machine has returned.
        Conditions.await("the applied index", () -> node.status().appliedIndex() >= 3);
        node.propose(Bytes.utf8("z"), unexpected -> failures.add(new AssertionError(unexpected)));
        machine.awaitApplied(4);
        assertThat(failures).isEmpty();
    }

    @Test
    void appliesOnlyEntriesAfterTheAppliedIndexOfStorage() throws InterruptedException {
        log.resume();
        machine.startAt(3);
        List<Entry> entries = List.of(
                FIRST, command(2, 2, ""), command(2, 3, "a"), command(2, 4, "b"), command(2, 5, "not committed yet"));
        RaftNode node = start(new HardState(2, SELF, 2), SnapshotMark.NONE, entries, 1000);

        machine.awaitApplied(6);

        assertThat(machine.applied()).extracting(Entry::index).containsExactly(4L, 5L, 6L);
        assertThat(node.status().term()).isEqualTo(3);
    }

    @Test
    void startsWithTheConfigurationOfTheSnapshot() throws InterruptedException {
        log.resume();
        machine.startAt(10);
        SnapshotMark snapshot = new SnapshotMark(10, 4, ConfState.of(List.of(SELF), List.of()));
        RaftNode node = start(new HardState(4, SELF, 10), snapshot, List.of(), 1000);

        machine.awaitApplied(11);

        assertThat(node.status().isLeader()).isTrue();
    }

    @Test
    void rejectsAnAppliedIndexOutsideTheLog() {
        machine.startAt(2);
        assertThatIllegalArgumentException()
                .isThrownBy(this::start)
                .withMessageContaining("applied index of storage is 2");
        log.resume();
    }

    @Test
    void truncatesTheLogOnlyUpToTheDurableIndexOfStorage() throws InterruptedException {
        log.resume();
        machine.durable = 4;
        RaftNode node = start(new HardState(1, 0, 1), SnapshotMark.NONE, List.of(FIRST), 8);
        for (int i = 0; i < 10; i++) {
            node.propose(Bytes.utf8("c" + i), reason -> {});
        }

        SnapshotMark mark = log.snapshots.poll(1, TimeUnit.MINUTES);

        assertThat(mark).isEqualTo(new SnapshotMark(4, 2, ConfState.of(List.of(SELF), List.of())));
        assertThat(log.released.poll(1, TimeUnit.MINUTES)).isEqualTo(4);
    }

    @Test
    void recordsSnapshotsAfterANumberOfBytes() throws InterruptedException {
        log.resume();
        machine.startAt(1);
        LogLimits limits = new LogLimits(1_000_000, 1000, 10, 0, 1000, 1000, 10_000);
        RaftNode node = start(limits, new StoredLog(new HardState(1, 0, 1), SnapshotMark.NONE, List.of(FIRST)));
        for (int i = 3; i < 13; i++) {
            node.propose(Bytes.wrap(new byte[300]), reason -> {});
            machine.awaitApplied(i);
        }

        SnapshotMark mark = log.snapshots.poll(1, TimeUnit.MINUTES);

        assertThat(mark).isNotNull();
        assertThat(mark.index()).as("storage was flushed").isGreaterThanOrEqualTo(6);
    }

    /** The second snapshot is due by size while the first one waits for storage, and no write follows. */
    @Test
    void recordsASnapshotThatWasDueDuringAnotherOne() throws InterruptedException {
        log.resume();
        machine.startAt(1);
        machine.storageGate = new CountDownLatch(1);
        LogLimits limits = new LogLimits(1_000_000, 1000, 10, 0, 1000, 1000, 10_000);
        RaftNode node = start(limits, new StoredLog(new HardState(1, 0, 1), SnapshotMark.NONE, List.of(FIRST)));
        for (int i = 3; i < 13; i++) {
            node.propose(Bytes.wrap(new byte[300]), reason -> {});
            machine.awaitApplied(i);
        }
        machine.storageGate.countDown();

        assertThat(log.snapshots.poll(1, TimeUnit.MINUTES)).isNotNull();
    }

    /** The log may be as large as the heap. */
    @Test
    void releasesTheEntriesOfTheStart() throws InterruptedException {
        log.resume();
        machine.startAt(3);
        WeakReference<Entry> old = startWithOldEntry();
        machine.awaitApplied(4);

        requireRunning().propose(Bytes.utf8("a"), reason -> {});
        machine.awaitApplied(5);

        requireRunning().propose(Bytes.utf8("b"), reason -> {});
        machine.awaitApplied(6);
        System.gc();
        assertThat(old.get()).isNull();
    }

    private WeakReference<Entry> startWithOldEntry() {
        Entry old = command(1, 2, "old");
        start(new HardState(1, 0, 3), SnapshotMark.NONE, List.of(FIRST, old, command(1, 3, "x")), 1000);
        return new WeakReference<>(old);
    }

    private RaftNode requireRunning() {
        return Objects.requireNonNull(running);
    }

    /**
     * The log thread persists votes, so it only applies entries that are known to be short. The threads are simulated,
     * because a real log thread applies nothing if it finishes its write while the proposer still drains the mailbox.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void appliesLongEntriesOnTheApplyThread(boolean isShort) {
        log.resume();
        machine.startAt(1);
        machine.isShort = entry -> isShort;
        workers = this::simulate;
        RaftNode node = start();
        runUntilIdle(LOG);
        runUntilIdle(APPLY);

        node.propose(Bytes.utf8("a"), reason -> {});

        runUntilIdle(LOG);
        assertThat(machine.appliedIndex()).isEqualTo(isShort ? 3 : 2);
        runUntilIdle(APPLY);
        assertThat(machine.appliedIndex()).isEqualTo(3);
    }

    /** While the log thread examines a short batch, the apply thread finishes it and is offered a long one. */
    @Test
    void appliesOnlyTheExaminedBatchOnTheLogThread() {
        Entry shortEntry = command(1, 1, "short");
        Entry longEntry = command(1, 2, "long");
        ApplyStage stage = new ApplyStage(machine, this::simulate, done -> {}, failures::add);
        stage.start();
        stage.offer(new ApplyStage.Batch(List.of(shortEntry)));
        stage.wake();
        machine.isShort = entry -> {
            if (entry.equals(longEntry)) {
                return false;
            }
            runUntilIdle(APPLY);
            stage.offer(new ApplyStage.Batch(List.of(longEntry)));
            return true;
        };

        stage.runIfShort();

        assertThat(machine.applied()).containsExactly(shortEntry);
        runUntilIdle(APPLY);
        assertThat(machine.applied()).containsExactly(shortEntry, longEntry);
    }

    private Workers.Worker simulate(String name, Runnable work) {
        SimulatedWorker worker = new SimulatedWorker(name, work);
        simulated.put(name, worker);
        return worker;
    }

    private void runUntilIdle(String name) {
        SimulatedWorker worker = Objects.requireNonNull(simulated.get(name));
        while (worker.isReady()) {
            worker.run();
        }
    }

    /** A log with writes that block until the test allows them. */
    private static final class SlowLog implements RaftLog {
        private final BlockingQueue<SnapshotMark> snapshots = new LinkedBlockingQueue<>();
        private final BlockingQueue<Long> released = new LinkedBlockingQueue<>();
        private final List<List<Entry>> writes = new ArrayList<>();
        private final Semaphore allowed = new Semaphore(0);
        private final AtomicBoolean fails = new AtomicBoolean();
        private volatile boolean withAnError;
        private volatile long commitIndex;
        private int writesStarted;

        void allow(int count) {
            allowed.release(count);
        }

        void resume() {
            allow(1_000_000);
        }

        void failNext(boolean error) {
            withAnError = error;
            fails.set(true);
        }

        synchronized void awaitWrites(int count) throws InterruptedException {
            while (writesStarted < count) {
                wait();
            }
        }

        @Override
        public void append(List<Entry> entries, HardState state) {
            synchronized (this) {
                writesStarted++;
                notifyAll();
            }
            allowed.acquireUninterruptibly();
            if (fails.get() && withAnError) {
                throw new InternalError("disk");
            } else if (fails.get()) {
                throw new IllegalStateException("disk");
            }
            synchronized (this) {
                writes.add(List.copyOf(entries));
                commitIndex = state.commit();
            }
        }

        synchronized List<List<Entry>> writes() {
            return List.copyOf(writes);
        }

        List<Entry> durable() {
            return writes().stream().flatMap(List::stream).toList();
        }

        @Override
        public void snapshot(SnapshotMark mark) {
            snapshots.add(mark);
        }

        @Override
        public void install(Snapshot snapshot) {
            throw new AssertionError("a single member receives no snapshot");
        }

        @Override
        public void release(long index) {
            released.add(index);
        }

        @Override
        public void close() {}
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A state machine that blocks until the test allows it to apply entries. */
    private static final class Machine implements StateMachine {
        private final List<Entry> applied = new ArrayList<>();
        private CountDownLatch gate = new CountDownLatch(0);
        private long appliedIndex;
        private volatile long durable;
        private volatile Predicate<Entry> isShort = entry -> false;
        private volatile CountDownLatch storageGate = new CountDownLatch(0);

        synchronized void startAt(long index) {
            appliedIndex = index;
        }

        synchronized void hold() {
            gate = new CountDownLatch(1);
        }

        synchronized void resume() {
            gate.countDown();
        }

        private synchronized CountDownLatch gate() {
            return gate;
        }

        @Override
        public List<Long> apply(List<Entry> entries) {
            await(gate());
            synchronized (this) {
                applied.addAll(entries);
                appliedIndex = entries.getLast().index();
                notifyAll();
            }
            return List.of();
        }

        @Override
        public boolean isShort(Entry entry) {
            return isShort.test(entry);
        }

        @Override
        public ConfState confState() {
            return ConfState.of(List.of(SELF), List.of());
        }

        @Override
        public StateSnapshot takeSnapshot() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void receiveSnapshot(Snapshot snapshot, InputStream state) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void installSnapshot(Snapshot snapshot) {
            throw new UnsupportedOperationException();
        }

        synchronized void awaitApplied(long index) throws InterruptedException {
            while (appliedIndex < index) {
                wait();
            }
        }

        synchronized List<Entry> applied() {
            return List.copyOf(applied);
        }

        @Override
        public synchronized long appliedIndex() {
            return appliedIndex;
        }

        @Override
        public long durableIndex() {
            if (Thread.currentThread().getName().equals("quorate-raft-snapshot")) {
                await(storageGate);
            }
            return durable;
        }

        @Override
        public void flush() {
            durable = appliedIndex();
        }
    }
}
