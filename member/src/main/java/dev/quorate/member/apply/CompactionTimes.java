/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import java.util.concurrent.TimeUnit;

/**
 * Measures physical compactions. Confined to the thread that holds the lock of the applier.
 *
 * <p>Source: etcd v3.7.1, {@code server/storage/mvcc/metrics.go}.
 */
final class CompactionTimes {
    private static final double NANOS_PER_MILLI = 1e6;

    private final Clock clock;
    private final Metrics.Histogram storagePauses;
    private final Metrics.Histogram indexPauses;
    private final Metrics.Histogram compactions;
    private final Metrics.Counter removedRows;
    private volatile long lastSeconds; // wall-clock time of the last compaction; 0 before it
    private long startNanos;
    private boolean running;

    CompactionTimes(Clock clock, Metrics metrics) {
        this.clock = clock;
        storagePauses = metrics.histogram(
                "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
                "Bucketed histogram of db compaction pause duration.",
                Metrics.exponentialBuckets(1, 2, 13));
        indexPauses = metrics.histogram(
                "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
                "Bucketed histogram of index compaction pause duration.",
                Metrics.exponentialBuckets(0.5, 2, 14));
        compactions = metrics.histogram(
                "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
                "Bucketed histogram of db compaction total duration.",
                Metrics.exponentialBuckets(100, 2, 14));
        removedRows =
                metrics.counter("etcd_debugging_mvcc_db_compaction_keys_total", "Total number of db keys compacted.");
        metrics.gauge(
                "etcd_debugging_mvcc_db_compaction_last",
                "The unix time of the last db compaction. Resets to 0 on start.",
                () -> (double) lastSeconds);
    }

    /** Called before each step. Returns its start time. */
    long stepStarted() {
        long now = clock.monotonicNanos();
        if (!running) {
            running = true;
            startNanos = now;
        }
        return now;
    }

    /**
     * Called after each step.
     *
     * @param stepNanos start time of the step
     * @param ofIndex whether the step has compacted the index, and not storage
     * @param rows number of removed rows
     * @param finished whether a compaction has ended
     */
    void stepEnded(long stepNanos, boolean ofIndex, int rows, boolean finished) {
        long now = clock.monotonicNanos();
        (ofIndex ? indexPauses : storagePauses).observe((now - stepNanos) / NANOS_PER_MILLI);
        if (rows > 0) {
            removedRows.add(rows);
        }
        if (finished) {
            compactions.observe((now - startNanos) / NANOS_PER_MILLI);
            lastSeconds = TimeUnit.MILLISECONDS.toSeconds(clock.wallMillis());
            running = false;
        }
    }
}
