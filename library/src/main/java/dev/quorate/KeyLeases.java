/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.namespace.Namespace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;

/**
 * The leases of one client's puts with a TTL. Revokes, in the background, those that have lost their key. Thread-safe.
 *
 * <p>A lease is checked when this client writes its key. Other clients may delete keys too, and keys expire, so each
 * new lease also has two older ones checked, in turn. That keeps the number of leases proportional to the number of
 * keys.
 */
final class KeyLeases {
    private static final int CHECKS_PER_LEASE = 2;
    private static final Lease START = new Lease(Bytes.EMPTY, 0);

    /** A positive lease id, and a stored key that a completed write has attached to it. */
    private record Lease(Bytes key, long id) {}

    private final Services services; // without a namespace, which would hide other keys of a lease
    private final Executor executor;
    private final NavigableSet<Lease> known =
            new ConcurrentSkipListSet<>(Comparator.comparing(Lease::key).thenComparingLong(Lease::id));
    private final Set<CompletableFuture<?>> pending = ConcurrentHashMap.newKeySet();
    private Lease lastInTurn = START; // guarded by this
    private volatile boolean closed;

    KeyLeases(Services services, Executor executor) {
        this.services = services;
        this.executor = executor;
    }

    /** Called before each grant, because a full store refuses the grant until unused leases are revoked. */
    synchronized void checkInTurn() {
        List<Lease> due = new ArrayList<>();
        for (int i = 0; i < CHECKS_PER_LEASE; i++) {
            Lease next = known.higher(lastInTurn);
            next = next == null ? known.higher(START) : next;
            if (next != null && !due.contains(next)) {
                due.add(next);
                lastInTurn = next;
            }
        }
        check(due);
    }

    /** Called after a put with a TTL, with the lease of an earlier such put of any client that it replaced, or 0. */
    void attached(Bytes storedKey, long id, long replacedId) {
        Bytes key = storedKey.compact();
        known.add(new Lease(key, id));
        if (replacedId != 0) {
            known.add(new Lease(key, replacedId));
            check(List.of(new Lease(key, replacedId)));
        }
    }

    /** Revokes a lease that was granted for a put that was not executed. */
    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    void discard(Bytes storedKey, long id) {
        CompletableFuture<?> revoked = services.leases()
                .revoke(id)
                .handle((done, failure) -> failure != null && known.add(new Lease(storedKey.compact(), id)));
        pending.add(revoked);
        var _ = revoked.thenRun(() -> pending.remove(revoked));
    }

    /** Called after an operation that may have deleted or overwritten keys. */
    void written(Namespace namespace, RequestOp operation) {
        if (known.isEmpty()) {
            return;
        }
        switch (operation) {
            case PutRequest put when !put.ignoreLease() -> check(namespace.add(KeyRange.single(put.key())));
            case DeleteRangeRequest delete -> check(namespace.add(delete.range()));
            case TxnRequest txn -> {
                txn.success().forEach(each -> written(namespace, each));
                txn.failure().forEach(each -> written(namespace, each));
            }
            case PutRequest _, RangeRequest _, EmptyOp _ -> {}
        }
    }

    private void check(KeyRange range) {
        List<Lease> due = new ArrayList<>();
        Lease next = known.higher(new Lease(range.key(), 0));
        for (; next != null && range.contains(next.key()); next = known.higher(next)) {
            due.add(next);
        }
        check(due);
    }

    private void check(List<Lease> due) {
        if (!due.isEmpty()) {
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            pending.add(done);
            checkNext(due.iterator(), done);
        }
    }

    /** Checks one lease at a time, so that a large deletion neither floods the store nor occupies its threads. */
    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    private void checkNext(Iterator<Lease> due, CompletableFuture<Boolean> done) {
        if (closed || !due.hasNext()) {
            pending.remove(done);
            done.complete(true);
            return;
        }
        var _ = CompletableFuture.completedFuture(due.next())
                .thenComposeAsync(this::revokeIfUnused, executor)
                .whenCompleteAsync((revoked, failure) -> checkNext(due, done), executor);
    }

    /** A member may list the keys of a lease before it has applied the put, so a linearizable check comes first. */
    private CompletableFuture<Boolean> revokeIfUnused(Lease lease) {
        Compare attached = Compare.number(lease.key(), CompareTarget.LEASE, CompareResult.EQUAL, lease.id());
        return services.kv()
                .txn(Txn.linearizable(List.of(attached)))
                .thenCompose(key -> key.succeeded() || !known.remove(lease)
                        ? CompletableFuture.completedFuture(false)
                        : revokeIfEmpty(lease.id()).exceptionally(failure -> known.add(lease))); // for a later turn
    }

    private CompletableFuture<Boolean> revokeIfEmpty(long id) {
        return services.leases().timeToLive(id, true).thenCompose(left -> {
            left.keys().forEach(moved -> known.add(new Lease(moved.compact(), id)));
            return left.ttlSeconds() >= 0 && left.keys().isEmpty()
                    ? services.leases().revoke(id).thenApply(revoked -> true)
                    : CompletableFuture.completedFuture(false);
        });
    }

    /** Waits some time for the checks that have begun, and drops the rest. */
    void close(CleanupDeadline deadline, long nanos) {
        deadline.await(CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new)), nanos);
        closed = true;
    }
}
