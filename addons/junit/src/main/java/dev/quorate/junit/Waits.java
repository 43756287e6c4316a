/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Waits with a limit that only a defect exceeds, even on a busy machine. The only class that reads a clock. */
final class Waits {
    static final Duration LIMIT = Duration.ofMinutes(2);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private Waits() {}

    static long wallMillis() {
        return System.currentTimeMillis();
    }

    static long nanos() {
        return System.nanoTime();
    }

    /** Repeats an attempt until it has a result. A passing failure of the cluster counts as none. */
    static <T> T until(String what, Supplier<Optional<T>> attempt) {
        long start = nanos();
        EtcdException last = null;
        while (nanos() - start < LIMIT.toNanos()) {
            try {
                Optional<T> result = attempt.get();
                if (result.isPresent()) {
                    return result.get();
                }
            } catch (EtcdException e) {
                if (e.code() != StatusCode.UNAVAILABLE && !e.is(EtcdError.PROPOSAL_DROPPED)) {
                    throw e;
                }
                last = e;
            }
            LockSupport.parkNanos(PAUSE_NANOS);
            if (Thread.currentThread().isInterrupted()) {
                throw new IllegalStateException("interrupted while waiting for " + what);
            }
        }
        throw new IllegalStateException("waited " + LIMIT.toSeconds() + " s in vain for " + what, last);
    }

    /** Returns the result of a call, or throws its failure. */
    static <T> T result(CompletableFuture<T> call) {
        try {
            return call.get(LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for a member", e);
        } catch (TimeoutException e) {
            throw new IllegalStateException("a member has not answered in " + LIMIT.toSeconds() + " s", e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e.getCause());
        }
    }
}
