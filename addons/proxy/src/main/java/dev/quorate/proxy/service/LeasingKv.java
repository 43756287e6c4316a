/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Key-value service that follows the protocol of {@link Leasing}. Thread-safe.
 *
 * @param leasing claims of this proxy
 * @param kv service of the members, for one caller
 * @param memory counts the responses to claims
 * @param readsCached whether reads use claims
 */
record LeasingKv(Leasing leasing, Kv kv, ResponseMemory memory, boolean readsCached) implements Kv {
    @Override
    public Kv within(ResponseMemory reservation) {
        return new LeasingKv(leasing, kv.within(reservation), reservation, readsCached);
    }

    @Override
    public CompletableFuture<RangeResponse> range(RangeRequest request) {
        LeasingSession session = leasing.session();
        if (session == null || !readsCached || !isClaimable(request)) {
            return kv.range(request);
        }
        RangeResponse cached = session.cached(request.range().key());
        if (cached != null) {
            return CompletableFuture.completedFuture(respond(request, cached));
        }
        return request.serializable() // needs no quorum, unlike a claim
                ? kv.range(request)
                : session.claim(request.range().key(), memory).thenApply(value -> respond(request, value));
    }

    private static RangeResponse respond(RangeRequest request, RangeResponse value) {
        return new RangeResponse(value.header(), select(request, value.kvs()), false, value.count());
    }

    /** Returns whether a request reads the current value of one key that is not itself a claim. */
    private boolean isClaimable(RangeRequest request) {
        Bytes key = request.range().key();
        return !key.isEmpty()
                && !key.startsWith(leasing.claims().prefix())
                && request.toBuilder()
                        .limit(0)
                        .serializable(false)
                        .keysOnly(false)
                        .countOnly(false)
                        .build()
                        .equals(RangeRequest.of(key));
    }

    private static KeyValues select(RangeRequest request, KeyValues found) {
        if (request.countOnly() || found.isEmpty()) {
            return KeyValues.EMPTY;
        } else if (request.keysOnly()) {
            KeyValue kv = found.get(0);
            return KeyValues.of(List.of(new KeyValue(
                    kv.key(), kv.createRevision(), kv.modRevision(), kv.version(), Bytes.EMPTY, kv.lease())));
        }
        return found;
    }

    @Override
    public CompletableFuture<RangeStream> rangeStream(RangeRequest request) {
        return kv.rangeStream(request);
    }

    @Override
    public CompletableFuture<PutResponse> put(PutRequest request) {
        return UnclaimedWrite.send(
                leasing, kv, request, (header, put) -> new PutResponse(header, ((PutResponse) put).prevKv()));
    }

    @Override
    public CompletableFuture<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
        return UnclaimedWrite.send(leasing, kv, request, (header, response) -> {
            DeleteRangeResponse deletion = (DeleteRangeResponse) response;
            return new DeleteRangeResponse(header, deletion.deleted(), deletion.prevKvs());
        });
    }

    @Override
    public CompletableFuture<TxnResponse> txn(TxnRequest request) {
        if (UnclaimedWrite.writtenRanges(request).findAny().isEmpty()) {
            return kv.txn(request);
        }
        return UnclaimedWrite.send(leasing, kv, request, (header, response) -> {
            TxnResponse txn = (TxnResponse) response;
            return new TxnResponse(header, txn.succeeded(), txn.responses());
        });
    }

    @Override
    public CompletableFuture<CompactionResponse> compact(CompactionRequest request) {
        return kv.compact(request);
    }
}
