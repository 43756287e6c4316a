/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.EngineContext;
import java.util.Arrays;
import java.util.Locale;

/**
 * Measures the phases of commits with the metrics of etcd. At any time, one phase is running. Confined to the thread
 * that commits.
 */
final class CommitPhases {
    private static final double NANOS_PER_SECOND = 1e9;

    /** A phase, named as in bbolt. */
    enum Phase {
        /** Moves rows without changes, because deletions have left a page nearly empty. */
        REBALANCE,
        /** Builds the new pages. */
        SPILL,
        /** Writes pages to the file and waits for the disk. */
        WRITE
    }

    private final Clock clock;
    private final Metrics.Histogram[] seconds = new Metrics.Histogram[Phase.values().length];
    private final Metrics.Histogram totalSeconds;
    private final long[] nanos = new long[Phase.values().length];
    private Phase running = Phase.SPILL;
    private long sinceNanos;

    CommitPhases(Clock clock, Metrics metrics) {
        this.clock = clock;
        totalSeconds = metrics.histogram(
                "etcd_disk_backend_commit_duration_seconds",
                "The latency distributions of commit called by backend.",
                Metrics.exponentialBuckets(0.001, 2, 14));
        for (Phase phase : Phase.values()) {
            String name = phase.name().toLowerCase(Locale.ROOT);
            seconds[phase.ordinal()] = metrics.histogram(
                    "etcd_debugging_disk_backend_commit_" + name + "_duration_seconds",
                    "The latency distributions of commit." + name + " called by bboltdb backend.",
                    Metrics.exponentialBuckets(0.001, 2, 14));
        }
    }

    /** Returns an object that records nothing. */
    static CommitPhases unmeasured() {
        return new CommitPhases(EngineContext.STOPPED_CLOCK, Metrics.NONE);
    }

    /** Starts a commit, which begins with {@link Phase#SPILL}. */
    void start() {
        Arrays.fill(nanos, 0);
        running = Phase.SPILL;
        sinceNanos = clock.monotonicNanos();
    }

    /**
     * Changes the running phase.
     *
     * @return the previous phase
     */
    Phase enter(Phase next) {
        long now = clock.monotonicNanos();
        Phase before = running;
        nanos[before.ordinal()] += now - sinceNanos;
        sinceNanos = now;
        running = next;
        return before;
    }

    /** Records a commit that has succeeded. */
    void finish() {
        enter(Phase.SPILL);
        totalSeconds.observe(Arrays.stream(nanos).sum() / NANOS_PER_SECOND);
        for (int phase = 0; phase < nanos.length; phase++) {
            seconds[phase].observe(nanos[phase] / NANOS_PER_SECOND);
        }
    }
}
