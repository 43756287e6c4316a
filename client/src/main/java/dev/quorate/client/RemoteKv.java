/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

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
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.rpc.KvMethods;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Key-value service of a remote cluster. */
record RemoteKv(Calls calls) implements Kv {
    @Override
    public Kv within(ResponseMemory memory) {
        return new RemoteKv(calls.within(memory));
    }

    @Override
    public CompletableFuture<RangeResponse> range(RangeRequest request) {
        return calls.call(KvMethods.RANGE, request, true, !request.serializable());
    }

    @Override
    public CompletableFuture<RangeStream> rangeStream(RangeRequest request) {
        return Download.range(calls, request);
    }

    @Override
    public CompletableFuture<PutResponse> put(PutRequest request) {
        return calls.call(KvMethods.PUT, request);
    }

    @Override
    public CompletableFuture<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
        return calls.call(KvMethods.DELETE_RANGE, request);
    }

    @Override
    public CompletableFuture<TxnResponse> txn(TxnRequest request) {
        return calls.call(KvMethods.TXN, request, onlyReads(request, false), !onlyReads(request, true));
    }

    @Override
    public CompletableFuture<CompactionResponse> compact(CompactionRequest request) {
        return calls.call(KvMethods.COMPACT, request);
    }

    /** Returns whether all operations are ranges, and serializable ones if that is asked. */
    private static boolean onlyReads(TxnRequest txn, boolean serializable) {
        for (List<RequestOp> branch : List.of(txn.success(), txn.failure())) {
            for (RequestOp op : branch) {
                boolean reads = op instanceof RangeRequest range
                        ? range.serializable() || !serializable
                        : op instanceof TxnRequest nested && onlyReads(nested, serializable);
                if (!reads) {
                    return false;
                }
            }
        }
        return true;
    }
}
