/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.io;

import org.apiguardian.api.API;

/** Point in time at which an operation is abandoned. Immutable. */
@API(status = API.Status.INTERNAL)
public final class Deadline {

    private final Timer timer;
    private final long endNanos;
    private final boolean limited;

    private Deadline(Timer timer, long endNanos, boolean limited) {
        this.timer = timer;
        this.endNanos = endNanos;
        this.limited = limited;
    }

    /**
     * Returns the deadline that never passes.
     *
     * @param timer the clock
     */
    public static Deadline none(Timer timer) {
        return new Deadline(timer, 0, false);
    }

    /**
     * Returns a deadline.
     *
     * @param timer the clock
     * @param nanos time from now, in nanoseconds
     */
    public static Deadline after(Timer timer, long nanos) {
        return new Deadline(timer, timer.monotonicNanos() + nanos, true);
    }

    /**
     * Returns the time until the deadline.
     *
     * @return nanoseconds; 0 if the deadline has passed, {@link Long#MAX_VALUE} if there is none
     */
    public long remainingNanos() {
        return limited ? Math.max(0, endNanos - timer.monotonicNanos()) : Long.MAX_VALUE;
    }

    /**
     * Returns whether the deadline has passed.
     *
     * @return true if no time is left
     */
    public boolean hasPassed() {
        return remainingNanos() == 0;
    }
}
