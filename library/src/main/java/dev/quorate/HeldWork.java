/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.text.FailureText;
import dev.quorate.recipe.WorkLog;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link Hold#whileHeld}. A single virtual thread acquires the hold, waits for the work, and releases it,
 * so no cancellation can separate the hold from the code that closes it.
 */
final class HeldWork<T extends @Nullable Object> {
    private final Callable<Hold> acquire;
    private final Function<Hold, ? extends CompletionStage<T>> work;
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private final Thread thread = Thread.ofVirtual().name("quorate-while-held").unstarted(this::run);
    private boolean acquiring = true; // guarded by this, so that no interrupt reaches the work or the release

    HeldWork(Callable<Hold> acquire, Function<Hold, ? extends CompletionStage<T>> work) {
        this.acquire = Arguments.present(acquire, "acquisition");
        this.work = Arguments.present(work, "work");
    }

    CompletableFuture<T> start() {
        var _ = result.whenComplete((_, _) -> interruptAcquisition());
        thread.start();
        return result;
    }

    private synchronized void interruptAcquisition() {
        if (acquiring) {
            thread.interrupt();
        }
    }

    private synchronized void endAcquisition() {
        acquiring = false;
        Thread.interrupted();
    }

    private void run() {
        Hold used = null;
        try {
            T value;
            try (Hold hold = acquire()) {
                if (result.isDone()) {
                    return;
                }
                used = hold;
                value = await(Arguments.present(work.apply(hold), "stage of the work"));
            }
            result.complete(value);
        } catch (Throwable failure) { // passed on, as by any stage
            if (!result.completeExceptionally(failure) && used != null) {
                logUnseen(used, failure);
            }
        }
    }

    private Hold acquire() throws Exception {
        try {
            return Arguments.present(acquire.call(), "acquired hold");
        } finally {
            endAcquisition();
        }
    }

    /** Ignores interrupts. A stage need not support {@code toCompletableFuture}. */
    private T await(CompletionStage<T> stage) throws Throwable {
        CompletableFuture<T> value = new CompletableFuture<>();
        CompletableFuture<@Nullable Throwable> end = new CompletableFuture<>();
        var _ = stage.whenComplete((done, failure) -> {
            value.complete(done);
            end.complete(failure);
        });
        Throwable failure = end.join();
        if (failure != null) {
            throw failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        }
        return value.join();
    }

    /** A caller that cancels its work together with the call needs no report of that. */
    private static void logUnseen(Hold hold, Throwable failure) {
        if (!(failure instanceof CancellationException) || failure.getSuppressed().length > 0) {
            String text = "the work under " + hold + " has failed after its caller stopped waiting: ";
            WorkLog.print(
                    Quorate.class.getName(), System.Logger.Level.WARNING, text + FailureText.of(failure), failure);
        }
    }
}
