/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.member.app.Member;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.replication.RequestIds;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.member.runtime.Threads;
import dev.quorate.member.transfer.OutgoingSnapshot;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.Consensus.DropListener;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.Consensus.ReadIndexListener;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.MemberProgress;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.raft.spi.StateSnapshot;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.StorageEngines;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Member without a Raft log: the test applies committed entries and installs snapshots directly. */
final class TestMember implements AutoCloseable {
    static final long CLUSTER = 0xC1;
    static final SnapshotFormat FORMAT =
            ServiceLoader.load(SnapshotFormat.class).findFirst().orElseThrow();

    final StorageEngine engine;
    final Member member;
    final StateMachine machine;
    private final Threads threads = new Threads(cause -> this.fault = cause);
    private final Thread dispatcher;
    private final FollowerConsensus consensus = new FollowerConsensus();
    private volatile @Nullable Throwable fault;
    private @Nullable StorageException failedInstall;

    /**
     * Starts on an existing store. An interrupted snapshot installation must be finished before, see
     * {@link ReceivedSnapshots#recover}.
     */
    TestMember(StorageEngine engine, ReceivedSnapshots received, long id) {
        this.engine = engine;
        member = Member.restore(
                engine,
                received,
                new MemberSettings(
                        CLUSTER,
                        id,
                        MemberConfig.DEFAULTS
                                .with(Flags.NAME, "m" + id)
                                .with(Flags.MAX_REQUEST_BYTES, 8 << 20)
                                .with(FeatureGate.LEASE_CHECKPOINT, true)
                                .with(Flags.COMPACTION_SLEEP_INTERVAL, Duration.ofNanos(1))),
                new Environment(
                        new SystemTime(),
                        Metrics.NONE,
                        threads.timer(),
                        threads.pools(),
                        FORMAT,
                        null,
                        null,
                        cause -> fault = cause,
                        MemoryBudget.ofJvm(),
                        new ProblemList(new SystemClock(), Metrics.NONE)));
        machine = member.stateMachine();
        consensus.committed = machine.appliedIndex();
        dispatcher = new Thread(member.watchDispatcher(), "watch-" + id);
        dispatcher.setDaemon(true);
        dispatcher.start();
        member.join(consensus, new RequestIds(bound -> 0));
    }

    static StorageEngine open(String storage, Path folder) throws IOException {
        StorageEngineProvider provider = StorageEngines.named(storage);
        return provider.open(Files.createDirectories(folder), Buckets.ALL);
    }

    Services services() {
        return member.services();
    }

    /**
     * Applies entries in batches.
     *
     * @param entries committed entries in log order
     * @param batch maximum number of entries per batch
     */
    void apply(List<Entry> entries, int batch) {
        for (int from = 0; from < entries.size(); from += batch) {
            List<Entry> some = entries.subList(from, Math.min(from + batch, entries.size()));
            consensus.committed = some.getLast().index();
            machine.apply(some);
        }
    }

    /** Sends a snapshot to another member, which receives it but does not install it yet. */
    Snapshot sendSnapshotTo(TestMember other) throws IOException {
        return send(other, false);
    }

    /** Sends a snapshot in the form that members of Quorate agree on. */
    Snapshot sendRowsTo(TestMember other) throws IOException {
        return send(other, true);
    }

    private Snapshot send(TestMember other, boolean asRows) throws IOException {
        StateSnapshot state = machine.takeSnapshot();
        try (InputStream content = asRows
                ? ((OutgoingSnapshot) state.state()).openRows()
                : state.state().open()) {
            other.machine.receiveSnapshot(state.snapshot(), content);
        } finally {
            state.state().close();
        }
        return state.snapshot();
    }

    void install(Snapshot snapshot) {
        consensus.committed = snapshot.index();
        try {
            machine.installSnapshot(snapshot);
        } catch (StorageException e) {
            failedInstall = e;
            throw e;
        }
    }

    HashKvResponse hashKv() {
        return services().maintenance().hashKv(0).join();
    }

    int hash() {
        return services().maintenance().hash().join().hash();
    }

    /** Waits until the scheduled compaction has finished. */
    void awaitCompacted() {
        Conditions.await("end of the compaction", () -> {
            Bytes scheduled = engine.get(Buckets.META, Buckets.SCHEDULED_COMPACT_REVISION);
            return scheduled == null || scheduled.equals(engine.get(Buckets.META, Buckets.FINISHED_COMPACT_REVISION));
        });
    }

    /** Stops the member. The engine stays open. */
    @Override
    public void close() {
        member.stop();
        threads.close();
        boolean interrupted = false;
        try {
            dispatcher.join();
        } catch (InterruptedException e) {
            interrupted = true;
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        Throwable reported = fault;
        // A step of the compaction that runs after a failed installation reports that failure again.
        if (reported != null && (failedInstall == null || !failedInstall.equals(reported.getCause()))) {
            throw new AssertionError("the member reported a fault", reported);
        }
    }

    private static final class SystemTime implements Clock {
        @Override
        public long monotonicNanos() {
            return System.nanoTime();
        }

        @Override
        public long wallMillis() {
            return 1_700_000_000_000L;
        }
    }

    /** Consensus of a follower: confirms reads and drops proposals. */
    private static final class FollowerConsensus implements Consensus {
        private volatile long committed;

        @Override
        public void propose(Bytes command, DropListener listener) {
            listener.dropped(DropReason.NO_LEADER);
        }

        @Override
        public void proposeInTerm(Bytes command, long term, DropListener listener) {
            listener.dropped(DropReason.NOT_LEADER);
        }

        @Override
        public void readIndex(ReadIndexListener listener) {
            listener.confirmed(committed);
        }

        @Override
        public void changeMembership(ConfChange change, DropListener listener) {
            listener.dropped(DropReason.NO_LEADER);
        }

        @Override
        public void transferLeadership(long memberId) {}

        @Override
        public CompletionStage<List<MemberProgress>> progress() {
            return CompletableFuture.completedFuture(List.of());
        }

        @Override
        public ConsensusStatus status() {
            return new ConsensusStatus(1, 2, 1, committed, committed, committed);
        }

        @Override
        public List<String> stalledWorkers() {
            return List.of();
        }

        @Override
        public void close() {}
    }
}
