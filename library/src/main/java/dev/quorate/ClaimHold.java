/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.PutRequest;
import dev.quorate.recipe.HeldKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** An acquired claim, as the user sees it. */
final class ClaimHold implements Hold, OwnKeys.Owner {
    private final HeldKey claim;
    private final Context context;
    private final Client client;
    private final CompletionStage<Void> lost;
    private final CompletableFuture<Void> over;
    private final CompletableFuture<Void> disowned = new CompletableFuture<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Creates the hold of a key in a queue, which the client owns no longer than its lease. */
    ClaimHold(HeldKey claim, ClaimScope scope) {
        this(claim, scope, claim.revoked());
    }

    /** Creates a hold whose key the client owns until the hold is closed, or until a stage completes. */
    ClaimHold(HeldKey claim, ClaimScope scope, CompletionStage<Void> ownedUntil) {
        this.claim = claim;
        context = scope.context;
        client = context.client();
        over = claim.lost();
        lost = scope.forUser(over);
        client.ownKeys.add(context.storedKey(claim.key().key()), this, disowned);
        var _ = ownedUntil.whenComplete((_, _) -> disowned.complete(null));
    }

    /** Tells the holder to stop, as a loss does, unless it has closed this hold. Keeps the key. */
    void dismiss() {
        if (!closed.get()) {
            over.complete(null);
        }
    }

    @Override
    public long token() {
        return claim.key().createRevision();
    }

    @Override
    public Compare guard() {
        return context.absolute(claim.guard());
    }

    /** Called when the store has found the guard false. */
    void guardFailed() {
        if (isHeld()) {
            claim.deleted();
        }
    }

    @Override
    public long lease() {
        return claim.key().lease();
    }

    @Override
    public void awaitLeaseAfter(long ended, long deadlineNanos) {
        throw new Fence(List.of(this)).loss(); // an overwritten key outlasts its lease
    }

    @Override
    public boolean isHeld() {
        return claim.isHeld() && !over.isDone();
    }

    @Override
    public CompletionStage<Void> lost() {
        return lost;
    }

    @Override
    public void publish(Bytes value) {
        PutRequest put = claim.put(Arguments.present(value, "value"));
        if (closed.get()) {
            throw new IllegalStateException(this + " is closed");
        } else if (!isHeld()
                || !new Txn(context).when(guard()).then(put).commit().succeeded()) {
            throw new Fence(List.of(this)).loss();
        }
    }

    @Override
    public Hold expireAfter(Duration time) {
        try {
            claim.expireAfter(TimeUnit.NANOSECONDS.convert(Arguments.positive(time, "maximum hold time")));
        } catch (IllegalArgumentException | NullPointerException e) {
            disowned.complete(null);
            claim.release(); // a caller that has chained this call to its lock call has no hold to close
            throw e;
        }
        return this;
    }

    @Override
    public void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        disowned.complete(null);
        if (claim.release()) {
            client.cleanup.await(claim.revoked(), client.limitNanos);
        }
        if (claim.wasLost()) {
            throw new HoldLostException(this + " was lost before it was closed");
        }
    }

    @Override
    public String toString() {
        return "the hold " + claim.key().key().toUtf8() + " with the token " + token();
    }
}
