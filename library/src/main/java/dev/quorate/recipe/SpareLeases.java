/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.inbound.HoldCalls;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.GrantsRequest;
import dev.quorate.api.model.GrantsResponse;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Leases that a busy client grants ahead, so that its next claims need not wait for a grant. Thread-safe.
 *
 * <p>A spare lease has never had a key, and serves one claim at most. It is not renewed: unless a claim takes it before
 * its first renewal is due, it is revoked. Each call gets one attempt. After a failed grant, the next claim makes its
 * own and reports the cause. After a failed revocation, the lease expires.
 *
 * <p>Each claim is owed one spare. A very busy client grants those of its next claims in one batch, so that they share
 * a commit. A batch is half as large as the number of claims in the last half of a spare's life.
 */
final class SpareLeases {
    static final int SPARES_MAX = 64;

    private final Leases leases;
    private final CombinedCalls combined;
    private final Scheduler scheduler;
    private final long idleNanos;
    private final List<Spare> spares = new ArrayList<>(); // guarded by this, like the fields below
    private final Queue<Long> recentClaims = new ArrayDeque<>(); // their times, since the last failed grant
    private int ahead; // later claims whose spares were part of the last batch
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

    SpareLeases(Leases leases, CombinedCalls combined, Scheduler scheduler, long idleNanos) {
        this.leases = leases;
        this.combined = combined;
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

    /** Called for each claim. Grants spares if the previous claim was less than a spare's lifetime ago. */
    void refill(long ttlSeconds) {
        long lifeNanos = Math.min(idleNanos, TimeUnit.SECONDS.toNanos(ttlSeconds) / 3);
        List<Spare> batch = nextBatch(lifeNanos);
        Supplier<CompletableFuture<LeaseGrantResponse>> single =
                () -> leases.grant(new LeaseGrantRequest(ttlSeconds, 0));
        HoldCalls calls = batch.size() > 1 ? combined.available() : null;
        if (calls == null) {
            batch.forEach(spare -> keep(spare, Attempts.start(single)));
            return;
        }
        CompletableFuture<List<LeaseGrantResponse>> granted = Attempts.start(
                        () -> calls.grants(new GrantsRequest(ttlSeconds, batch.size())))
                .thenApply(GrantsResponse::leases)
                .exceptionallyCompose(failure -> {
                    combined.failed(failure);
                    boolean wanted = !batch.get(0).taken.isDone();
                    return wanted
                            ? Attempts.start(single).thenApply(List::of)
                            : CompletableFuture.failedFuture(failure);
                });
        // A spare beyond the end of a short response fails like a refused grant.
        batch.forEach(spare -> keep(spare, granted.thenApply(all -> all.get(batch.indexOf(spare)))));
    }

    /** Counts a claim, and returns the spares to grant now. */
    private synchronized List<Spare> nextBatch(long lifeNanos) {
        long now = scheduler.nanos();
        boolean busy = now - busyUntilNanos < 0;
        busyUntilNanos = now + lifeNanos;
        recentClaims.add(now);
        while (recentClaims.size() > 2 * HoldCalls.GRANTS_MAX || now - recentClaims.element() > lifeNanos / 2) {
            recentClaims.remove();
        }
        spares.removeIf(each -> each.ended.isDone());
        if (closed || !busy || spares.size() >= SPARES_MAX) {
            return List.of();
        } else if (ahead > 0) {
            ahead--;
            return List.of();
        }
        int size = Math.min(Math.max(1, recentClaims.size() / 2), SPARES_MAX - spares.size());
        List<Spare> batch =
                Stream.generate(() -> new Spare(now, lifeNanos)).limit(size).toList();
        ahead = size - 1;
        spares.addAll(batch);
        return batch;
    }

    private void keep(Spare spare, CompletableFuture<LeaseGrantResponse> grant) {
        Future<?> timer =
                scheduler.schedule(() -> spare.taken.complete(false), spare.usableUntilNanos - scheduler.nanos());
        var _ = grant.thenCompose(granted -> {
                    spare.granted = granted;
                    return spare.taken.thenCompose(taken -> taken
                            ? spare.taken
                            : Attempts.start(() -> leases.revoke(granted.id())).thenApply(revoked -> false));
                })
                .whenComplete((taken, failure) -> {
                    timer.cancel(false);
                    if (failure != null || !taken) {
                        onUnused(spare);
                    }
                    spare.ended.complete(null);
                });
    }

    private synchronized void onUnused(Spare spare) {
        ahead = Math.max(0, ahead - 1);
        if (spare.granted == null) {
            recentClaims.clear();
        }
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
