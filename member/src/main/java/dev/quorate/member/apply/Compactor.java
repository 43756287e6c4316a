/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.storage.WriteBatch;
import dev.quorate.logging.Logs;
import dev.quorate.mvcc.MvccWriter;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Removes the rows of compacted revisions from storage. Each step finds some rows on a pool of its own, without a lock,
 * and deletes them between two batches of entries. So writes are delayed only briefly. A storage failure stops the
 * member.
 *
 * <p>Thread-safe. Source: etcd v3.7.1, {@code server/storage/mvcc/kvstore_compaction.go}.
 */
@API(status = API.Status.INTERNAL)
public final class Compactor {
    private static final Logger LOG = Logs.of(Compactor.class);

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final MvccWriter writer;
    private final ScheduledExecutorService timer;
    private final Executor pool;
    private final long deferredBytesMax;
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

    /** @param deferredBytesMax memory for deferred hashes; 0 if the hash of each compaction will be requested */
    Compactor(
            MvccWriter writer,
            ScheduledExecutorService timer,
            Executor pool,
            MemberConfig config,
            long deferredBytesMax,
            CompactionTimes times) {
        this.writer = writer;
        this.timer = timer;
        this.pool = pool;
        this.stepRows = config.get(Flags.COMPACTION_BATCH_LIMIT);
        this.pauseNanos = config.get(Flags.COMPACTION_SLEEP_INTERVAL).toNanos();
        this.deferredBytesMax = deferredBytesMax;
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
        after(0, this::step);
    }

    /**
     * Runs a task on the pool, after the task that runs there now. The timer only passes it on, since a wait for the
     * applier or the disk would delay the expiry of leases. The change of threads lets the apply thread take its lock.
     */
    private void after(long delayNanos, Runnable task) {
        try {
            timer.schedule(() -> submit(task), delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            // The member has stopped. It resumes the compaction at its next start.
        }
    }

    private void step() {
        if (!Objects.requireNonNull(writes).run(this::removeBatch)) {
            after(RETRY_NANOS, this::step); // the applier is installing a snapshot
        }
    }

    /**
     * Removes the rows that the last scan has found. Runs under the lock of the applier, so that it cannot miss a
     * compaction that is applied at the same time. The tasks that it schedules run after the batch is written.
     */
    private void removeBatch(WriteBatch batch) {
        if (writer.compactionPending()) {
            compact(batch);
        }
        if (writer.compactionPending()) {
            Runnable scan = writer.compactionScan(stepRows, deferredBytesMax);
            after(batch.size() == 0 ? 0 : pauseNanos, () -> {
                scan.run();
                after(0, this::step);
            });
        } else {
            finish();
        }
    }

    /** Removes all rows on the calling thread, instead of {@link #start}. */
    public void runToEnd(ExclusiveWrites exclusiveWrites) {
        while (writer.compactionPending()) {
            exclusiveWrites.run(this::compact);
            if (writer.compactionPending()) {
                writer.compactionScan(stepRows, deferredBytesMax).run();
            }
        }
    }

    private void submit(Runnable task) {
        try {
            pool.execute(task);
        } catch (RejectedExecutionException e) {
            // The member has stopped: the pool is never full.
        }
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

    private synchronized void finish() {
        running = false;
        CompletableFuture<Void> done = idle;
        after(0, () -> done.complete(null));
    }

    /** Completes when all rows of compacted revisions are removed. The removal may not be durable yet. */
    public synchronized CompletableFuture<Void> whenDone() {
        return idle;
    }
}
