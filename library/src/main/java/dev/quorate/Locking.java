/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Claim;
import dev.quorate.recipe.FullHeap;
import dev.quorate.recipe.LockQueues;
import dev.quorate.recipe.Role;
import dev.quorate.recipe.Turns;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** One call for a lock, a read lock or a permit. */
final class Locking {
    /** Limit for the deletion of the key of a waiter that gives up, so that an outage does not keep the caller. */
    private static final long CLEANUP_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Time that the store gets to answer, however short the wait is. Otherwise a free lock could be out of reach. */
    static final long ANSWER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The same from the first lock call of a remote client on, which may have to load classes, connect and log in. */
    private static final long FIRST_ANSWER_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Shortest time between two looks at a call that waits for its turn. */
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    static final Bytes PROCESS_NAME = Bytes.utf8(ProcessHandle.current().pid() + "@" + HostName.find());

    private final Context context;
    private final Role role;
    private final ClaimScope scope;
    private final long startNanos;

    private Locking(Context context, Bytes name, Role role, long startNanos) {
        this.role = role;
        this.context = context;
        scope = new ClaimScope(
                context,
                role.equals(Role.LOCK) ? "the lock" : role.equals(Role.READ) ? "the read lock" : "the permit of",
                name);
        this.startNanos = startNanos;
    }

    /** Returns the hold, or nothing after the wait. {@link Long#MAX_VALUE} nanoseconds are 292 years. */
    static Optional<Hold> lock(Context context, Bytes name, Role role, long waitNanos) throws InterruptedException {
        Arguments.notEmpty(name, "name");
        if (Thread.interrupted()) {
            throw new Context.EarlierInterrupt();
        }
        long startNanos = context.scheduler().nanos();
        while (true) {
            try {
                return new Locking(context, name, role, startNanos).attempt(name, waitNanos);
            } catch (QuorateException e) {
                if (!FullHeap.isOutage(e.getCause())) {
                    throw e;
                }
            }
        }
    }

    private Optional<Hold> attempt(Bytes name, long waitNanos) throws InterruptedException {
        scope.begin();
        Hold hold = null;
        long cleanupNanos = CLEANUP_NANOS;
        try {
            hold = acquire(name, waitNanos);
            cleanupNanos = waitNanos == 0 ? CLEANUP_NANOS : ANSWER_NANOS;
            return Optional.ofNullable(hold);
        } finally {
            if (hold == null) {
                scope.close(Math.min(cleanupNanos, context.client().limitNanos));
            }
        }
    }

    private @Nullable Hold acquire(Bytes name, long waitNanos) throws InterruptedException {
        Claim claim = await(name, waitNanos, waitNanos > 0);
        scope.user =
                claim == null ? null : Thread.currentThread(); // before the check, so that a close sees one of them
        context.requireOpen();
        if (claim == null) {
            return null;
        }
        var _ = claim.revoked().whenComplete((done, failure) -> scope.close(0));
        return new ClaimHold(claim, scope);
    }

    /** @param waits whether to wait for other holders, and not only for the store */
    private @Nullable Claim await(Bytes name, long waitNanos, boolean waits) throws InterruptedException {
        Client client = context.client();
        long firstNanos = client.firstLockNanos(startNanos);
        long leastNanos =
                Math.max(ANSWER_NANOS, client.store.remote() ? firstNanos - startNanos + FIRST_ANSWER_NANOS : 0);
        LockQueues.Target lock = new LockQueues.Target(
                context.storedKey(Bytes.EMPTY), name, PROCESS_NAME, role, role.sharesClaims(waits) ? null : this);
        LockQueues.Waiter waiter =
                scope.claims.await(client.lockQueues, lock, context.services(), () -> waits && left(waitNanos) > 0);
        try {
            awaitAnswer(waiter, waitNanos, waitNanos == 0 ? client.limitNanos : leastNanos);
            context.await(waiter.ended(), waits ? left(waitNanos) : 0);
        } catch (TimeoutException e) {
            // A lock that has arrived meanwhile is still taken: under load, the first waiter is always at its timeout.
        } catch (QuorateException e) {
            context.requireOpen();
            throw e;
        }
        return waiter.leave();
    }

    /**
     * Waits until the lock is acquired or known to be taken. The claim's waits for turns do not count towards the time
     * of the store. They are limited here, because the claim may also serve callers that wait without a limit.
     */
    private void awaitAnswer(LockQueues.Waiter waiter, long waitNanos, long storeNanos)
            throws InterruptedException, TimeoutException {
        long limitNanos = context.client().limitNanos;
        long patienceNanos = waitNanos == Long.MAX_VALUE ? Long.MAX_VALUE : limitNanos / 2;
        while (true) {
            long waited = waiter.waitedNanos();
            long left = left(Math.max(waitNanos, Math.min(storeNanos + waited, limitNanos)));
            // Without a minimum, a turn that has come at the last moment would leave this loop spinning.
            long untilOverdue = Math.max(100 * CHECK_NANOS, patienceNanos - waited);
            try {
                context.await(waiter.answered(), Math.max(CHECK_NANOS, Math.min(left, untilOverdue)));
                return;
            } catch (TimeoutException e) {
                if (waiter.waitedNanos() >= patienceNanos) {
                    throw context.failureInOutage(Turns.overdue(), false);
                } else if (left <= 0 && left(limitNanos) <= 0) {
                    throw context.timeout(false);
                } else if (left <= 0) {
                    throw e;
                }
            }
        }
    }

    private long left(long nanos) {
        return nanos - (context.scheduler().nanos() - startNanos);
    }
}
