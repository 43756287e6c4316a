/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.api.error.EtcdError;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apiguardian.api.API;

/** Delays that do not block a thread. Meant for rare operations, since each one uses the shared timer. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class AsyncDelays {
    private static final long POLL_MILLIS = 1;

    private final ScheduledExecutorService timer;

    public AsyncDelays(ScheduledExecutorService timer) {
        this.timer = timer;
    }

    /** Completes after the delay, on the timer thread. Fails with {@code STOPPED} if the timer was shut down. */
    public CompletableFuture<Void> afterMillis(long millis) {
        CompletableFuture<Void> elapsed = new CompletableFuture<>();
        try {
            timer.schedule(() -> elapsed.complete(null), millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            elapsed.completeExceptionally(EtcdError.STOPPED.exception());
        }
        return elapsed;
    }

    /** Completes when the condition holds. Checks it once per millisecond. */
    public CompletableFuture<Void> until(BooleanSupplier condition) {
        if (condition.getAsBoolean()) {
            return CompletableFuture.completedFuture(null);
        }
        return afterMillis(POLL_MILLIS).thenCompose(later -> until(condition));
    }
}
