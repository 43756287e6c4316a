/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.platform.Clock;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Predicts from the times of recent short reads whether the next one waits for the disk; an engine cannot tell that
 * beforehand. Slow reads add their time to a balance, and each fast read subtracts what a change of thread would have
 * cost it. So reads leave their event loop while waiting costs more than leaving. Thread-safe.
 */
final class DiskWaits {
    /** A read from memory takes less. */
    private static final long SLOW_NANOS = 200_000;

    private static final long THREAD_CHANGE_NANOS = 20_000;

    /** Waits are likely above this balance. It exceeds the usual time for which a busy machine suspends a thread. */
    private static final long LIKELY_NANOS = 10_000_000;

    /** After any wait, a hundred fast reads bring the reads back to their event loops. */
    private static final long BALANCE_NANOS_MAX = LIKELY_NANOS + 100 * THREAD_CHANGE_NANOS;

    private final Clock clock;
    private final AtomicLong balanceNanos = new AtomicLong();

    DiskWaits(Clock clock) {
        this.clock = clock;
    }

    boolean areLikely() {
        return balanceNanos.get() > LIKELY_NANOS;
    }

    /** Executes a short read and records its time. */
    <T> T measure(Supplier<T> read) {
        long startNanos = clock.monotonicNanos();
        T result = read.get();
        long nanos = clock.monotonicNanos() - startNanos;
        if (nanos > SLOW_NANOS) {
            balanceNanos.accumulateAndGet(nanos, (balance, more) -> Math.min(BALANCE_NANOS_MAX, balance + more));
        } else if (balanceNanos.get() > 0) {
            balanceNanos.addAndGet(-THREAD_CHANGE_NANOS);
        }
        return result;
    }
}
