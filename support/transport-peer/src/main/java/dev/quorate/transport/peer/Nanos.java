/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import org.apiguardian.api.API;

/** Clocks of the process: a monotonic one for timeouts, and the wall clock to compare with other members. */
@API(status = API.Status.INTERNAL)
public final class Nanos {
    private Nanos() {}

    /**
     * Returns the time of the monotonic clock.
     *
     * @return nanoseconds since an arbitrary origin
     */
    public static long now() {
        return System.nanoTime();
    }

    /**
     * Returns the time that has elapsed.
     *
     * @param startNanos an earlier result of {@link #now}
     * @return nanoseconds
     */
    public static long since(long startNanos) {
        return System.nanoTime() - startNanos;
    }

    /**
     * Returns the time of the wall clock.
     *
     * @return milliseconds since 1970
     */
    public static long wallMillis() {
        return System.currentTimeMillis();
    }
}
