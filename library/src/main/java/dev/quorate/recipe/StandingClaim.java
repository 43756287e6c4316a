/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Replaces each claim that ends, until it is closed: a candidate of an election, or a registration. Thread-safe.
 * Callbacks of its futures must not block.
 *
 * <p>The pause between two claims grows while they are short-lived. If the server refuses the first key, this ends.
 * Once a key has been written, only the stop of an embedded member does.
 */
@API(status = API.Status.INTERNAL)
public final class StandingClaim {
    /** Age of a claim after which the pauses start again with the shortest. */
    private static final long STABLE_NANOS = 5_000_000_000L;

    private final Scheduler scheduler;
    private final Function<Boolean, Claim> claims;
    private final Function<Claim, CompletionStage<?>> task;
    private final Attempts pauses;
    private final WorkLog log;
    private final Steps steps = new Steps(this::crash);
    private final CompletableFuture<Void> entered = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final List<Claim> unrevoked = new ArrayList<>(); // guarded by this, like the next field
    private boolean closed;
    private volatile @Nullable Claim current;
    private @Nullable CompletableFuture<?> term; // the task of the current claim; confined to the steps

    /**
     * Creates it.
     *
     * @param claims starts a claim; the argument is true until a key has been written
     * @param task runs while a claim holds. The claim is released when its result completes, and not replaced before
     */
    StandingClaim(
            Scheduler scheduler,
            boolean embedded,
            WorkLog log,
            Function<Boolean, Claim> claims,
            Function<Claim, CompletionStage<?>> task) {
        this.scheduler = scheduler;
        this.claims = claims;
        this.task = task;
        this.pauses = new Attempts(scheduler, embedded, log);
        this.log = log;
        scheduler.afterFullHeap(this::recover, ended);
    }

    void claim(int failures) {
        long startNanos = scheduler.nanos();
        Claim claim = claims.apply(!entered.isDone());
        current = claim;
        boolean late;
        synchronized (this) {
            unrevoked.removeIf(earlier -> earlier.revoked().isDone());
            unrevoked.add(claim);
            late = closed;
        }
        if (late) {
            claim.release();
            return;
        }
        CompletableFuture<?> over = claim.entered()
                .thenRun(() -> entered.complete(null))
                .thenCompose(written -> claim.acquired())
                .thenComposeAsync(key -> begin(claim), steps);
        steps.when(over, (done, failure) -> {
            claim.release();
            if (failure != null && (entered.isDone() ? pauses.isFinalStop(failure) : isRefusal(failure))) {
                end(EtcdException.causeOf(failure));
            } else {
                if (failure != null && !ended.isDone()) {
                    log.failed(failure);
                    WorkLog.logIfError(failure);
                }
                replace(claim, scheduler.nanos() - startNanos < STABLE_NANOS ? failures : 0);
            }
        });
    }

    /** After a full heap, this class releases its claim itself. */
    private static boolean isRefusal(Throwable failure) {
        return !Claim.isExpiry(failure)
                && !FullHeap.note(failure)
                && !(EtcdException.causeOf(failure) instanceof CancellationException);
    }

    private CompletableFuture<?> begin(Claim claim) {
        if (claim != current) {
            return CompletableFuture.completedFuture(null);
        }
        term = task.apply(claim).toCompletableFuture();
        return term;
    }

    /** Makes the next claim after a pause, and only one, however often this is called. */
    private void replace(Claim claim, int failures) {
        var _ = pauses.pause(failures)
                .thenRun(() -> steps.execute(() -> {
                    if (claim == current && (term == null || term.isDone())) {
                        term = null;
                        claim(failures + 1);
                    }
                }));
    }

    /** Replaces the claim unless its task runs; see {@link FullHeap}. */
    private void recover() {
        steps.execute(() -> {
            Claim claim = current;
            if (claim != null && (term == null || term.isDone())) {
                claim.release();
                replace(claim, 0);
            }
        });
    }

    private void crash(Throwable cause) {
        if (FullHeap.note(cause)) {
            var _ = pauses.pause(0).thenRun(this::recover);
        } else {
            end(cause);
        }
    }

    void end(Throwable cause) {
        pauses.cancel();
        entered.completeExceptionally(cause);
        if (cause instanceof CancellationException) {
            ended.complete(null);
        } else {
            ended.completeExceptionally(cause);
        }
    }

    /** Completes when the first key is written. Fails if the server refuses it, or as canceled after {@link #close}. */
    public CompletableFuture<Void> entered() {
        return entered.copy();
    }

    /** Completes when no further claim will be made. Fails with the cause, unless that is {@link #close}. */
    public CompletableFuture<Void> ended() {
        return ended.copy();
    }

    /**
     * Releases the current claim, and makes no further one.
     *
     * @return as {@link Claim#revoked}, for all claims: the key of a lost one may still exist
     */
    public CompletableFuture<Void> close() {
        List<Claim> all;
        synchronized (this) {
            closed = true;
            all = List.copyOf(unrevoked);
        }
        end(new CancellationException());
        all.forEach(Claim::release);
        return CompletableFuture.allOf(all.stream().map(Claim::revoked).toArray(CompletableFuture<?>[]::new));
    }
}
