/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.logging.Logs;
import dev.quorate.member.digest.Quarantine;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.Stopwatch;
import dev.quorate.member.transfer.OutgoingSnapshot;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.member.transfer.TransferProgress;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.raft.spi.StateSnapshot;
import dev.quorate.schema.Buckets;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Takes snapshots for followers that need truncated entries, and installs snapshots received from a leader.
 *
 * <p>{@link #receive} is thread-safe; the other methods are confined to the apply thread. Source: etcd v3.7.1,
 * {@code server/etcdserver/snapshot_merge.go} and {@code server.go}, {@code applySnapshot}.
 */
@API(status = API.Status.INTERNAL)
public final class SnapshotTransfer {
    private static final Logger LOG = Logs.of(SnapshotTransfer.class);

    private final MemberState state;
    private final @Nullable SnapshotFormat format;
    private final ReceivedSnapshots received;
    private final PeerCalls calls;
    private final TransferProgress progress;
    private final Quarantine quarantine;
    private final Runnable onInstalled;
    private final Stopwatch saves;
    private final Stopwatch syncs;
    private final Queue<Long> savedIndexes = new ConcurrentLinkedQueue<>(); // of the snapshots that have files

    /** Unlike the index in storage, it reaches an installed snapshot only when a restart no longer needs the file. */
    private volatile long appliedIndex;

    /**
     * Creates the transfer.
     *
     * @param environment provides clock, metrics and the snapshot format
     * @param received files of received snapshots
     * @param calls calls of a transport that has not started
     * @param onInstalled called when a snapshot was installed, before reads see the new state
     */
    public SnapshotTransfer(
            MemberState state,
            Environment environment,
            ReceivedSnapshots received,
            PeerCalls calls,
            Quarantine quarantine,
            Runnable onInstalled) {
        this.quarantine = quarantine;
        this.state = state;
        this.format = environment.snapshots();
        saves = new Stopwatch(
                environment.clock(),
                environment.metrics(),
                "etcd_snap_db_save_total_duration_seconds",
                "The total latency distributions of v3 snapshot save",
                Metrics.exponentialBuckets(0.1, 2, 10));
        syncs = new Stopwatch(
                environment.clock(),
                environment.metrics(),
                "etcd_snap_db_fsync_duration_seconds",
                "The latency distributions of fsyncing .snap.db file",
                Metrics.exponentialBuckets(0.001, 2, 14));
        this.received = received;
        appliedIndex = StoreReplacement.storedIndex(state.engine());
        this.calls = calls;
        this.onInstalled = onInstalled;
        progress = new TransferProgress(environment.clock()::monotonicNanos);
        environment.problems().watch(progress::problems);
        if (format != null) {
            OutgoingSnapshot.answerLeaders(calls);
        }
    }

    StateSnapshot take() {
        SnapshotFormat known = format;
        if (known == null) {
            throw new IllegalStateException("no snapshot format is on the class path: add quorate-storage-bbolt");
        }
        quarantine.refusal().ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
        StorageSnapshot rows = state.engine().snapshot();
        try {
            Snapshot snapshot = new Snapshot(mark(rows), state.membership().snapshotFileContent());
            long bytes = state.engine().uncompressedSize();
            Runnable onClose = state.openSnapshots().add("a follower");
            return new StateSnapshot(
                    snapshot,
                    new OutgoingSnapshot(rows, bytes, known, calls, progress, onClose, state.onStorageFailure())
                            .abortedBy(quarantine::refusalFor));
        } catch (RuntimeException e) {
            rows.close();
            state.onStorageFailure().accept(e);
            throw e;
        }
    }

    private static SnapshotMark mark(StorageSnapshot rows) {
        return new SnapshotMark(
                number(rows.get(Buckets.META, Buckets.CONSISTENT_INDEX)),
                number(rows.get(Buckets.META, Buckets.TERM)),
                confState(rows));
    }

    private static long number(@Nullable Bytes stored) {
        return stored == null ? 0 : Buckets.longValue(stored);
    }

    /**
     * Derives the Raft configuration from the members, as etcd does. The row {@code confState} is not reliable: after
     * {@code etcdutl snapshot restore} it still lists the members of the previous cluster.
     */
    static ConfState confState(StorageReader rows) {
        List<Long> voters = new ArrayList<>();
        List<Long> learners = new ArrayList<>();
        Membership.restore(rows).members().forEach(member -> (member.learner() ? learners : voters).add(member.id()));
        return ConfState.of(voters, learners);
    }

    void receive(Snapshot snapshot, InputStream content) throws IOException {
        Runnable saved = saves.start();
        try (TransferProgress.Step step = progress.begin("", "receiving a snapshot")) {
            received.receive(snapshot, content, state.engine(), syncs::start, step);
        }
        saved.run();
        savedIndexes.add(snapshot.index());
        removeObsolete();
    }

    /** Called after each batch and each installation. */
    void applied(long index) {
        appliedIndex = index;
        removeObsolete();
    }

    /**
     * Deletes the received snapshots at or below the applied index, because Raft will never install them. Raft can
     * ignore a snapshot without saying so, and its file would otherwise stay on disk.
     */
    private void removeObsolete() {
        long index = appliedIndex;
        if (!savedIndexes.isEmpty() && savedIndexes.removeIf(saved -> saved <= index)) {
            received.removeUpTo(index);
        }
    }

    void install(Snapshot snapshot) {
        long before = StoreReplacement.storedIndex(state.engine());
        if (snapshot.index() <= before) {
            throw new IllegalStateException("cannot install the snapshot at index " + snapshot.index() + ": entry "
                    + before + " is already applied");
        }
        log("applying snapshot", before, snapshot);
        quarantine.installing(state.store().compactRevision());
        StorageEngine engine = state.engine();
        try (TransferProgress.Step step = progress.begin("", "installing a snapshot")) {
            received.install(
                    engine,
                    snapshot.mark(),
                    step,
                    (replacement, keys) -> state.store()
                            .writer()
                            .replace(
                                    () -> {
                                        replacement.run();
                                        step.continueWith("building the key index of an installed snapshot");
                                        if (LoggedMembers.areNeeded(
                                                engine)) { // after a crash, the next start does this
                                            new LoggedMembers(
                                                            engine,
                                                            snapshot.mark().confState(),
                                                            snapshot.data())
                                                    .correctRows();
                                        }
                                        state.reload(); // leases first: the store attaches keys to them
                                    },
                                    keys));
        }
        quarantine.installed(snapshot.index());
        onInstalled.run();
        applied(snapshot.index());
        log("applied snapshot", before, snapshot);
    }

    /** Runs a task that replaces all rows, and reads the state from them. */
    void replace(Runnable rows) {
        state.store().writer().replace(() -> {
            rows.run();
            state.reload();
        });
        onInstalled.run();
    }

    private static void log(String event, long before, Snapshot snapshot) {
        LOG.atInfo()
                .addKeyValue("current-applied-index", before)
                .addKeyValue("incoming-leader-snapshot-index", snapshot.index())
                .addKeyValue("incoming-leader-snapshot-term", snapshot.term())
                .log(event);
    }
}
