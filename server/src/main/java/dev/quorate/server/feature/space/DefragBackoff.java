/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The delay after a defragmentation. It doubles from a second to an hour, because an engine may free less than its
 * sizes promise, and steady writes may take the space again. Not thread-safe.
 */
final class DefragBackoff {
    private static final long NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
    private static final long NANOS_MAX = TimeUnit.HOURS.toNanos(1);

    private @Nullable SpaceUsage after;
    private long startNanos;
    private long nanos;

    void start(SpaceUsage result, long now) {
        boolean repeated = after != null && now - startNanos < nanos + NANOS_MAX;
        nanos = repeated ? Math.min(2 * nanos, NANOS_MAX) : NANOS_MIN;
        startNanos = now;
        after = result;
    }

    /** Called when an alarm begins, which must not wait for the backoff. */
    void reset() {
        after = null;
    }

    boolean lasts(SpaceUsage usage, boolean alarm, long now) {
        return after != null && now - startNanos < nanos && !(alarm && usage.hasMoreUnusedThan(after));
    }
}
