/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Answers serializable reads from the cache. Thread-safe.
 *
 * <p>Reads with a token always go to a member, because the cache does not know the permissions of users.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/grpcproxy/kv.go}.
 *
 * @param kv service of the members
 * @param cache responses to earlier reads
 * @param readsCached whether reads use the cache
 * @param metrics counts hits and misses
 */
record CachedKv(Kv kv, KvCache cache, boolean readsCached, ProxyMetrics metrics) implements Kv {
    @Override
    public Kv within(ResponseMemory memory) {
        return new CachedKv(kv.within(memory), cache, readsCached, metrics);
    }

    @Override
    public CompletableFuture<RangeResponse> range(RangeRequest request) {
        if (!readsCached) {
            return kv.range(request);
        }
        RangeRequest serializable = request.serializable()
                ? request
                : request.toBuilder().serializable(true).build();
        if (request.serializable()) {
            RangeResponse known;
            try {
                known = cache.get(request);
            } catch (RuntimeException e) {
                metrics.hit();
                return CompletableFuture.failedFuture(e);
            }
            if (known != null) {
                metrics.hit();
                return CompletableFuture.completedFuture(known);
            }
            metrics.miss();
        }
        long began = cache.now();
        CompletableFuture<RangeResponse> response = kv.range(request);
        response.thenAccept(complete -> cache.add(serializable, complete, began));
        return response; // not the future of the cache, so that a client can cancel the call
    }

    @Override
    public CompletableFuture<RangeStream> rangeStream(RangeRequest request) {
        return CompletableFuture.failedFuture(new EtcdException(
                StatusCode.UNIMPLEMENTED, "RangeStream is not supported by the gRPC proxy")); // as in etcd
    }

    @Override
    public CompletableFuture<PutResponse> put(PutRequest request) {
        return invalidate(List.of(KeyRange.single(request.key())), kv.put(request), PutResponse::header);
    }

    @Override
    public CompletableFuture<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
        return invalidate(List.of(request.range()), kv.deleteRange(request), DeleteRangeResponse::header);
    }

    @Override
    public CompletableFuture<TxnResponse> txn(TxnRequest request) {
        List<KeyRange> changed = new ArrayList<>();
        collect(request, changed);
        return invalidate(changed, kv.txn(request), TxnResponse::header);
    }

    /** Adds the keys that an operation may change, and those of its conditions, whose cached values may be old. */
    private static void collect(RequestOp operation, List<KeyRange> changed) {
        switch (operation) {
            case PutRequest put -> changed.add(KeyRange.single(put.key()));
            case DeleteRangeRequest delete -> changed.add(delete.range());
            case TxnRequest txn -> {
                txn.compares().stream().map(Compare::range).forEach(changed::add);
                txn.success().forEach(each -> collect(each, changed));
                txn.failure().forEach(each -> collect(each, changed));
            }
            case RangeRequest _, EmptyOp _ -> {}
        }
    }

    /** Invalidates the cache before the client gets the response, also after a failure with an unknown outcome. */
    private <A> CompletableFuture<A> invalidate(
            List<KeyRange> changed, CompletableFuture<A> response, Function<A, ResponseHeader> header) {
        return response.whenComplete((complete, failure) -> cache.invalidate(
                        changed, failure == null ? header.apply(complete).revision() : 0))
                .copy(); // a stage that its caller cancels skips its action
    }

    @Override
    public CompletableFuture<CompactionResponse> compact(CompactionRequest request) {
        return kv.compact(request).thenApply(response -> {
            cache.compact(request.revision());
            return response;
        });
    }
}
