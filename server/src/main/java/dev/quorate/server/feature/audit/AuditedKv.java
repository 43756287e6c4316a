/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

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
import dev.quorate.api.rpc.KvMethods;
import java.util.concurrent.CompletableFuture;

/** Key-value service that records calls. */
record AuditedKv(Kv kv, CallAudit audit) implements Kv {

    @Override
    public Kv within(ResponseMemory memory) {
        return new AuditedKv(kv.within(memory), audit);
    }

    @Override
    public CompletableFuture<RangeResponse> range(RangeRequest request) {
        CompletableFuture<RangeResponse> result = kv.range(request);
        result.whenComplete((response, failure) -> {
            if (failure != null) { // the most frequent call: prepares nothing if it succeeds
                audit.denied(Subject.ofRange(KvMethods.RANGE, request.range()), failure);
            }
        });
        return result;
    }

    @Override
    public CompletableFuture<RangeStream> rangeStream(RangeRequest request) {
        return audit.read(Subject.ofRange(KvMethods.RANGE_STREAM, request.range()), kv.rangeStream(request));
    }

    @Override
    public CompletableFuture<PutResponse> put(PutRequest request) {
        return audit.change(Subject.ofKey(KvMethods.PUT, request.key()), kv.put(request), PutResponse::header);
    }

    @Override
    public CompletableFuture<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
        return audit.change(
                Subject.ofRange(KvMethods.DELETE_RANGE, request.range()),
                kv.deleteRange(request),
                DeleteRangeResponse::header);
    }

    @Override
    public CompletableFuture<TxnResponse> txn(TxnRequest request) {
        Subject subject = Subject.ofTxn(KvMethods.TXN, request);
        return Subject.isWrite(request)
                ? audit.change(subject, kv.txn(request), TxnResponse::header)
                : audit.read(subject, kv.txn(request));
    }

    @Override
    public CompletableFuture<CompactionResponse> compact(CompactionRequest request) {
        return audit.change(
                Subject.ofNames(KvMethods.COMPACT, Long.toString(request.revision())),
                kv.compact(request),
                CompactionResponse::header);
    }
}
