/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.model.CampaignResponse;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.Leader;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.ProclaimResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResignResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.platform.FaultHandler;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/**
 * Elections as queues of keys. The value of a key is what its candidate proclaims.
 *
 * <p>A pending campaign does not detect the expiry of its own lease. When its turn comes, it fails with
 * {@code ELECTION_NOT_LEADER}, where etcd reports a second leader. Source: etcd v3.7.1,
 * {@code client/v3/concurrency/election.go}.
 */
final class ElectionService implements Elections {
    private final Kv kv;
    private final Watches watches;
    private final KeyQueue queue;
    private final FaultHandler faults;

    ElectionService(Kv kv, Watches watches, KeyQueue queue, FaultHandler faults) {
        this.kv = kv;
        this.watches = watches;
        this.queue = queue;
        this.faults = faults;
    }

    @Override
    public CompletableFuture<CampaignResponse> campaign(Bytes name, long lease, Bytes value) {
        CompletableFuture<CampaignResponse> result = new CompletableFuture<>();
        queue.leaseOrNew(lease)
                .thenCompose(granted -> enterQueue(name, granted, value, result))
                .whenComplete((answered, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(KeyQueue.toClientError(failure));
                    }
                });
        return result;
    }

    private CompletableFuture<Void> enterQueue(
            Bytes name, long lease, Bytes value, CompletableFuture<CampaignResponse> result) {
        Bytes key = KeyQueue.key(name, lease);
        TxnRequest enter = new TxnRequest(
                List.of(Compare.number(key, CompareTarget.CREATE, CompareResult.EQUAL, 0)),
                List.of(PutRequest.of(key, value).withLease(lease)),
                List.of(RangeRequest.of(key)));
        return kv.txn(enter).thenCompose(entered -> {
            KeyValue present = KeyQueue.existingKey(entered);
            WaiterKey place = queue.placeOf(name, key, entered);
            long createRevision = place.createRevision;
            Leader leader = new Leader(name, key, createRevision, lease);
            CompletableFuture<?> proclaimed = present == null || present.value().equals(value)
                    ? CompletableFuture.completedFuture(null)
                    : replaceValue(leader, value, place);
            return proclaimed
                    .thenCompose(done -> queue.awaitTurn(name, createRevision - 1, result))
                    .thenCompose(turn -> queue.requireKey(key, createRevision, EtcdError.ELECTION_NOT_LEADER, result))
                    .whenComplete((turn, failure) -> {
                        if (failure != null && result.isDone()) {
                            place.leave();
                        }
                    })
                    .thenCompose(turn -> place.protect(EtcdError.ELECTION_NOT_LEADER, result))
                    .thenRun(() -> {
                        if (!result.complete(new CampaignResponse(entered.header(), leader))) {
                            place.leave(); // the caller cancelled the campaign just before it was won
                        }
                    });
        });
    }

    private CompletableFuture<TxnResponse> replaceValue(Leader leader, Bytes value, WaiterKey place) {
        return executeIfOwner(leader, PutRequest.of(leader.key(), value).withLease(leader.lease()))
                .thenCompose(ElectionService::requireLeader)
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        place.leave();
                    }
                });
    }

    private static DeleteRangeRequest deletion(Bytes key) {
        return DeleteRangeRequest.of(KeyRange.single(key));
    }

    private CompletableFuture<TxnResponse> executeIfOwner(Leader leader, RequestOp op) {
        return kv.txn(new TxnRequest(
                List.of(Compare.number(leader.key(), CompareTarget.CREATE, CompareResult.EQUAL, leader.revision())),
                List.of(op),
                List.of()));
    }

    private static CompletableFuture<TxnResponse> requireLeader(TxnResponse response) {
        return response.succeeded()
                ? CompletableFuture.completedFuture(response)
                : CompletableFuture.failedFuture(EtcdError.ELECTION_NOT_LEADER.exception());
    }

    @Override
    public CompletableFuture<ProclaimResponse> proclaim(Leader leader, Bytes value) {
        return queue.leaseOrNew(leader.lease())
                .thenCompose(lease -> executeIfOwner(
                        leader, PutRequest.of(leader.key(), value).withLease(lease)))
                .thenCompose(ElectionService::requireLeader)
                .thenApply(changed -> new ProclaimResponse(changed.header()))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(KeyQueue.toClientError(failure)));
    }

    @Override
    public CompletableFuture<ResignResponse> resign(Leader leader) {
        return executeIfOwner(leader, deletion(leader.key()))
                .thenApply(changed -> new ResignResponse(changed.header()))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(KeyQueue.toClientError(failure)));
    }

    @Override
    public CompletableFuture<LeaderResponse> leader(Bytes name) {
        return kv.range(KeyQueue.first(name))
                .thenApply(found -> {
                    if (found.kvs().isEmpty()) {
                        throw EtcdError.ELECTION_NO_LEADER.exception();
                    }
                    return new LeaderResponse(found.header(), found.kvs().get(0));
                })
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(KeyQueue.toClientError(failure)));
    }

    @Override
    public Observation observe(Bytes name, Observer observer) {
        LeaderObservation observation = new LeaderObservation(queue, watches, name, observer, faults);
        observation.start(kv.range(KeyQueue.first(name)));
        return () -> observation.end(new CancellationException());
    }
}
