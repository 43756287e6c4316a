/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.RequestOp;
import dev.quorate.recipe.Transients;
import dev.quorate.recipe.Turns;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * One blocking call, whose requests share a place among the {@link Turns} of its client. Not thread-safe.
 *
 * <p>Each request has the timeout for its waits and attempts. It waits for half of that at most, because a write that
 * is sent at the last moment would end with an unknown outcome.
 */
final class Call {
    private final Context context;
    private final Turns.Place place;
    private boolean begun;

    // Of the current request. One that is answered at once never reads the clock.
    private boolean timed;
    private long deadlineNanos;
    private boolean waited;
    private long patienceNanos;

    Call(Context context) {
        this.context = context;
        place = context.place();
    }

    /** Makes a request that changes no key, and retries it until the timeout while the store is unavailable. */
    <T> T read(Supplier<CompletableFuture<T>> request) {
        return send(1, false, _ -> request.get());
    }

    /**
     * Makes a request that takes effect at most once.
     *
     * @param operation what the request sends to the service that it is given
     * @throws UnknownOutcomeException if it has failed but may take effect
     */
    <T> T write(RequestOp operation, Function<Kv, CompletableFuture<? extends T>> request) {
        T response = send(Turns.countOf(operation), true, request);
        context.client().cleanup.answered();
        return response;
    }

    private <T> T send(int turns, boolean write, Function<Kv, CompletableFuture<? extends T>> request) {
        Context.requireNoInterrupt(begun);
        begun = true;
        boolean remote = context.client().store.remote();
        timed = false;
        waited = false;
        patienceNanos = context.client().limitNanos / 2;
        while (true) {
            Throwable cause;
            if (!place.tryTake(turns)) {
                awaitTurn(turns);
            }
            try {
                return attempt(remote, write, request);
            } catch (ExecutionException e) {
                cause = Context.causeOf(e);
            } finally {
                place.release(turns);
            }
            if (remote
                    || nanosLeft() <= Transients.CALL_PAUSE_NANOS
                    || context.isClosed()
                    || !Transients.ofBlockingCall(cause, write)) {
                throw context.failureInOutage(cause, write);
            }
            pause();
        }
    }

    private void awaitTurn(int turns) {
        long before = nanosLeft();
        try {
            place.take(turns, Math.min(patienceNanos, before));
        } catch (InterruptedException e) {
            throw Context.interrupted(e, false);
        } catch (EtcdException e) {
            throw context.failureInOutage(e, false);
        }
        waited = true;
        patienceNanos -= before - nanosLeft();
    }

    private <T> T attempt(boolean remote, boolean write, Function<Kv, CompletableFuture<? extends T>> request)
            throws ExecutionException {
        // A remote request ends by itself, and only then is it known whether a write was sent.
        boolean endsByItself = remote && (write || !waited);
        CompletableFuture<? extends T> attempt =
                request.apply(endsByItself && waited ? context.kvWithin(nanosLeft()) : context.kv());
        try {
            return endsByItself || attempt.isDone() ? Turns.await(attempt) : Turns.await(attempt, nanosLeft());
        } catch (InterruptedException e) {
            attempt.cancel(false);
            throw Context.interrupted(e, write);
        } catch (TimeoutException _) {
            attempt.cancel(false);
            throw context.timeout(write);
        } catch (CancellationException e) {
            throw new ExecutionException(e);
        }
    }

    private long nanosLeft() {
        long now = context.scheduler().nanos();
        if (!timed) {
            timed = true;
            deadlineNanos = now + context.client().limitNanos;
        }
        return deadlineNanos - now;
    }

    private void pause() {
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        var _ = context.scheduler().schedule(() -> over.complete(true), Transients.CALL_PAUSE_NANOS);
        try {
            context.await(over);
        } catch (InterruptedException e) {
            throw Context.interrupted(e, false);
        }
    }
}
