/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Repeats a read at other members if its response is older than one that a client has received before.
 *
 * <p>Source: etcd v3.7.1, {@code client/v3/ordering}.
 *
 * @param kv service of the members; uses them in turn
 * @param latestRevision latest revision of any response, shared by all callers
 */
record OrderedKv(Kv kv, AtomicLong latestRevision) implements Kv {
    private static final int ATTEMPTS_MAX = 15;

    @Override
    public Kv within(ResponseMemory memory) {
        return new OrderedKv(kv.within(memory), latestRevision);
    }

    @Override
    public CompletableFuture<RangeResponse> range(RangeRequest request) {
        return range(request, latestRevision.get(), 1);
    }

    private CompletableFuture<RangeResponse> range(RangeRequest request, long revisionMin, int attempt) {
        return kv.range(request).thenCompose(response -> {
            long revision = response.header().revision();
            if (revision >= revisionMin) {
                latestRevision.accumulateAndGet(revision, Math::max);
                return CompletableFuture.completedFuture(response);
            }
            return attempt < ATTEMPTS_MAX
                    ? range(request, revisionMin, attempt + 1)
                    : CompletableFuture.failedFuture(new EtcdException(
                            StatusCode.UNKNOWN,
                            "etcdclient: no cluster members have a revision higher than the previously received"
                                    + " revision"));
        });
    }

    @Override
    public CompletableFuture<RangeStream> rangeStream(RangeRequest request) {
        return kv.rangeStream(request);
    }

    @Override
    public CompletableFuture<PutResponse> put(PutRequest request) {
        return kv.put(request);
    }

    @Override
    public CompletableFuture<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
        return kv.deleteRange(request);
    }

    @Override
    public CompletableFuture<TxnResponse> txn(TxnRequest request) {
        return kv.txn(request);
    }

    @Override
    public CompletableFuture<CompactionResponse> compact(CompactionRequest request) {
        return kv.compact(request);
    }
}
