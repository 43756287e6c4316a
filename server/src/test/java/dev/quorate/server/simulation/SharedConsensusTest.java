/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.log.shared.log.LogOptions;
import dev.quorate.log.shared.log.Replica;
import dev.quorate.log.shared.log.SharedConsensus;
import dev.quorate.log.shared.log.Spool;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusListener;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.FakeDatabase;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.contract.ConsensusContract;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Runs the contract of {@link Consensus} on {@link SharedConsensus}. */
final class SharedConsensusTest extends ConsensusContract implements Clock {
    @SuppressWarnings("StaticAssignmentOfThrowable") // thrown very often, and its stack trace is never read
    private static final SharedLogException AWAY =
            new SharedLogException(SharedLogException.Kind.UNAVAILABLE, "isolated", "wait");

    private final FakeDatabase database = new FakeDatabase(1, () -> wallMillis() * 1000);
    private final List<Instance> instances = new ArrayList<>();
    private final Random random = TestSeed.random();
    private long nanos;

    @Override
    public long monotonicNanos() {
        return nanos;
    }

    @Override
    public long wallMillis() {
        return 1_800_000_000_000L + TimeUnit.NANOSECONDS.toMillis(nanos);
    }

    @Override
    protected void start() {
        for (int id = 1; id <= MEMBERS; id++) {
            instances.add(new Instance(id));
        }
        instances.forEach(instance -> instance.log.start());
    }

    @Override
    protected Consensus member(int member) {
        database.failWith(instances.get(member).isolated ? AWAY : null); // a request makes its call at once
        return instances.get(member).log;
    }

    @Override
    protected void step() {
        nanos += STEP.toNanos();
        for (Instance instance : instances) {
            database.failWith(instance.isolated ? AWAY : null);
            for (int tasks = 0; tasks < 1000 && instance.thread.isReady(); tasks++) {
                instance.thread.runOne();
            }
        }
    }

    @Override
    protected void isolate(int member, boolean isolated) {
        instances.get(member).isolated = isolated;
    }

    @Override
    protected List<Entry> applied(int member) {
        return List.copyOf(instances.get(member).commands);
    }

    @Override
    protected boolean hasReceivedSnapshot(int member) {
        return instances.get(member).installed;
    }

    @Override
    protected boolean changesMembership() {
        return false;
    }

    @Test
    void replacesADeletedSnapshotOfAnIdleStore() {
        Entry ballast = new Entry(1, 1, EntryType.NORMAL, Bytes.wrap(new byte[Long.BYTES]));
        // After a large snapshot, the heartbeats alone make no other one due.
        instances.forEach(instance -> instance.commands.addAll(Collections.nCopies(2000, ballast)));
        idle(30);
        FakeDatabase.Tables tables = database.tables();
        assertThat(tables.parts).isNotEmpty();
        tables.parts.clear();
        Instance late = new Instance(MEMBERS + 1);
        instances.add(late);
        late.log.start();
        idle(5);
        assertThat(late.log.problems()).anyMatch(problem -> problem.remedy().contains("replaces corrupt data"));
        idle(80);
        assertThat(late.log.ready()).isCompleted();
        assertThat(tables.snapshots.values()).isNotEmpty().allMatch(tables::isComplete);
    }

    private void idle(int seconds) {
        long end = nanos + TimeUnit.SECONDS.toNanos(seconds);
        while (nanos < end) {
            step();
        }
    }

    /** Its state is the list of the contract's commands, which are shorter than those of the log itself. */
    private final class Instance implements Replica, Spool, ConsensusListener {
        final SimulatedTimer thread = new SimulatedTimer(SharedConsensusTest.this, this::failed);
        final List<Entry> commands = new ArrayList<>();
        final ByteArrayOutputStream spooled = new ByteArrayOutputStream();
        final SharedConsensus log;
        boolean isolated;
        boolean installed;

        Instance(long id) {
            SharedLog client = database.connect();
            client.open().join();
            log = new SharedConsensus(
                    id,
                    new SharedConsensus.Ports(
                            client, this, this, this, thread, SharedConsensusTest.this, random::nextInt),
                    new LogOptions(1024, 256),
                    new MemoryShare(1 << 20),
                    TimeUnit.SECONDS.toNanos(15));
        }

        @Override
        public void apply(List<Entry> entries, long quotaBytes) {
            entries.stream()
                    .filter(entry -> entry.data().length() == Long.BYTES)
                    .forEach(commands::add);
        }

        @Override
        public InputStream snapshot() {
            ByteBuffer content = ByteBuffer.allocate(3 * Long.BYTES * commands.size());
            commands.forEach(entry ->
                    content.put(entry.data().toArray()).putLong(entry.term()).putLong(entry.index()));
            return new ByteArrayInputStream(content.array());
        }

        @Override
        public void install(long index, long term, InputStream content) throws IOException {
            installed = true;
            commands.clear();
            for (ByteBuffer in = ByteBuffer.wrap(content.readAllBytes()); in.hasRemaining(); ) {
                byte[] data = new byte[Long.BYTES];
                in.get(data);
                commands.add(new Entry(in.getLong(), in.getLong(), EntryType.NORMAL, Bytes.wrap(data)));
            }
        }

        @Override
        public Limits limits() {
            return new Limits(0, Long.MAX_VALUE, Long.MAX_VALUE);
        }

        @Override
        public Bytes memberRecord() {
            return Bytes.utf8("an instance");
        }

        @Override
        public long sizeBytes() {
            return 0;
        }

        @Override
        public void observeEntries(@Nullable Observer observer) {
            if (observer != null) {
                observer.needs(Urgency.KEYS);
            }
        }

        @Override
        public void observeWatches(Consumer<KeyRange> receiver) {
            // It has no watches.
        }

        @Override
        public long revision() {
            return 1L + commands.size();
        }

        @Override
        public OptionalLong sumAt(long index) {
            return OptionalLong.of(0);
        }

        @Override
        public void abandonProposals() {}

        @Override
        public Fate fateOf(long revision) {
            return revision > revision() ? Fate.LOST : Fate.KEPT;
        }

        @Override
        public long suspend(long servedRevision) {
            throw new AssertionError("the database has lost nothing");
        }

        @Override
        public void resume(long quotaBytes) {}

        @Override
        public void caughtUp(long nanos) {}

        @Override
        public boolean checkLeases() {
            return false;
        }

        @Override
        public List<Bytes> leaseCommands(boolean leaving) {
            return List.of();
        }

        @Override
        public boolean appended(long stalledNanos, boolean leads) {
            return false;
        }

        @Override
        public void add(Bytes part) {
            spooled.writeBytes(part.toArray());
        }

        @Override
        public InputStream open() {
            return new ByteArrayInputStream(spooled.toByteArray());
        }

        @Override
        public void clear() {
            spooled.reset();
        }

        @Override
        public void leaderChanged(ConsensusStatus status) {}

        @Override
        public void removed() {
            throw new AssertionError("a dropped instance joins again");
        }

        @Override
        public void failed(Throwable cause) {
            throw new AssertionError(cause);
        }
    }
}
