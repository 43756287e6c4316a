/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.spi.StateMachine;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Decides when the log records a snapshot, so that it can be truncated. This is due after a number or a size of applied
 * entries, or if the state machine requests it. The snapshot has the last index that is durable in storage. If storage
 * lags far behind, or for a minute, it is flushed on a separate thread.
 *
 * <p>The size counts because a start reads the entries that are not durable in storage into memory.
 *
 * <p>Confined to the thread that runs the mailbox. The durable index arrives there as a message.
 */
final class SnapshotTrigger {
    /** Storage is flushed if it lags behind by more than this number of snapshot intervals. */
    private static final int LAG_SNAPSHOTS_MAX = 5;

    /** An entry is durable in storage within two of these intervals. That limits the loss if the log is damaged. */
    private static final Duration LAG_CHECK_INTERVAL = Duration.ofSeconds(30);

    private final StateMachine stateMachine;
    private final long interval;
    private final long intervalBytes;
    private final LongConsumer onDue;
    private final Consumer<Throwable> onFailure;
    private final Workers.Worker worker;
    private long snapshotIndex;
    private boolean queryPending;
    private long nextQueryIndex;
    private long bytes; // applied since the last query that was due by size
    private long bytesIndex; // applied index at the last query that was due by size
    private boolean dueByBytes; // whether the query in progress is due by size or requested
    private boolean requested; // the state machine has requested a snapshot, and storage was not queried yet
    private long nanosSinceCheck;
    private long checkedIndex; // applied index at the last check of the lag
    private long flushedIndex; // storage was flushed after this entry was applied
    private volatile boolean overdue;
    private volatile boolean lags;
    private volatile boolean queryRequested;

    /**
     * Creates the trigger.
     *
     * @param stateMachine provides the durable index of storage
     * @param limits snapshot intervals
     * @param snapshotIndex index of the last snapshot, or of a later entry that is durable in storage
     * @param bytes size of the entries that are durable in storage and follow the last snapshot
     * @param workers creates the thread that waits for storage
     * @param onDue called with the durable index
     * @param onFailure called if storage fails
     */
    SnapshotTrigger(
            StateMachine stateMachine,
            LogLimits limits,
            long snapshotIndex,
            long bytes,
            Workers workers,
            LongConsumer onDue,
            Consumer<Throwable> onFailure) {
        this.stateMachine = stateMachine;
        this.interval = limits.snapshotEntries();
        this.intervalBytes = limits.snapshotBytes();
        this.snapshotIndex = snapshotIndex;
        this.bytes = bytes;
        this.onDue = onDue;
        this.onFailure = onFailure;
        worker = workers.make("quorate-raft-snapshot", this::queryStorage);
    }

    void start() {
        worker.start();
    }

    /**
     * Called after each applied batch. Queries the durable index if a snapshot may be due.
     *
     * @param batchBytes size of the batch
     */
    void applied(long index, long batchBytes) {
        bytes += batchBytes;
        boolean entriesDue = index >= nextQueryIndex && index - snapshotIndex >= interval;
        requested |= stateMachine.takeSnapshotRequest();
        if (queryPending || (!entriesDue && bytes < intervalBytes && !requested)) {
            return;
        }
        queryPending = true;
        // Storage may lag behind. It is not queried again for each batch, since a query costs a read and two thread
        // switches.
        nextQueryIndex = index + interval / 10;
        long durable = stateMachine.durableIndex();
        lags = index - durable > interval * LAG_SNAPSHOTS_MAX;
        dueByBytes = bytes >= intervalBytes || requested;
        if (dueByBytes) {
            lags |= durable < bytesIndex || requested;
            requested = false;
            bytes = 0;
            bytesIndex = index;
        }
        queryRequested = true;
        worker.wake();
    }

    /**
     * Called for each tick. Flushes storage if it lacks an entry that was applied before the previous check. The flush
     * also reports a failure of the engine's own commits, which an idle member would not notice.
     */
    void tick(Duration tick, long appliedIndex) {
        nanosSinceCheck += tick.toNanos();
        if (nanosSinceCheck < LAG_CHECK_INTERVAL.toNanos()) {
            return;
        }
        nanosSinceCheck = 0;
        if (checkedIndex > flushedIndex && checkedIndex > stateMachine.durableIndex()) {
            flushedIndex = appliedIndex;
            overdue = true;
            worker.wake();
        }
        checkedIndex = appliedIndex;
    }

    private void queryStorage() {
        boolean query = queryRequested;
        try {
            if (overdue || (query && lags)) {
                overdue = false;
                stateMachine.flush();
            }
            if (query) {
                queryRequested = false;
                onDue.accept(stateMachine.durableIndex());
            }
        } catch (RuntimeException | Error e) {
            onFailure.accept(e);
        }
    }

    /** Called when the durable index has arrived, so that the next query is possible. */
    void queryCompleted() {
        queryPending = false;
    }

    /** Returns whether the log records a snapshot at the given durable index. */
    boolean isDue(long durableIndex) {
        long minEntries = dueByBytes ? 1 : interval / 2;
        if (durableIndex - snapshotIndex < minEntries) {
            return false;
        }
        snapshotIndex = durableIndex;
        return true;
    }

    /**
     * Queries storage again if the size limit was reached during the last query. Otherwise the snapshot would wait for
     * the next write.
     */
    void queryAgain(long appliedIndex) {
        if (bytes > 0 && bytes >= intervalBytes) {
            applied(appliedIndex, 0);
        }
    }

    /** Called when a received snapshot was installed in the log. */
    void installed(long index) {
        snapshotIndex = Math.max(snapshotIndex, index);
    }

    void stop() {
        worker.stop();
    }
}
