/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.harness;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for conditions with a time limit, so that a failing test ends with a message instead of hanging. */
public final class Conditions {
    private static final long TIMEOUT_SECONDS = 120;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private Conditions() {}

    /**
     * Polls a condition on the calling thread until it holds.
     *
     * @param description noun phrase that names the awaited event in the failure message
     * @param condition the condition; it may have side effects
     * @throws AssertionError if the condition does not hold within two minutes
     */
    public static void await(String description, BooleanSupplier condition) {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - start > TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS)) {
                throw new AssertionError("timed out after " + TIMEOUT_SECONDS + " s waiting for " + description);
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
