/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.recipe.Claim;
import dev.quorate.recipe.StandingClaim;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** A key that exists while its client lives. */
final class RegisteredKey implements Registration, OwnKeys.Owner {
    private final Context context;
    private final Bytes key;
    private final ClaimScope scope;
    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private final CompletionStage<Void> ended;
    private final List<CompletableFuture<Void>> followers = new CopyOnWriteArrayList<>(); // their ends
    private final Lock writing = new ReentrantLock();
    private volatile CompletableFuture<Bytes> value; // incomplete while a new one is written
    private Bytes formerValue = Bytes.EMPTY; // guarded by "writing"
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
        Context.requireNoInterrupt(false);
        RegisteredKey started = new RegisteredKey(context, key, value);
        ClaimScope scope = started.scope;
        scope.begin();
        scope.place.limitWaits(context.client().limitNanos / 2);
        StandingClaim claim = scope.claims.register(context.services(), key, () -> started.value, started::onLease);
        try {
            context.await(claim.entered(), context.client().limitNanos);
            context.client().ownKeys.add(context.storedKey(key), started, started.over);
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
        lease = id; // first, so that no thread sees this claim with an earlier lease
        leased = claim;
        CompletableFuture<Void> awaited = nextLease;
        nextLease = new CompletableFuture<>();
        awaited.complete(null);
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

    @Override
    public long lease() {
        return lease;
    }

    /** Returns whether the current claim has found the key with another lease. */
    boolean standsBy() {
        return standingBy.get() == lease;
    }

    /** Called when a write of this client has stored the key with a lease of this registration. */
    void storedWith(long id) {
        if (standingBy.compareAndSet(id, 0)) {
            onWritten();
        }
    }

    @Override
    public void awaitLeaseAfter(long endedLease, long deadlineNanos) {
        CompletableFuture<Void> next = nextLease;
        Claim claim = Objects.requireNonNull(leased);
        if (over.isDone()) { // a permanent key would outlast this process
            throw new QuorateException(
                    "the registration of the key has ended during this call, so nothing was stored", null);
        } else if (lease == endedLease) {
            claim.deleted();
            try {
                context.await(next.copy(), deadlineNanos - context.scheduler().nanos());
            } catch (InterruptedException e) {
                throw Context.interrupted(e, false);
            } catch (TimeoutException _) {
                throw context.timeout(false);
            }
        }
        context.requireOpen();
    }

    @Override
    public boolean set(Bytes next) {
        Arguments.present(next, "value");
        context.requireOpen();
        if (over.isDone()) {
            throw new IllegalStateException("the registration has ended");
        }
        Bytes adopted = null;
        beginWrite();
        try {
            long id = lease;
            TxnRequest ifOwn = new TxnRequest(
                    List.of(Compare.number(key, CompareTarget.LEASE, CompareResult.EQUAL, id)),
                    List.of(Txn.put(key, next).withLease(id)),
                    List.of());
            boolean stored = new Call(context).write(ifOwn, kv -> kv.txn(ifOwn)).succeeded();
            adopted = next;
            return stored;
        } catch (UnknownOutcomeException e) {
            adopted = next;
            throw e;
        } finally {
            endWrite(adopted);
        }
    }

    /**
     * Begins the write of a new value; {@link #endWrite} must follow. Meanwhile the claims wait for the outcome, so
     * they write neither an outdated value nor one that the store has refused.
     */
    void beginWrite() {
        CompletableFuture<Bytes> outcome = new CompletableFuture<>();
        try {
            if (!writing.tryLock()) {
                writing.lockInterruptibly();
            }
        } catch (InterruptedException e) {
            throw Context.interrupted(e, false);
        }
        formerValue = value.join();
        value = outcome;
    }

    /** @param adopted null to keep the former value */
    void endWrite(@Nullable Bytes adopted) {
        try {
            value.complete(adopted == null ? formerValue : adopted);
        } finally {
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
