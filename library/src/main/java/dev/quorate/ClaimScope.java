/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Claims;
import dev.quorate.recipe.Retry;
import dev.quorate.recipe.StandingClaim;
import dev.quorate.recipe.Turns;
import dev.quorate.recipe.WorkLog;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Owns the claims of one call of lock, lead or register, and revokes their leases when it is closed. Thread-safe.
 *
 * <p>That call closes it, or else the closing {@link Context} does, with {@link #release} and {@link #awaitRelease}.
 */
final class ClaimScope implements Tracked {
    final Context context;
    final Turns.Place place;
    final Claims claims;
    final WorkLog log;
    /** The thread that works under the hold, if any. A close by another thread must not hand the hold over. */
    volatile @Nullable Thread user;

    /** Completes when the close of the context gives the keys up, as closing their holds would. */
    final CompletableFuture<Void> givenUp = new CompletableFuture<>();

    private final Retry closing = new Retry(() -> close(0));

    /** Creates it; {@link #begin} must follow. The kind and the name are the subject in the log. */
    ClaimScope(Context context, String kind, Bytes name) {
        this.context = context;
        log = context.log(kind, name).onSuccess(context.client().cleanup::answered);
        place = context.client().turns.place(); // a waiting claim may serve the callers of other namespaces too
        claims = new Claims(
                context.scheduler(),
                context.ttl().toSeconds(),
                !context.client().store.remote(),
                log,
                context.client().claimPool.in(context.storedKey(Bytes.EMPTY)),
                place);
    }

    void begin() {
        context.track(this);
    }

    @Override
    public void release() {
        Thread working = user;
        if (working != null && !working.equals(Thread.currentThread())) {
            claims.keepKeys();
        } else {
            givenUp.complete(null);
        }
        close(0);
    }

    @Override
    public void awaitRelease() {
        close(context.closingNanosLeft());
        claims.abandon();
    }

    /** Ends the claims, and waits some time for their revocations. Those go on until the context is closed. */
    void close(long waitNanos) {
        try {
            CompletableFuture<Void> revoked = claims.close().whenComplete((done, failure) -> context.untrack(this));
            context.client().cleanup.await(revoked, waitNanos);
        } catch (OutOfMemoryError e) {
            closing.postpone();
            throw e;
        }
    }

    /** Ends the claims, and waits for the time limit at most. */
    void closeAndWait() {
        close(context.client().limitNanos);
    }

    /**
     * Waits for any outcome. An earlier interrupt does not end the wait, because it is often the reason to clean up.
     *
     * @return false if a new interrupt has ended the wait
     */
    static boolean await(CompletableFuture<?> future, long nanos) {
        boolean interrupted = Thread.interrupted();
        try {
            Turns.await(future.handle((_, _) -> true), nanos);
        } catch (InterruptedException e) {
            interrupted = true;
            return false;
        } catch (ExecutionException | TimeoutException e) {
            // the work goes on in the background
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        return true;
    }

    /** Closes this once a standing claim has ended, and passes its outcome on. */
    void closeAfter(StandingClaim claim, CompletableFuture<Void> outcome) {
        var _ = claim.ended().whenComplete((done, failure) -> {
            close(0);
            if (failure == null) {
                outcome.complete(null);
            } else {
                log.ended(failure, "start it again when the cause is removed");
                outcome.completeExceptionally(failure);
            }
        });
    }

    /** Returns a stage for the user, which follows a future of a recipe on the executor. */
    CompletionStage<Void> forUser(CompletableFuture<Void> future) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        Retry announcement = new Retry(() -> {
            Throwable failure = future.handle((_, thrown) -> thrown).join();
            Throwable known = failure == null ? null : Context.failure(failure, false);
            context.executor().execute(() -> {
                var _ = known == null ? result.complete(null) : result.completeExceptionally(known);
            });
        });
        var _ = future.whenComplete((_, _) -> announcement.run());
        return result.minimalCompletionStage();
    }
}
