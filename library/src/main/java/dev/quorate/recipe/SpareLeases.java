/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Leases that a busy client grants ahead, so that its next claims need not wait for a grant. Thread-safe.
 *
 * <p>A spare lease has never had a key, and serves one claim at most. It is not renewed: unless a claim takes it before
 * its first renewal is due, it is revoked. Each call gets one attempt. After a failed grant, the next claim makes its
 * own and reports the cause. After a failed revocation, the lease expires.
 */
final class SpareLeases {
    static final int SPARES_MAX = 64;

    private final Leases leases;
    private final Scheduler scheduler;
    private final long idleNanos;
    private final List<Spare> spares = new ArrayList<>(); // guarded by this, like the fields below
    private long busyUntilNanos;
    private boolean closed;

    private static final class Spare {
        final long sentNanos;
        final long usableUntilNanos;
        final CompletableFuture<Boolean> taken = new CompletableFuture<>(); // false if it is to be revoked
        final CompletableFuture<Void> ended = new CompletableFuture<>();
        volatile @Nullable LeaseGrantResponse granted;

        Spare(long sentNanos, long lifeNanos) {
            this.sentNanos = sentNanos;
            usableUntilNanos = sentNanos + lifeNanos;
        }
    }

    SpareLeases(Leases leases, Scheduler scheduler, long idleNanos) {
        this.leases = leases;
        this.scheduler = scheduler;
        this.idleNanos = idleNanos;
        busyUntilNanos = scheduler.nanos();
    }

    /** Starts to renew the oldest usable lease, if any. Its TTL counts from the time at which its grant was sent. */
    @Nullable
    LeaseKeeper take(WorkLog log) {
        for (Spare spare : all()) {
            LeaseGrantResponse granted = spare.granted;
            if (granted != null && scheduler.nanos() - spare.usableUntilNanos < 0 && spare.taken.complete(true)) {
                return LeaseKeeper.ofGrant(leases, granted, spare.sentNanos, scheduler, log);
            }
        }
        return null;
    }

    /** Called for each claim. Grants a lease if one that the previous claim had granted would still be usable. */
    void refill(long ttlSeconds) {
        long lifeNanos = Math.min(idleNanos, TimeUnit.SECONDS.toNanos(ttlSeconds) / 3);
        Spare spare = new Spare(scheduler.nanos(), lifeNanos);
        synchronized (this) {
            boolean busy = spare.sentNanos - busyUntilNanos < 0;
            busyUntilNanos = spare.usableUntilNanos;
            spares.removeIf(each -> each.ended.isDone());
            if (closed || !busy || spares.size() >= SPARES_MAX) {
                return;
            }
            spares.add(spare);
        }
        Future<?> timer = scheduler.schedule(() -> spare.taken.complete(false), lifeNanos);
        var unused = Attempts.start(() -> leases.grant(new LeaseGrantRequest(ttlSeconds, 0)))
                .thenCompose(granted -> {
                    spare.granted = granted;
                    return spare.taken.thenCompose(taken -> taken
                            ? spare.taken
                            : Attempts.start(() -> leases.revoke(granted.id())).thenApply(revoked -> false));
                })
                .whenComplete((taken, failure) -> {
                    timer.cancel(false);
                    spare.ended.complete(null);
                });
    }

    private synchronized List<Spare> all() {
        return List.copyOf(spares);
    }

    /** Revokes all leases, also those whose grant is in flight. The result completes when those calls have ended. */
    CompletableFuture<Void> close() {
        synchronized (this) {
            closed = true;
        }
        all().forEach(spare -> spare.taken.complete(false));
        return CompletableFuture.allOf(all().stream().map(spare -> spare.ended).toArray(CompletableFuture<?>[]::new));
    }
}
