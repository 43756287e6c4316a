/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import org.apiguardian.api.API;

/**
 * Source of time. The server core does not read the system clock itself, so that tests can control the time.
 * Thread-safe.
 */
@API(status = API.Status.STABLE)
public interface Clock {
    /**
     * Returns a time that never goes back.
     *
     * @return nanoseconds since an arbitrary origin
     */
    long monotonicNanos();

    /**
     * Returns the wall-clock time.
     *
     * @return milliseconds since 1970-01-01 UTC
     */
    long wallMillis();
}
