/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Leases;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Leases without a key, which wait for the next claim, and are revoked if none comes soon. Thread-safe. */
final class SpareLeases {
    /** Bounds the search for a lease of a namespace. */
    private static final int SPARES_MAX = 256;

    private final Leases leases;
    private final Scheduler scheduler;
    private final long idleNanos;
    private final WorkLog silent;
    private final Deque<ClaimLease> spares = new ArrayDeque<>(); // guarded by this, like the fields below
    private final List<CompletableFuture<?>> revocations = new ArrayList<>();
    private @Nullable Future<?> timer;
    private boolean closed;

    SpareLeases(Leases leases, Scheduler scheduler, long idleNanos) {
        this.leases = leases;
        this.scheduler = scheduler;
        this.idleNanos = idleNanos;
        silent = new WorkLog(scheduler, null);
        closed = idleNanos == 0;
    }

    /** Returns the latest lease of a namespace whose renewals are on time, so that surplus ones grow old. */
    synchronized @Nullable ClaimLease take(Bytes namespace) {
        for (Iterator<ClaimLease> latest = spares.iterator(); latest.hasNext(); ) {
            ClaimLease lease = latest.next();
            if (lease.namespace.equals(namespace) && lease.keeper.isFresh()) {
                latest.remove();
                return lease;
            }
        }
        return null;
    }

    synchronized boolean isOpen() {
        return !closed;
    }

    /** Takes over a lease that has no key and no write in doubt. Returns false if the caller must revoke it. */
    synchronized boolean offer(ClaimLease lease) {
        if (closed || spares.size() >= SPARES_MAX || isOld(lease)) {
            return false;
        }
        lease.retire(silent);
        spares.addFirst(lease);
        if (timer == null) {
            timer = scheduler.schedule(this::sweep, idleNanos / 2);
        }
        return true;
    }

    private boolean isOld(ClaimLease lease) {
        return scheduler.nanos() - lease.lastKeyNanos() >= idleNanos;
    }

    private void sweep() {
        revoke(this::isOld);
        synchronized (this) {
            timer = spares.isEmpty() ? null : scheduler.schedule(this::sweep, idleNanos / 2);
        }
    }

    /** Makes one attempt for each lease. It is no longer renewed, so it expires if that fails. */
    private void revoke(Predicate<ClaimLease> which) {
        List<ClaimLease> ended = new ArrayList<>();
        synchronized (this) {
            spares.removeIf(lease -> which.test(lease) && ended.add(lease));
        }
        for (ClaimLease lease : ended) {
            lease.keeper.close();
            CompletableFuture<?> revoked = CompletableFuture.completedFuture(lease.keeper.id())
                    .thenCompose(leases::revoke)
                    .handle((done, failure) -> true);
            synchronized (this) {
                revocations.removeIf(CompletableFuture::isDone);
                revocations.add(revoked);
            }
        }
    }

    /** Revokes all leases and takes no more. The result completes when each revocation has ended. */
    CompletableFuture<Void> close() {
        synchronized (this) {
            closed = true;
            if (timer != null) {
                timer.cancel(false);
            }
        }
        revoke(lease -> true);
        synchronized (this) {
            return CompletableFuture.allOf(revocations.toArray(CompletableFuture<?>[]::new));
        }
    }
}
