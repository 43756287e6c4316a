/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The key of one {@code Lock} or {@code Campaign} call. Calls with the same lease share a key, and an outage can delay
 * the deletion by a cancelled call until its retry has won. The next waiter would then win too.
 *
 * <p>So a key that is first in its queue is deleted only by the call that has created it, and only while it is
 * unchanged. Any other call prevents that deletion before it wins: in memory if the creator ran on the same member, and
 * otherwise by writing the key again.
 */
final class WaiterKey {
    private enum Use {
        EXCLUSIVE,
        SHARED,
        ABANDONED
    }

    /** The keys that the latest calls on one member have created, by their create revisions. Thread-safe. */
    static final class Created {
        private static final int COUNT_MAX = 1024;

        private final Map<Long, AtomicReference<Use>> uses = new LinkedHashMap<>();

        private synchronized void add(long revision, AtomicReference<Use> use) {
            uses.put(revision, use);
            if (uses.size() > COUNT_MAX) {
                uses.remove(uses.keySet().iterator().next());
            }
        }

        /** Returns false if the creator is unknown, or has already sent its deletion. */
        private synchronized boolean share(long revision) {
            AtomicReference<Use> use = uses.get(revision);
            return use != null && use.compareAndExchange(Use.EXCLUSIVE, Use.SHARED) != Use.ABANDONED;
        }
    }

    final Bytes key;
    final long createRevision;

    private final Kv kv;
    private final Created created;
    private final Bytes name;
    private final @Nullable KeyValue adopted;
    private final AtomicReference<Use> use = new AtomicReference<>(Use.EXCLUSIVE);

    /** @param adopted the key if it existed already; otherwise the call has created it at {@code revision} */
    WaiterKey(Kv kv, Created created, Bytes name, Bytes key, @Nullable KeyValue adopted, long revision) {
        this.kv = kv;
        this.created = created;
        this.name = name;
        this.key = key;
        this.adopted = adopted;
        createRevision = adopted == null ? revision : adopted.createRevision();
        if (adopted == null) {
            created.add(revision, use);
        }
    }

    /** Called when the key is first, before the call wins. Fails with the given error if the key is gone. */
    CompletableFuture<?> protect(EtcdError lost, CompletableFuture<?> call) {
        if (adopted == null
                || call.isDone()
                || adopted.modRevision() != createRevision
                || created.share(createRevision)) {
            return CompletableFuture.completedFuture(null);
        }
        RequestOp rewrite = PutRequest.of(key, adopted.value()).withLease(adopted.lease());
        return kv.txn(ifPresent(ifUnchanged(rewrite, List.of()))).thenAccept(response -> {
            if (!response.succeeded()) {
                throw lost.exception();
            }
        });
    }

    /** Deletes the key of a call that has failed or was cancelled, unless another call may have won with it. */
    void leave() {
        RequestOp deletion = DeleteRangeRequest.of(KeyRange.single(key));
        Compare first = new Compare(
                CompareTarget.CREATE,
                CompareResult.GREATER,
                KeyRange.prefix(KeyQueue.prefix(name)),
                createRevision - 1,
                Bytes.EMPTY);
        TxnRequest unlessFirst = ifPresent(new TxnRequest(List.of(first), List.of(), List.of(deletion)));
        boolean exclusive = adopted == null && use.compareAndSet(Use.EXCLUSIVE, Use.ABANDONED);
        kv.txn(exclusive ? ifUnchanged(deletion, List.of(unlessFirst)) : unlessFirst);
    }

    private TxnRequest ifPresent(RequestOp then) {
        return new TxnRequest(isCreateRevision(CompareTarget.CREATE), List.of(then), List.of());
    }

    private TxnRequest ifUnchanged(RequestOp then, List<RequestOp> otherwise) {
        return new TxnRequest(isCreateRevision(CompareTarget.MOD), List.of(then), otherwise);
    }

    private List<Compare> isCreateRevision(CompareTarget target) {
        return List.of(Compare.number(key, target, CompareResult.EQUAL, createRevision));
    }
}
