/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.model.Compare;
import dev.quorate.recipe.Claim;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/** An acquired claim, as the user sees it. */
final class ClaimHold implements Hold {
    private final Claim claim;
    private final long limitNanos;
    private final CompletionStage<Void> lost;
    private final AtomicBoolean closed = new AtomicBoolean();

    ClaimHold(Claim claim, Tenure tenure) {
        this.claim = claim;
        limitNanos = tenure.context.client().limitNanos;
        lost = tenure.forUser(claim.lost());
    }

    @Override
    public long token() {
        return claim.key().createRevision();
    }

    @Override
    public Compare guard() {
        return claim.guard();
    }

    @Override
    public boolean isHeld() {
        return claim.isHeld();
    }

    @Override
    public CompletionStage<Void> lost() {
        return lost;
    }

    @Override
    public void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        if (!claim.release()) {
            throw new HoldLostException(this + " was lost before it was closed");
        }
        Tenure.await(claim.revoked(), limitNanos);
    }

    @Override
    public String toString() {
        return "the hold " + claim.key().key().toUtf8() + " with the token " + token();
    }
}
