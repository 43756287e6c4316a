/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.PutRequest;
import dev.quorate.recipe.Claim;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** An acquired claim, as the user sees it. */
final class ClaimHold implements Hold {
    private final Claim claim;
    private final Context context;
    private final Client client;
    private final CompletionStage<Void> lost;
    private final CompletableFuture<Void> over;
    private final AtomicBoolean closed = new AtomicBoolean();

    ClaimHold(Claim claim, ClaimScope scope) {
        this.claim = claim;
        context = scope.context;
        client = context.client();
        over = claim.lost();
        lost = scope.forUser(over);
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
        } else if (isHeld()) {
            try {
                if (new Txn(context).when(guard()).then(put).commit().succeeded()) {
                    return;
                }
            } catch (QuorateException e) {
                if (!e.is(EtcdError.LEASE_NOT_FOUND)) { // an overwritten key outlasts its lease
                    throw e;
                }
            }
            claim.deleted();
        }
        throw new HoldLostException(this + " is lost, so its value is unchanged");
    }

    @Override
    public Hold expireAfter(Duration time) {
        try {
            claim.expireAfter(TimeUnit.NANOSECONDS.convert(Arguments.positive(time, "maximum hold time")));
        } catch (IllegalArgumentException | NullPointerException e) {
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
