/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The locks, candidates and registrations of one client. Works with the services of a member or of a remote cluster.
 * Thread-safe. Methods return at once.
 */
@API(status = API.Status.INTERNAL)
public final class Claims {
    private final Scheduler scheduler;
    private final long ttlSeconds;
    private final boolean embedded;
    private final WorkLog log;
    private final @Nullable ClaimPool pool;
    private final Turns.Place place;
    private final Set<Claim> unrevoked = new LinkedHashSet<>(); // guarded by this, like the fields below
    private final Set<StandingClaim> standing = new LinkedHashSet<>();
    private final Set<LockQueues.Waiter> waiters = new LinkedHashSet<>();
    private boolean closed;
    private volatile boolean keepsKeys;

    /** Creates it for a remote cluster, with the TTL of each lease. It logs and shares nothing. */
    public Claims(Scheduler scheduler, long ttlSeconds) {
        this(scheduler, ttlSeconds, false, new WorkLog(scheduler, null), null, new Turns(scheduler).place());
    }

    /**
     * Creates it.
     *
     * @param embedded whether the services are those of one member, so that its stop ends all claims
     * @param pool of the same store and namespace as the services of all calls; null to share nothing
     * @param place of the requests of all claims
     */
    public Claims(
            Scheduler scheduler,
            long ttlSeconds,
            boolean embedded,
            WorkLog log,
            @Nullable ClaimPool pool,
            Turns.Place place) {
        this.place = place;
        this.pool = pool;
        this.log = log;
        this.embedded = embedded;
        this.scheduler = scheduler;
        this.ttlSeconds = ttlSeconds;
    }

    /** Enters the queue of a lock or an election. */
    public Claim enqueue(Services services, Bytes name, Bytes value) {
        return enqueue(services, name, Role.LOCK, value);
    }

    public Claim enqueue(Services services, Bytes name, Role role, Bytes value) {
        return start(services, claim -> claim.enqueue(name, role, value, ttlSeconds, () -> true, true));
    }

    /** Claims a key, unless it exists. */
    public Claim take(Services services, Bytes key, Bytes value) {
        return start(services, claim -> claim.take(key, value, ttlSeconds));
    }

    /**
     * Waits for a lock behind the earlier callers of the same client.
     *
     * @param waits returns whether the caller still has time to wait for another holder; once false, it stays so
     */
    public LockQueues.Waiter await(
            LockQueues queues, LockQueues.Target lock, Services services, BooleanSupplier waits) {
        LockQueues.Waiter waiter = queues.new Waiter(lock, services, this, waits);
        scheduler.afterFullHeap(waiter::interrupt, waiter.ended());
        add(waiters, waiter, waiter.ended());
        waiter.join();
        return waiter;
    }

    /**
     * Campaigns again and again.
     *
     * @param task called for each term; must not block. The leadership is given up when its result completes. After a
     *     loss, the next campaign waits for that too
     */
    public StandingClaim lead(Services services, Bytes name, Bytes value, Function<Claim, CompletionStage<?>> task) {
        return start(new StandingClaim(scheduler, embedded, log, first -> enqueue(services, name, value), task));
    }

    /** Like {@link #lead}, but all callers hold together. */
    StandingClaim join(Services services, Bytes name, Bytes value, Function<Claim, CompletionStage<?>> task) {
        return start(new StandingClaim(scheduler, embedded, log, _ -> enqueue(services, name, Role.READ, value), task));
    }

    /**
     * Keeps a key in the store. Only the first write replaces a key that exists. If another client overwrites the key,
     * its value stays until the key is deleted, so two registrations of one key do not fight.
     *
     * @param value returns the present value. While the owner writes a new one, the result waits for the outcome
     * @param onLease called with each claim and its lease, before that claim asks for the value
     */
    public StandingClaim register(
            Services services, Bytes key, Supplier<CompletableFuture<Bytes>> value, ObjLongConsumer<Claim> onLease) {
        return start(new StandingClaim(
                scheduler,
                embedded,
                log,
                first -> start(services, claim -> claim.occupy(key, value, ttlSeconds, first, onLease)),
                Claim::lost));
    }

    /** Returns a claim that has not begun and has no owner. */
    Claim create(Services services) {
        return new Claim(
                services, pool == null ? ClaimPool.none(services, scheduler) : pool, place, scheduler, embedded, log);
    }

    Turns.Place place() {
        return place;
    }

    long ttlSeconds() {
        return ttlSeconds;
    }

    synchronized boolean isClosed() {
        return closed;
    }

    /** Takes over a claim on behalf of a waiter. That cannot be too late, because {@link #close} ends waiters first. */
    synchronized void adopt(Claim claim) {
        unrevoked.add(claim);
        var _ = claim.revoked().whenComplete((done, failure) -> remove(unrevoked, claim));
    }

    private Claim start(Services services, Consumer<Claim> begin) {
        Claim claim = create(services);
        if (add(unrevoked, claim, claim.revoked())) {
            begin.accept(claim);
        } else {
            claim.release();
        }
        return claim;
    }

    private StandingClaim start(StandingClaim claim) {
        if (add(standing, claim, claim.ended())) {
            claim.claim(0);
        } else {
            var _ = claim.close();
        }
        return claim;
    }

    private synchronized <T> boolean add(Set<T> set, T element, CompletableFuture<?> until) {
        if (!closed) {
            set.add(element);
            var _ = until.whenComplete((done, failure) -> remove(set, element));
        }
        return !closed;
    }

    private synchronized <T> void remove(Set<T> set, T element) {
        set.remove(element);
    }

    private synchronized <T> List<T> copy(Set<T> set) {
        return List.copyOf(set);
    }

    /**
     * Ends all claims, and releases later ones at once. For a holder, this is a loss.
     *
     * @return completes when all revocations have ended
     */
    public CompletableFuture<Void> close() {
        synchronized (this) {
            closed = true;
        }
        copy(waiters).forEach(LockQueues.Waiter::leave);
        List<Claim> all = copy(unrevoked);
        all.forEach(claim -> claim.close(keepsKeys));
        copy(standing).forEach(StandingClaim::close);
        return CompletableFuture.allOf(all.stream().map(Claim::revoked).toArray(CompletableFuture<?>[]::new));
    }

    /** Lets the claims that hold keep their keys after {@link #close}, until their leases expire. */
    public void keepKeys() {
        keepsKeys = true;
    }

    /** Stops the revocations that are still pending after {@link #close}. Their leases expire. */
    public void abandon() {
        copy(unrevoked).forEach(Claim::abandon);
    }
}
