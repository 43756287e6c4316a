/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.recipe.Claim;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** One call of lock or tryLock. A waiter that loses its place enters the queue again, at its end. */
final class Locking {
    /** Limit for the deletion of the key of a waiter that gives up, so that an outage does not keep the caller. */
    private static final long CLEANUP_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Context context;
    private final Tenure tenure;
    private final long startNanos;

    private Locking(Context context, Bytes name) {
        this.context = context;
        tenure = new Tenure(context, "the lock", name);
        startNanos = context.scheduler().nanos();
    }

    /** Returns the hold, or nothing after the wait. {@link Long#MAX_VALUE} nanoseconds are 292 years. */
    static Optional<Hold> lock(Context context, Bytes name, long waitNanos) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        Locking call = new Locking(context, name);
        call.tenure.begin();
        Hold hold = null;
        try {
            hold = call.acquire(name, waitNanos);
            return Optional.of(hold);
        } catch (TimeoutException e) {
            return Optional.empty();
        } finally {
            if (hold == null) {
                call.tenure.end(Math.min(CLEANUP_NANOS, context.client().limitNanos));
            }
        }
    }

    private Hold acquire(Bytes name, long waitNanos) throws InterruptedException, TimeoutException {
        while (true) {
            Claim claim = tenure.claims.enqueue(context.services(), name, Bytes.EMPTY, () -> left(waitNanos) > 0);
            try {
                // However short the wait is, the store gets the usual time to say that the lock is free.
                context.await(claim.entered(), left(Math.max(waitNanos, context.client().limitNanos)));
                context.await(claim.acquired(), left(waitNanos));
                context.requireOpen();
                var unused = claim.revoked().whenComplete((done, failure) -> tenure.end(0));
                return new ClaimHold(claim, tenure);
            } catch (QuorateException e) {
                context.requireOpen();
                if (!e.is(EtcdError.MUTEX_SESSION_EXPIRED)) {
                    throw e;
                }
            }
        }
    }

    private long left(long nanos) {
        return nanos - (context.scheduler().nanos() - startNanos);
    }
}
