/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.recipe.Claim;
import dev.quorate.recipe.StandingClaim;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A key that exists while its client lives. */
final class RegisteredKey implements Registration {
    private final Context context;
    private final Bytes key;
    private final ClaimScope scope;
    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private final CompletionStage<Void> ended;
    private final List<CompletableFuture<Void>> followers = new CopyOnWriteArrayList<>(); // their ends
    private final Lock writing = new ReentrantLock();
    private volatile CompletableFuture<Bytes> value; // incomplete while a new one is written
    private volatile long lease; // the latest; 0 before the first grant
    private volatile @Nullable Claim leased; // the claim of that lease
    private volatile boolean sentEarlier; // by a claim before it
    private volatile CompletableFuture<Void> nextLease = new CompletableFuture<>();
    private final AtomicLong standingBy = new AtomicLong(); // the lease of a claim that has found another key
    private final List<Runnable> returnListeners = new ArrayList<>(); // guarded by itself, like the next field
    private long lives; // claims that have written the key

    private RegisteredKey(Context context, Bytes key, Bytes value) {
        this.context = context;
        this.key = key;
        this.value = CompletableFuture.completedFuture(value);
        scope = new ClaimScope(context, "the registration of", key);
        ended = scope.forUser(over);
        var _ = over.whenComplete((_, failure) -> {
            nextLease.complete(null);
            followers.forEach(each -> {
                var _ = failure == null ? each.complete(null) : each.completeExceptionally(failure);
            });
        });
    }

    /** Returns when the key is written. After a failure, a key that may have been written is deleted. */
    static Registration start(Context context, Bytes key, Bytes value) {
        if (Thread.currentThread().isInterrupted()) {
            throw Context.interrupted(new InterruptedException(), false);
        }
        RegisteredKey started = new RegisteredKey(context, key, value);
        ClaimScope scope = started.scope;
        scope.begin();
        scope.place.limitWaits(context.client().limitNanos / 2);
        StandingClaim claim = scope.claims.register(context.services(), key, () -> started.value, started::onLease);
        try {
            context.await(claim.entered(), context.client().limitNanos);
            started.list();
            scope.closeAfter(claim, started.over);
            return started;
        } catch (InterruptedException e) {
            scope.close(0);
            throw Context.interrupted(e, started.wasSent());
        } catch (TimeoutException e) {
            scope.close(0);
            throw context.timeout(started.wasSent());
        } catch (QuorateException e) {
            scope.close(0);
            context.requireOpen();
            throw e;
        }
    }

    private boolean wasSent() {
        Claim claim = leased;
        return sentEarlier || (claim != null && claim.wasSent());
    }

    private void onLease(Claim claim, long id) {
        sentEarlier = wasSent();
        leased = claim;
        lease = id;
        CompletableFuture<Void> awaited = nextLease;
        nextLease = new CompletableFuture<>();
        awaited.complete(null);
        context.client().registrations.put(id, this);
        var _ = claim.revoked()
                .whenComplete((done, failure) -> context.client().registrations.remove(id));
        var _ = claim.acquired().thenAccept(found -> {
            if (found.kvs().get(0).lease() == id) {
                onWritten();
            } else {
                standingBy.set(id);
            }
        });
    }

    private void onWritten() {
        synchronized (returnListeners) {
            if (++lives > 1) {
                returnListeners.forEach(Runnable::run);
            }
        }
    }

    @Override
    public Subscription onReturn(Runnable listener) {
        Arguments.present(listener, "listener");
        ListenerSubscription subscription =
                ListenerSubscription.ofPosts(context, context.log("the follower of the registration of", key));
        Runnable post = () -> subscription.post(listener);
        synchronized (returnListeners) {
            returnListeners.add(post);
            if (lives > 1) {
                post.run();
            }
        }
        CompletableFuture<Void> end = new CompletableFuture<>(); // a callback of "over" would outlast the subscription
        followers.add(end);
        subscription.attach(
                CompletableFuture.completedFuture(null), () -> over.isDone() ? over : end, () -> forget(post, end));
        return subscription;
    }

    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    private void forget(Runnable post, CompletableFuture<Void> end) {
        followers.remove(end);
        end.complete(null);
        synchronized (returnListeners) {
            returnListeners.remove(post);
        }
    }

    /** Returns the latest open registration of a key by this client, if any. */
    static @Nullable RegisteredKey of(Context context, Bytes key) {
        Map<Bytes, List<RegisteredKey>> all = context.client().registeredKeys;
        List<RegisteredKey> same = all.isEmpty() ? null : all.get(context.storedKey(key));
        return same == null ? null : same.getLast();
    }

    private void list() {
        Map<Bytes, List<RegisteredKey>> all = context.client().registeredKeys;
        Bytes stored = context.storedKey(key);
        all.merge(
                stored,
                List.of(this),
                (earlier, own) -> Stream.concat(earlier.stream(), own.stream()).toList());
        var _ = over.whenComplete((done, failure) -> all.computeIfPresent(
                stored,
                (_, same) -> same.size() == 1
                        ? null
                        : same.stream().filter(other -> other != this).toList()));
    }

    /** Stores a value with the registration's lease. Returns the revision. */
    long put(Bytes next) {
        Function<PutRequest, Long> commit =
                put -> new Call(context).write(put, kv -> kv.put(put)).header().revision();
        return write(next, () -> withLease(Txn.put(key, next), commit, _ -> true), _ -> true);
    }

    /** If the lease has ended, waits for the next one. The client renews no other lease, so the key would expire. */
    private <T> T withLease(PutRequest put, Function<PutRequest, T> commit, Predicate<T> stored) {
        long deadlineNanos = context.scheduler().nanos() + context.client().limitNanos;
        while (true) {
            CompletableFuture<Void> next = nextLease;
            Claim claim = leased;
            long id = lease;
            try {
                T result = commit.apply(put.withLease(id));
                if (stored.test(result) && standingBy.compareAndSet(id, 0)) {
                    onWritten();
                }
                return result;
            } catch (QuorateException e) {
                if (e instanceof UnknownOutcomeException || !e.is(EtcdError.LEASE_NOT_FOUND)) {
                    throw e;
                } else if (over.isDone()) { // a permanent key would outlast this process
                    throw new QuorateException(
                            "the registration of the key has ended during this call, so nothing was stored", null);
                }
            }
            if (!next.isDone()) { // so the claim is that of the lease
                Objects.requireNonNull(claim).deleted();
            }
            try {
                context.await(next.copy(), deadlineNanos - context.scheduler().nanos());
            } catch (InterruptedException e) {
                throw Context.interrupted(e, false);
            } catch (TimeoutException _) {
                throw context.timeout(false);
            }
            context.requireOpen();
        }
    }

    /** Commits the put of an update, which keeps the key's lease. A registration of this client adopts the value. */
    static <T> T update(
            Context context, KeyValue read, Bytes next, Function<PutRequest, T> commit, Predicate<T> stored) {
        PutRequest put = Txn.put(read.key(), next);
        RegisteredKey owner = context.client().registrations.get(read.lease());
        if (owner == null || !owner.context.storedKey(owner.key).equals(context.storedKey(read.key()))) {
            PutRequest keeping = new PutRequest(put.key(), next, 0, false, false, read.lease() != 0);
            RegisteredKey waiting = of(context, read.key()); // its key is missing or overwritten
            return waiting == null
                    ? commit.apply(keeping)
                    : waiting.write(
                            next,
                            () -> read.modRevision() == 0
                                    ? waiting.withLease(put, commit, stored)
                                    : commit.apply(keeping),
                            stored);
        }
        return owner.write(next, () -> commit.apply(put.withLease(read.lease())), stored);
    }

    @Override
    public boolean set(Bytes next) {
        Arguments.present(next, "value");
        context.requireOpen();
        if (over.isDone()) {
            throw new IllegalStateException("the registration has ended");
        }
        return write(next, () -> putIfOwn(next, lease), result -> true).succeeded();
    }

    private Txn.Result putIfOwn(Bytes next, long id) {
        return new Txn(context)
                .when(Compare.number(key, CompareTarget.LEASE, CompareResult.EQUAL, id))
                .then(Txn.put(key, next).withLease(id))
                .commit();
    }

    /**
     * Writes a new value. Meanwhile the claims wait for the outcome, so they write neither an outdated value nor one
     * that the store has refused.
     *
     * @param counts whether the registration has the new value after a result
     */
    private <T> T write(Bytes next, Supplier<T> commit, Predicate<T> counts) {
        try {
            writing.lockInterruptibly();
        } catch (InterruptedException e) {
            throw Context.interrupted(e, false);
        }
        Bytes kept = value.join();
        CompletableFuture<Bytes> outcome = new CompletableFuture<>();
        value = outcome;
        try {
            T result = commit.get();
            kept = counts.test(result) ? next : kept;
            return result;
        } catch (UnknownOutcomeException e) {
            kept = next;
            throw e;
        } finally {
            outcome.complete(kept);
            writing.unlock();
        }
    }

    @Override
    public CompletionStage<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        if (!over.isDone()) {
            scope.closeAndWait();
        }
    }
}
