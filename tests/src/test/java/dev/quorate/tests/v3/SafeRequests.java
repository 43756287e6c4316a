/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.quorate.wire.etcdserverpb.DeleteRangeRequest;
import dev.quorate.wire.etcdserverpb.HashKVRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides whether a randomly damaged request can be sent without affecting the comparison of later steps. Rejected are
 * requests that crash real etcd, add keys, change keys of locks and elections, depend on an undefined sort order, or
 * ask for a hash that Quorate lost in a restart.
 */
final class SafeRequests {
    private static final Set<ByteString> KEYS = GeneratorState.allKeys();

    private SafeRequests() {}

    static boolean isSafe(Call call, GeneratorState state) {
        ByteString bytes = call.messages().get(0);
        try {
            return switch (call.method()) {
                case Call.RANGE -> isSafe(RangeRequest.parseFrom(bytes));
                case Call.PUT -> isSafe(PutRequest.parseFrom(bytes));
                case Call.DELETE_RANGE -> isSafe(DeleteRangeRequest.parseFrom(bytes));
                case Call.TXN -> isSafe(TxnRequest.parseFrom(bytes));
                case Call.HASH_KV ->
                    state.isHashable(HashKVRequest.parseFrom(bytes).getRevision());
                case Call.UNLOCK -> !bytes.toStringUtf8().contains("/");
                default -> true;
            };
        } catch (InvalidProtocolBufferException e) {
            return true; // the server rejects it
        }
    }

    private static boolean isSafe(RangeRequest range) {
        return range.getSortTargetValue() == 0
                || range.getRangeEnd().isEmpty()
                || isAtOrAfter(range.getKey(), GeneratorState.FIRST_SMALL);
    }

    private static boolean isSafe(PutRequest put) {
        return put.getKey().isEmpty() || KEYS.contains(put.getKey());
    }

    private static boolean isSafe(DeleteRangeRequest delete) {
        return delete.getKey().isEmpty() || isAtOrAfter(delete.getKey(), GeneratorState.FIRST_FREE);
    }

    private static boolean isSafe(TxnRequest txn) {
        return !HarmfulTxns.breaksApply(txn)
                && !HarmfulTxns.breaksCompaction(txn)
                && Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                        .allMatch(SafeRequests::isSafe);
    }

    private static boolean isSafe(RequestOp op) {
        return switch (op.getRequestCase()) {
            case REQUEST_RANGE -> isSafe(op.getRequestRange());
            case REQUEST_PUT -> isSafe(op.getRequestPut());
            case REQUEST_DELETE_RANGE -> isSafe(op.getRequestDeleteRange());
            case REQUEST_TXN -> isSafe(op.getRequestTxn());
            case REQUEST_NOT_SET -> true;
        };
    }

    private static boolean isAtOrAfter(ByteString key, ByteString bound) {
        return ByteString.unsignedLexicographicalComparator().compare(key, bound) >= 0;
    }
}
