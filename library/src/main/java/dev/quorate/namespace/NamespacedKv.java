/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.namespace;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keys of a namespace.
 *
 * @param kv all keys
 * @param streams whether range streams are in the namespace too
 */
record NamespacedKv(Kv kv, Namespace namespace, boolean streams) implements Kv {
    /** With the prefix, an empty key would name the prefix itself. */
    private static <A> CompletableFuture<A> requireKey(Bytes key, Supplier<CompletableFuture<A>> request) {
        return key.isEmpty() ? CompletableFuture.failedFuture(EtcdError.EMPTY_KEY.exception()) : request.get();
    }

    @Override
    public Kv within(ResponseMemory memory) {
        return new NamespacedKv(kv.within(memory), namespace, streams);
    }

    @Override
    public CompletableFuture<RangeResponse> range(RangeRequest request) {
        return requireKey(
                request.range().key(), () -> Namespace.map(kv.range(namespace.add(request)), namespace::remove));
    }

    @Override
    public CompletableFuture<RangeStream> rangeStream(RangeRequest request) {
        if (!streams) {
            return kv.rangeStream(request);
        }
        return requireKey(
                request.range().key(), () -> Namespace.map(kv.rangeStream(namespace.add(request)), this::remove));
    }

    private RangeStream remove(RangeStream chunks) {
        return new RangeStream() {
            @Override
            public @Nullable RangeResponse next() {
                RangeResponse chunk = chunks.next();
                return chunk == null ? null : namespace.remove(chunk);
            }

            @Override
            public void close() {
                chunks.close();
            }
        };
    }

    @Override
    public CompletableFuture<PutResponse> put(PutRequest request) {
        return requireKey(request.key(), () -> Namespace.map(kv.put(namespace.add(request)), namespace::remove));
    }

    @Override
    public CompletableFuture<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
        return requireKey(
                request.range().key(), () -> Namespace.map(kv.deleteRange(namespace.add(request)), namespace::remove));
    }

    @Override
    public CompletableFuture<TxnResponse> txn(TxnRequest request) {
        return Namespace.map(kv.txn(namespace.add(request)), namespace::remove);
    }

    @Override
    public CompletableFuture<CompactionResponse> compact(CompactionRequest request) {
        return kv.compact(request);
    }
}
