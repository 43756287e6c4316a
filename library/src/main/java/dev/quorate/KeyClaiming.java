/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.recipe.Claim;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** One call of {@link Quorate#tryClaim}. */
final class KeyClaiming {
    private KeyClaiming() {}

    /** After a failure, a key that may have been written is deleted. */
    static Optional<Hold> claim(Context context, Bytes key, Bytes value) {
        Context.requireNoInterrupt(false);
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
                hold = new ClaimHold(claim, scope, scope.givenUp); // fences puts after its loss too
            }
            return Optional.ofNullable(hold);
        } catch (InterruptedException e) {
            throw Context.interrupted(e, giveUp(claim, context));
        } catch (TimeoutException _) {
            throw context.timeout(giveUp(claim, context));
        } catch (QuorateException e) {
            context.requireOpen();
            if (e.is(EtcdError.MUTEX_SESSION_EXPIRED)) { // the outage has outlasted the lease
                throw context.timeout(giveUp(claim, context));
            }
            throw e.is(EtcdError.STOPPED) && claim.wasSent()
                    ? new UnknownOutcomeException(Context.IN_DOUBT + e.getMessage(), e.getCause(), false)
                    : e;
        } finally {
            if (hold == null) {
                scope.close(0);
            }
        }
    }

    /**
     * Returns whether the key may have been written. Waits briefly for its deletion, or a retry would find it taken.
     */
    private static boolean giveUp(Claim claim, Context context) {
        claim.release();
        if (claim.wasSent()) {
            context.client().cleanup.await(claim.revoked(), Locking.ANSWER_NANOS);
        }
        return claim.wasSent();
    }
}
