/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.rpc;

import static dev.quorate.api.rpc.Method.IDEMPOTENT;
import static dev.quorate.api.rpc.Method.NOT_IDEMPOTENT;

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
import dev.quorate.api.rpc.Method.Codec;
import org.apiguardian.api.API;

/** The RPCs of {@code etcdserverpb.KV}. */
@API(status = API.Status.INTERNAL)
public final class KvMethods {
    private static final Codec<RangeRequest> RANGE_REQUEST = new Codec<>(KvMessages::range, KvMessages::write);

    public static final Method<RangeRequest, RangeResponse> RANGE = Method.unary(
            "etcdserverpb.KV/Range",
            "/v3/kv/range",
            IDEMPOTENT,
            RANGE_REQUEST,
            new Codec<>(ResponseMessages::range, ResponseMessages::write));

    public static final Method<RangeRequest, RangeResponse> RANGE_STREAM = Method.serverStream(
            "etcdserverpb.KV/RangeStream",
            "/v3/kv/rangestream",
            IDEMPOTENT,
            RANGE_REQUEST,
            new Codec<>(ResponseMessages::chunk, ResponseMessages::writeChunk));

    public static final Method<PutRequest, PutResponse> PUT = Method.unary(
            "etcdserverpb.KV/Put",
            "/v3/kv/put",
            NOT_IDEMPOTENT,
            new Codec<>(KvMessages::put, KvMessages::write),
            new Codec<>(ResponseMessages::put, ResponseMessages::write));

    public static final Method<DeleteRangeRequest, DeleteRangeResponse> DELETE_RANGE = Method.unary(
            "etcdserverpb.KV/DeleteRange",
            "/v3/kv/deleterange",
            NOT_IDEMPOTENT,
            new Codec<>(KvMessages::deleteRange, KvMessages::write),
            new Codec<>(ResponseMessages::deleteRange, ResponseMessages::write));

    public static final Method<TxnRequest, TxnResponse> TXN = Method.unary(
            "etcdserverpb.KV/Txn",
            "/v3/kv/txn",
            NOT_IDEMPOTENT,
            new Codec<>(KvMessages::txn, KvMessages::write),
            new Codec<>(ResponseMessages::txn, ResponseMessages::write));

    public static final Method<CompactionRequest, CompactionResponse> COMPACT = Method.unary(
            "etcdserverpb.KV/Compact",
            "/v3/kv/compaction",
            NOT_IDEMPOTENT,
            new Codec<>(KvMessages::compaction, KvMessages::write),
            new Codec<>(ResponseMessages::compaction, ResponseMessages::write));

    private KvMethods() {}
}
