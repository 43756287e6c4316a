/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.time.Duration;
import org.apiguardian.api.API;

/**
 * Automatic compaction, and the pace of every compaction. Immutable.
 *
 * @param autoMode unit of the retention
 * @param autoRetention nanoseconds or revisions to retain; 0 disables automatic compaction
 * @param batchLimit maximum number of rows to delete in one batch
 * @param batchPause pause between two batches
 * @param keepsAll whether the retention was set to 0, so that the autopilot does not limit the history either
 */
@API(status = API.Status.STABLE)
public record CompactionConfig(
        Mode autoMode, long autoRetention, int batchLimit, Duration batchPause, boolean keepsAll) {
    /** Defaults of etcd, but without its pause of 10 ms. */
    public static final CompactionConfig DEFAULTS = new CompactionConfig(Mode.PERIODIC, 0, 1000, Duration.ZERO);

    /** Creates a configuration in which a retention of 0 counts as not set. */
    public CompactionConfig(Mode autoMode, long autoRetention, int batchLimit, Duration batchPause) {
        this(autoMode, autoRetention, batchLimit, batchPause, false);
    }

    /** Unit of the retention. */
    public enum Mode {
        /** The retention is a time. */
        PERIODIC,
        /** The retention is a number of revisions. */
        REVISION
    }

    /**
     * Returns a copy with another value of {@link #autoMode}.
     *
     * @param value unit of the retention
     */
    public CompactionConfig withAutoMode(Mode value) {
        return new CompactionConfig(value, autoRetention, batchLimit, batchPause, keepsAll);
    }

    /**
     * Returns a copy with another value of {@link #autoRetention}.
     *
     * @param value nanoseconds or revisions to retain; 0 disables automatic compaction
     */
    public CompactionConfig withAutoRetention(long value) {
        return new CompactionConfig(autoMode, value, batchLimit, batchPause, value == 0);
    }

    /**
     * Returns a copy with another value of {@link #batchLimit}.
     *
     * @param value maximum number of rows to delete in one batch
     */
    public CompactionConfig withBatchLimit(int value) {
        return new CompactionConfig(autoMode, autoRetention, value, batchPause, keepsAll);
    }

    /**
     * Returns a copy with another value of {@link #batchPause}.
     *
     * @param value pause between two batches
     */
    public CompactionConfig withBatchPause(Duration value) {
        return new CompactionConfig(autoMode, autoRetention, batchLimit, value, keepsAll);
    }
}
