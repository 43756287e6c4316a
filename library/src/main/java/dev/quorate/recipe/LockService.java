/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.UnlockResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Locks as queues of keys.
 *
 * <p>A pending lock request does not detect the expiry of its own lease. As in etcd, it fails with
 * {@code MUTEX_SESSION_EXPIRED} when its turn comes. Source: etcd v3.7.1, {@code client/v3/concurrency/mutex.go}.
 */
final class LockService implements Locks {
    private final Kv kv;
    private final KeyQueue queue;

    LockService(Kv kv, KeyQueue queue) {
        this.kv = kv;
        this.queue = queue;
    }

    @Override
    public CompletableFuture<LockResponse> lock(Bytes name, long lease) {
        CompletableFuture<LockResponse> answer = new CompletableFuture<>();
        queue.leaseOrNew(lease)
                .thenCompose(granted -> acquire(name, granted, answer))
                .whenComplete((answered, failure) -> {
                    if (failure != null) {
                        answer.completeExceptionally(KeyQueue.toClientError(failure));
                    }
                });
        return answer;
    }

    private CompletableFuture<Void> acquire(Bytes name, long lease, CompletableFuture<LockResponse> answer) {
        Bytes key = KeyQueue.key(name, lease);
        RangeRequest owner = KeyQueue.first(name);
        TxnRequest enter = new TxnRequest(
                List.of(Compare.number(key, CompareTarget.CREATE, CompareResult.EQUAL, 0)),
                List.of(PutRequest.of(key, Bytes.EMPTY).withLease(lease), owner),
                List.of(RangeRequest.of(key), owner));
        return kv.txn(enter).thenCompose(entered -> {
            WaiterKey place = queue.placeOf(name, key, entered);
            RangeResponse first = (RangeResponse) entered.responses().get(1);
            CompletableFuture<ResponseHeader> turn =
                    first.kvs().isEmpty() || first.kvs().get(0).createRevision() == place.createRevision
                            ? CompletableFuture.completedFuture(entered.header())
                            : awaitOwnership(name, place, answer);
            return turn.thenCompose(header -> place.protect(EtcdError.MUTEX_SESSION_EXPIRED, answer)
                    .thenRun(() -> {
                        if (!answer.complete(new LockResponse(header, key))) {
                            place.leave(); // the caller cancelled the request just before the lock was acquired
                        }
                    }));
        });
    }

    private CompletableFuture<ResponseHeader> awaitOwnership(
            Bytes name, WaiterKey place, CompletableFuture<LockResponse> answer) {
        return queue.awaitTurn(name, place.createRevision - 1, answer)
                .thenCompose(turn ->
                        queue.requireKey(place.key, place.createRevision, EtcdError.MUTEX_SESSION_EXPIRED, answer))
                .whenComplete((header, failure) -> {
                    if (failure != null && !leavesKey(EtcdException.causeOf(failure))) {
                        place.leave();
                    }
                });
    }

    /** Returns whether a failed call must not delete its key, because the client's retry may be using it. */
    private static boolean leavesKey(Throwable failure) {
        return failure instanceof EtcdException known
                && (known.is(EtcdError.STOPPED) || known.is(EtcdError.MUTEX_SESSION_EXPIRED));
    }

    @Override
    public CompletableFuture<UnlockResponse> unlock(Bytes key) {
        return kv.deleteRange(DeleteRangeRequest.of(KeyRange.single(key)))
                .thenApply(deleted -> new UnlockResponse(deleted.header()))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(KeyQueue.toClientError(failure)));
    }
}
