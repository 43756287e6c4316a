/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Renews a lease after each third of its TTL, and reports its loss. Works with any {@link Leases}. Thread-safe.
 *
 * <p>The lease counts as held until nine tenths of its TTL after the last successful renewal was <em>sent</em>. That
 * needs only the clock, so a holder learns of the loss before another one can follow, even if it reaches no member. A
 * loss is final. A lease that excludes no other holder has no such limit: it is lost only when the store says so.
 */
@API(status = API.Status.INTERNAL)
public final class LeaseKeeper implements AutoCloseable {
    private static final long RETRY_NANOS = 100_000_000;

    private final Leases leases;
    private final long id;
    private final Scheduler scheduler;
    private final boolean exclusive;
    private final Consumer<LeaseKeepAliveResponse> onRenewal;
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private final WorkLog log;
    private long validUntilNanos; // guarded by this, like the fields below
    private long intervalNanos;
    private int failures;
    private boolean ended;
    private Future<?> expiry = CompletableFuture.completedFuture(null);
    private Future<?> timer = CompletableFuture.completedFuture(null); // of the next renewal
    private Future<?> renewal = CompletableFuture.completedFuture(null);

    private LeaseKeeper(
            Leases leases,
            long id,
            Scheduler scheduler,
            boolean exclusive,
            WorkLog log,
            Consumer<LeaseKeepAliveResponse> onRenewal) {
        this.exclusive = exclusive;
        this.log = log;
        this.leases = leases;
        this.id = id;
        this.scheduler = scheduler.renewals();
        this.onRenewal = onRenewal;
    }

    /** Grants a lease and keeps it. */
    public static CompletableFuture<LeaseKeeper> grant(Leases leases, long ttlSeconds, Scheduler scheduler) {
        return grant(leases, ttlSeconds, scheduler, true, new WorkLog(scheduler, null));
    }

    static CompletableFuture<LeaseKeeper> grant(
            Leases leases, long ttlSeconds, Scheduler scheduler, boolean exclusive, WorkLog log) {
        CompletableFuture<LeaseKeeper> result = new CompletableFuture<>();
        long sentNanos = scheduler.nanos();
        then(
                leases.grant(new LeaseGrantRequest(ttlSeconds, 0)),
                result,
                granted -> new LeaseKeeper(leases, granted.id(), scheduler, exclusive, log, response -> {})
                        .start(sentNanos, granted.ttlSeconds(), result));
        return result;
    }

    /** Keeps a lease whose grant was sent at an earlier time. */
    static LeaseKeeper ofGrant(
            Leases leases, LeaseGrantResponse granted, long sentNanos, Scheduler scheduler, WorkLog log) {
        LeaseKeeper keeper = new LeaseKeeper(leases, granted.id(), scheduler, true, log, response -> {});
        keeper.extend(sentNanos, granted.ttlSeconds());
        return keeper;
    }

    /**
     * Renews an existing lease now and keeps it.
     *
     * @param onRenewal called for each successful renewal; must not block
     * @return fails with {@code LEASE_NOT_FOUND}, or as the first renewal does
     */
    public static CompletableFuture<LeaseKeeper> keep(
            Leases leases, long id, Scheduler scheduler, Consumer<LeaseKeepAliveResponse> onRenewal) {
        CompletableFuture<LeaseKeeper> result = new CompletableFuture<>();
        new LeaseKeeper(leases, id, scheduler, true, new WorkLog(scheduler, null), onRenewal).renewFirst(result);
        return result;
    }

    private static <T> void then(CompletableFuture<T> call, CompletableFuture<?> result, Consumer<T> next) {
        var _ = call.thenAccept(next).exceptionally(failure -> {
            result.completeExceptionally(EtcdException.causeOf(failure));
            return null;
        });
        var _ = result.whenComplete((keeper, failure) -> call.cancel(false));
    }

    private void renewFirst(CompletableFuture<LeaseKeeper> result) {
        long sentNanos = scheduler.nanos();
        then(leases.keepAlive(id), result, response -> {
            if (response.ttlSeconds() <= 0) {
                throw EtcdError.LEASE_NOT_FOUND.exception();
            }
            onRenewal.accept(response);
            start(sentNanos, response.ttlSeconds(), result);
        });
    }

    private void start(long sentNanos, long ttlSeconds, CompletableFuture<LeaseKeeper> result) {
        if (scheduler.nanos() - sentNanos > nanos(ttlSeconds) / 3 * 2) {
            renewFirst(result); // the call has waited, as for a connection, so it proves too little
            return;
        }
        extend(sentNanos, ttlSeconds);
        if (!result.complete(this)) {
            close();
        }
    }

    private static long nanos(long seconds) {
        return Math.min(TimeUnit.SECONDS.toNanos(seconds), Long.MAX_VALUE / 4);
    }

    private synchronized void extend(long sentNanos, long ttlSeconds) {
        long now = scheduler.nanos();
        validUntilNanos = sentNanos + nanos(ttlSeconds) / 10 * 9;
        if (exclusive) {
            Future<?> earlier = expiry;
            expiry = scheduler.schedule(this::expire, validUntilNanos - now);
            earlier.cancel(false);
        }
        failures = 0;
        intervalNanos = nanos(ttlSeconds) / 3;
        renewAfter(sentNanos + intervalNanos - now);
    }

    /** Replaces the timer, so that a repeated renewal starts no second series. */
    private synchronized void renewAfter(long delayNanos) {
        timer.cancel(false);
        timer = scheduler.schedule(this::renew, delayNanos);
    }

    /** Renews the lease without waiting for its timer, or for a renewal in flight. */
    synchronized void renewNow() {
        if (!ended) {
            renewAfter(0);
        }
    }

    private void renew() {
        if (!isHeld()) {
            return;
        }
        long sentNanos = scheduler.nanos();
        CompletableFuture<LeaseKeepAliveResponse> call = Attempts.start(() -> leases.keepAlive(id));
        boolean wanted;
        synchronized (this) {
            renewal = call;
            wanted = !ended;
        }
        if (!wanted) {
            call.cancel(false);
        }
        var _ = call.whenComplete((response, failure) -> {
            if (failure != null && isHeld()) {
                log.failed(failure);
            }
            renewed(sentNanos, failure == null ? response : null);
        });
    }

    private void renewed(long sentNanos, @Nullable LeaseKeepAliveResponse response) {
        synchronized (this) {
            if (!isHeld()) {
                return; // the timer reports the loss
            } else if (response == null) {
                // Attempts without an end slow down, but one still falls into the TTL that a new leader grants.
                long pauseNanos =
                        exclusive ? RETRY_NANOS : Math.min(Transients.recipePauseNanos(failures++), intervalNanos);
                renewAfter(pauseNanos);
                return;
            } else if (response.ttlSeconds() > 0) {
                extend(sentNanos, response.ttlSeconds());
            } else {
                validUntilNanos = sentNanos;
            }
        }
        if (response.ttlSeconds() > 0) {
            log.succeeded();
            onRenewal.accept(response);
        } else if (end()) {
            lost.complete(null);
        }
    }

    private void expire() {
        if (!isHeld() && end()) {
            lost.complete(null);
        }
    }

    private boolean end() {
        Future<?> pending;
        synchronized (this) {
            if (ended) {
                return false;
            }
            ended = true;
            expiry.cancel(false);
            timer.cancel(false);
            pending = renewal;
        }
        pending.cancel(false);
        return true;
    }

    /** Returns the id of the lease. */
    public long id() {
        return id;
    }

    /** Returns whether the lease counts as held. It reads the clock, so it is right after a pause of the JVM too. */
    public synchronized boolean isHeld() {
        return !ended && (!exclusive || scheduler.nanos() - validUntilNanos < 0);
    }

    /** Returns the time between two renewals. */
    synchronized long intervalNanos() {
        return intervalNanos;
    }

    /** Completes when the lease is lost, but not after {@link #close}. Callbacks must not block. */
    public CompletionStage<Void> lost() {
        return lost.minimalCompletionStage();
    }

    /** Stops the renewals. Does not revoke the lease. */
    @Override
    public void close() {
        end();
    }
}
