/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.KvMessages;
import dev.quorate.api.message.ResponseMessages;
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

/** Key-value service of the members. */
record RemoteKv(Calls calls) implements Kv {
    private static final String SERVICE = "etcdserverpb.KV/";

    @Override
    public Kv within(ResponseMemory memory) {
        return new RemoteKv(calls.within(memory));
    }

    @Override
    public CompletableFuture<RangeResponse> range(RangeRequest request) {
        return calls.unary(SERVICE + "Range", writer -> KvMessages.write(writer, request), ResponseMessages::range);
    }

    @Override
    public CompletableFuture<RangeStream> rangeStream(RangeRequest request) {
        return CompletableFuture.failedFuture(new EtcdException(
                StatusCode.UNIMPLEMENTED, "RangeStream is not supported by the gRPC proxy")); // as in etcd
    }

    @Override
    public CompletableFuture<PutResponse> put(PutRequest request) {
        return calls.unary(SERVICE + "Put", writer -> KvMessages.write(writer, request), ResponseMessages::put);
    }

    @Override
    public CompletableFuture<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
        return calls.unary(
                SERVICE + "DeleteRange", writer -> KvMessages.write(writer, request), ResponseMessages::deleteRange);
    }

    @Override
    public CompletableFuture<TxnResponse> txn(TxnRequest request) {
        return calls.unary(SERVICE + "Txn", writer -> KvMessages.write(writer, request), ResponseMessages::txn);
    }

    @Override
    public CompletableFuture<CompactionResponse> compact(CompactionRequest request) {
        return calls.unary(
                SERVICE + "Compact", writer -> KvMessages.write(writer, request), ResponseMessages::compaction);
    }
}
