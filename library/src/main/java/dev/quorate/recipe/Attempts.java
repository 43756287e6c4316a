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
    private static final long FIRST_PAUSE_NANOS = 50_000_000;
    private static final int MAX_DOUBLINGS = 5;

    private final Scheduler scheduler;
    private final boolean embedded;
    private final List<Future<?>> pending = new ArrayList<>(); // guarded by this, like the next field
    private boolean canceled;

    Attempts(Scheduler scheduler, boolean embedded) {
        this.embedded = embedded;
        this.scheduler = scheduler;
    }

    /** Returns whether a failure says that the only member which can be asked has stopped. */
    boolean isFinalStop(Throwable failure) {
        return embedded && EtcdException.causeOf(failure) instanceof EtcdException known && known.is(EtcdError.STOPPED);
    }

    /** Returns whether a call that has failed in this way may succeed later, without the help of an operator. */
    private boolean mayPass(Throwable failure) {
        if (!(EtcdException.causeOf(failure) instanceof EtcdException known) || isFinalStop(known)) {
            return false;
        }
        return switch (known.code()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELED, ABORTED, INTERNAL, UNKNOWN -> true;
            // also the code of a full store and of a message that is too large
            case RESOURCE_EXHAUSTED ->
                EtcdError.REQUEST_TOO_MANY_REQUESTS.text().equals(known.getMessage());
            default ->
                known.is(EtcdError.COMPACTED) // each attempt reads the current revision
                        || known.is(EtcdError.NOT_LEADER)
                        || known.is(EtcdError.AUTH_OLD_REVISION);
        };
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
                    } else if (mayPass(failure)) {
                        var unusedToo = pause(failures).thenRun(() -> attempt(call, result, failures + 1));
                    } else {
                        result.completeExceptionally(EtcdException.causeOf(failure));
                    }
                });
    }

    /** Completes after 50 ms, doubled for each earlier failure, up to 1.6 s. */
    CompletableFuture<Void> pause(int failures) {
        CompletableFuture<Void> over = track(new CompletableFuture<>());
        Future<?> timer =
                scheduler.schedule(() -> over.complete(null), FIRST_PAUSE_NANOS << Math.min(failures, MAX_DOUBLINGS));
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
