/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Claim;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** One call of {@link Quorate#tryClaim}. */
final class KeyClaiming {
    private KeyClaiming() {}

    /** After a failure, a key that may have been written is deleted. */
    static Optional<Hold> claim(Context context, Bytes key, Bytes value) {
        if (Thread.currentThread().isInterrupted()) {
            throw Context.interrupted(new InterruptedException(), false);
        }
        ClaimScope scope = new ClaimScope(context, "the claim of", key);
        scope.begin();
        scope.place.limitWaits(context.client().limitNanos / 2);
        Claim claim = scope.claims.take(context.services(), key, value);
        Hold hold = null;
        try {
            context.await(claim.entered(), context.client().limitNanos);
            scope.user = Thread.currentThread(); // before the check, so that a close sees one of them
            context.requireOpen();
            if (claim.isQueued()) {
                var _ = claim.revoked().whenComplete((_, _) -> scope.close(0));
                hold = new ClaimHold(claim, scope);
            }
            return Optional.ofNullable(hold);
        } catch (InterruptedException e) {
            claim.release();
            throw Context.interrupted(e, claim.wasSent());
        } catch (TimeoutException _) {
            claim.release();
            throw context.timeout(claim.wasSent());
        } catch (QuorateException e) {
            context.requireOpen();
            throw e;
        } finally {
            if (hold == null) {
                scope.close(0);
            }
        }
    }
}
