/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Predicate;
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

    long nanos() {
        return scheduler.nanos();
    }

    /** Returns whether a failure says that the only member which can be asked has stopped. */
    boolean isFinalStop(Throwable failure) {
        return embedded && EtcdException.causeOf(failure) instanceof EtcdException known && known.is(EtcdError.STOPPED);
    }

    /** Makes a call until it succeeds or fails permanently. It must be safe to apply the call twice. */
    <T> CompletableFuture<T> repeat(Supplier<CompletableFuture<T>> call) {
        return repeat(call, failure -> !isFinalStop(failure) && Transients.ofRecipe(failure));
    }

    /** Like {@link #repeat(Supplier)}, with the caller's choice of failures to retry. */
    <T> CompletableFuture<T> repeat(Supplier<CompletableFuture<T>> call, Predicate<Throwable> retried) {
        CompletableFuture<T> result = track(new CompletableFuture<>());
        attempt(call, retried, result, 0);
        return result;
    }

    private <T> void attempt(
            Supplier<CompletableFuture<T>> call,
            Predicate<Throwable> retried,
            CompletableFuture<T> result,
            int failures) {
        if (result.isDone()) {
            return;
        }
        var _ = CompletableFuture.completedFuture(call)
                .thenCompose(start -> track(start.get()))
                .handle((answer, failure) -> {
                    if (failure == null) {
                        result.complete(answer);
                    } else if (!Turns.isOverdue(failure) && retried.test(failure)) {
                        log.failed(failure);
                        var _ = pause(failures).thenRun(() -> attempt(call, retried, result, failures + 1));
                    } else {
                        result.completeExceptionally(EtcdException.causeOf(failure));
                    }
                    return true;
                })
                .exceptionally(thrown -> result.completeExceptionally(EtcdException.causeOf(thrown)));
    }

    /** Completes after a pause that grows with the number of earlier failures. */
    CompletableFuture<Void> pause(int failures) {
        return after(Transients.recipePauseNanos(failures));
    }

    /** Makes a call, and turns what it throws into a failure of its result. */
    static <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> call) {
        try {
            return call.get();
        } catch (RuntimeException | Error e) {
            WorkLog.logIfError(e);
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Makes one attempt of a call, and cancels it after some time. */
    <T> CompletableFuture<T> once(Supplier<CompletableFuture<T>> call, long nanos) {
        CompletableFuture<T> attempt = track(start(call));
        Future<?> timer = scheduler.schedule(() -> attempt.cancel(false), nanos);
        return attempt.whenComplete((answer, failure) -> timer.cancel(false));
    }

    /** Completes after some time, or never: {@link #cancel} only stops its timer, which is cheaper than a failure. */
    CompletableFuture<Void> after(long nanos) {
        CompletableFuture<Void> over = new CompletableFuture<>();
        add(scheduler.schedule(() -> over.complete(null), nanos));
        return over;
    }

    /** Returns the given future, which {@link #cancel} now cancels. */
    <T> CompletableFuture<T> track(CompletableFuture<T> future) {
        add(future);
        return future;
    }

    private void add(Future<?> future) {
        synchronized (this) {
            if (!canceled) {
                pending.removeIf(Future::isDone);
                pending.add(future);
                return;
            }
        }
        future.cancel(false);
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
