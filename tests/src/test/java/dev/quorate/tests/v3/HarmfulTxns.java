/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Transactions that real etcd 3.7.1 accepts and then fails to process. A transaction must not change a key twice, but
 * the check in etcd ignores deletions whose range has no end. Quorate accepts the same transactions and processes them.
 */
final class HarmfulTxns {
    private HarmfulTxns() {}

    /**
     * Returns whether a put uses the previous value or lease of a key that the same transaction deletes with such a
     * range. Real etcd crashes, and again at each restart.
     */
    static boolean breaksApply(TxnRequest txn) {
        return anyOp(txn, HarmfulTxns::isOpenDeletion)
                && anyOp(txn, op -> op.hasRequestPut() && needsPrevious(op.getRequestPut()));
    }

    /**
     * Returns whether a put follows such a deletion. Real etcd fails if the store is later compacted at exactly this
     * revision.
     */
    static boolean breaksCompaction(TxnRequest txn) {
        return anyOp(txn, HarmfulTxns::isOpenDeletion) && anyOp(txn, RequestOp::hasRequestPut);
    }

    private static boolean isOpenDeletion(RequestOp op) {
        return op.hasRequestDeleteRange()
                && op.getRequestDeleteRange().getRangeEnd().equals(GeneratorState.FROM_KEY);
    }

    private static boolean needsPrevious(PutRequest put) {
        return put.getIgnoreValue() || put.getIgnoreLease();
    }

    private static boolean anyOp(TxnRequest txn, Predicate<RequestOp> wanted) {
        return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .anyMatch(op -> wanted.test(op) || (op.hasRequestTxn() && anyOp(op.getRequestTxn(), wanted)));
    }
}
