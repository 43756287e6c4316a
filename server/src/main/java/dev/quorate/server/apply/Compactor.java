/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.apply;

import dev.quorate.api.storage.WriteBatch;
import dev.quorate.log.Logs;
import dev.quorate.mvcc.MvccWriter;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Removes the rows of compacted revisions from storage. Each step removes a few rows between two batches of entries, so
 * that writes are delayed only briefly. A storage failure stops the member.
 *
 * <p>Thread-safe. Source: etcd v3.7.1, {@code server/storage/mvcc/kvstore_compaction.go}.
 */
@API(status = API.Status.INTERNAL)
public final class Compactor {
    private static final Logger LOG = Logs.of(Compactor.class);

    private final MvccWriter writer;
    private final ScheduledExecutorService timer;
    private final int stepRows;
    private final long pauseNanos;
    private final CompactionTimes times;
    private CompletableFuture<Void> idle = CompletableFuture.completedFuture(null);
    private boolean running;
    private volatile @Nullable ExclusiveWrites writes;

    /** Executes writes to storage between batches of entries: {@link Applier#runExclusively}. */
    public interface ExclusiveWrites {
        /** Executes a write. Returns false if it was skipped because a snapshot is being installed. */
        boolean run(Consumer<WriteBatch> change);
    }

    Compactor(MvccWriter writer, ScheduledExecutorService timer, int stepRows, long pauseNanos, CompactionTimes times) {
        this.writer = writer;
        this.timer = timer;
        this.stepRows = stepRows;
        this.pauseNanos = pauseNanos;
        this.times = times;
    }

    /** Sets the applier whose lock each step takes, and resumes a compaction that was interrupted by a restart. */
    public void start(ExclusiveWrites exclusiveWrites) {
        writes = exclusiveWrites;
        schedule();
    }

    /**
     * Schedules the removal unless it is running. The apply thread calls this while it fills a batch; the first step
     * waits until that batch is written.
     */
    public void schedule() {
        synchronized (this) {
            if (running || writes == null) {
                return;
            }
            running = true;
            idle = new CompletableFuture<>();
        }
        timer.execute(this::step);
    }

    private void step() {
        ExclusiveWrites available = writes;
        if (available == null) {
            return;
        }
        boolean[] more = {true}; // if the applier is installing a snapshot, the step is retried
        available.run(batch -> more[0] = removeBatch(batch));
        if (more[0]) {
            timer.schedule(this::step, pauseNanos, TimeUnit.NANOSECONDS);
        }
    }

    /**
     * Removes some rows. Returns whether more rows remain. Runs under the lock of the applier, so that it cannot miss a
     * compaction that is applied at the same time.
     */
    private boolean removeBatch(WriteBatch batch) {
        boolean pending = writer.compactionPending();
        if (pending) {
            compact(batch);
        }
        boolean more = pending && writer.compactionPending();
        if (!more) {
            finish();
        }
        return more;
    }

    private void compact(WriteBatch batch) {
        long before = writer.compactedRevision();
        boolean ofIndex = writer.compactsIndex();
        long start = times.stepStarted();
        writer.compactionStep(batch, stepRows);
        boolean finished = writer.compactedRevision() != before;
        // The last batch also contains the compacted revision.
        times.stepEnded(start, ofIndex, batch.size() - (finished ? 1 : 0), finished);
        if (finished) {
            LOG.atInfo()
                    .addKeyValue("compact-revision", writer.compactedRevision())
                    .log("finished scheduled compaction");
        }
    }

    private void finish() {
        CompletableFuture<Void> done;
        synchronized (this) {
            running = false;
            done = idle;
        }
        timer.execute(() -> done.complete(null)); // runs after the current batch is written
    }

    /** Completes when all rows of compacted revisions are removed. The removal may not be durable yet. */
    public synchronized CompletableFuture<Void> whenDone() {
        return idle;
    }
}
