/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/** Calls and pauses that are canceled together. Repeats calls whose failure may pass. Thread-safe. */
final class Attempts {
    private final Scheduler scheduler;
    private final boolean embedded;
    private final WorkLog log;
    private final List<Future<?>> pending = new ArrayList<>(); // guarded by this, like the next field
    private boolean canceled;

    Attempts(Scheduler scheduler, boolean embedded, WorkLog log) {
        this.log = log;
        this.embedded = embedded;
        this.scheduler = scheduler;
    }

    /** Returns whether a failure says that the only member which can be asked has stopped. */
    boolean isFinalStop(Throwable failure) {
        return embedded && EtcdException.causeOf(failure) instanceof EtcdException known && known.is(EtcdError.STOPPED);
    }

    /** Makes a call until it succeeds or fails permanently. It must be safe to apply the call twice. */
    <T> CompletableFuture<T> repeat(Supplier<CompletableFuture<T>> call) {
        CompletableFuture<T> result = track(new CompletableFuture<>());
        attempt(call, result, 0);
        return result;
    }

    private <T> void attempt(Supplier<CompletableFuture<T>> call, CompletableFuture<T> result, int failures) {
        if (result.isDone()) {
            return;
        }
        var unused = CompletableFuture.completedFuture(call)
                .thenCompose(start -> track(start.get()))
                .whenComplete((answer, failure) -> {
                    if (failure == null) {
                        result.complete(answer);
                    } else if (!isFinalStop(failure) && Transients.ofRecipe(failure)) {
                        log.failed(failure);
                        var unusedToo = pause(failures).thenRun(() -> attempt(call, result, failures + 1));
                    } else {
                        result.completeExceptionally(EtcdException.causeOf(failure));
                    }
                });
    }

    /** Completes after a pause that grows with the number of earlier failures. */
    CompletableFuture<Void> pause(int failures) {
        CompletableFuture<Void> over = track(new CompletableFuture<>());
        Future<?> timer = scheduler.schedule(() -> over.complete(null), Transients.recipePauseNanos(failures));
        var unused = over.whenComplete((done, failure) -> timer.cancel(false));
        return over;
    }

    /** Returns the given future, which {@link #cancel} now cancels. */
    <T> CompletableFuture<T> track(CompletableFuture<T> future) {
        boolean wanted;
        synchronized (this) {
            wanted = !canceled;
            if (wanted) {
                pending.add(future);
            }
        }
        if (wanted) {
            var unused = future.whenComplete((answer, failure) -> forgetDone());
        } else {
            future.cancel(false);
        }
        return future;
    }

    private synchronized void forgetDone() {
        pending.removeIf(Future::isDone);
    }

    /** Cancels all that is pending, and all that is started later. */
    void cancel() {
        List<Future<?>> all;
        synchronized (this) {
            canceled = true;
            all = List.copyOf(pending);
        }
        all.forEach(future -> future.cancel(false));
    }
}
