/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.txn;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.message.KvMessages;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.api.model.TxnRequest;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.apiguardian.api.API;

/**
 * Checks KV requests before they are proposed. Every method throws {@link dev.quorate.api.error.EtcdException} with the
 * code and message of etcd if the request is invalid. Immutable.
 */
@API(status = API.Status.INTERNAL)
public final class TxnChecks {
    private final int opsMax;

    /**
     * Creates the checks.
     *
     * @param opsMax maximum number of compares, and of operations in a branch, of a transaction
     */
    public TxnChecks(int opsMax) {
        this.opsMax = opsMax;
    }

    public void check(RangeRequest request) {
        checkKey(request.range().key());
        if (request.sortOrder() == SortOrder.UNRECOGNIZED || request.sortTarget() == SortTarget.UNRECOGNIZED) {
            throw EtcdError.INVALID_SORT_OPTION.exception();
        }
    }

    /** Checks a range request that is answered by a stream. */
    public void checkStream(RangeRequest request) {
        check(request);
        boolean defaultOrder = request.sortOrder() == SortOrder.NONE
                || (request.sortTarget() == SortTarget.KEY && request.sortOrder() == SortOrder.ASCEND);
        if (!defaultOrder) {
            throw EtcdError.STREAM_SORT_UNSUPPORTED.exception();
        }
        if (request.minModRevision() != 0
                || request.maxModRevision() != 0
                || request.minCreateRevision() != 0
                || request.maxCreateRevision() != 0) {
            throw EtcdError.STREAM_FILTER_UNSUPPORTED.exception();
        }
    }

    public void check(PutRequest request) {
        checkKey(request.key());
        if (request.ignoreValue() && !request.value().isEmpty()) {
            throw EtcdError.VALUE_PROVIDED.exception();
        }
        if (request.ignoreLease() && request.lease() != 0) {
            throw EtcdError.LEASE_PROVIDED.exception();
        }
    }

    public void check(DeleteRangeRequest request) {
        checkKey(request.range().key());
    }

    /** Checks a transaction, including nested ones. */
    public void check(TxnRequest request) {
        check(request, opsMax, 0);
        Branch.of(request.success());
        Branch.of(request.failure());
    }

    private void check(TxnRequest request, int budget, int depth) {
        int ops = Math.max(
                request.compares().size(),
                Math.max(request.success().size(), request.failure().size()));
        if (ops > budget || depth > KvMessages.TXN_DEPTH_MAX) { // no member could decode a deeper entry
            throw EtcdError.TOO_MANY_OPS.exception();
        }
        for (Compare compare : request.compares()) {
            checkKey(compare.range().key());
        }
        check(request.success(), budget - ops, depth);
        check(request.failure(), budget - ops, depth);
    }

    private void check(List<RequestOp> ops, int budget, int depth) {
        for (RequestOp op : ops) {
            switch (op) {
                case RangeRequest range -> check(range);
                case PutRequest put -> check(put);
                case DeleteRangeRequest delete -> check(delete);
                case TxnRequest txn -> check(txn, budget, depth + 1);
                case EmptyOp _ -> throw EtcdError.KEY_NOT_FOUND.exception();
            }
        }
    }

    private static void checkKey(Bytes key) {
        if (key.isEmpty()) {
            throw EtcdError.EMPTY_KEY.exception();
        }
    }

    /** Merges the smaller set into the larger one and returns it. Neither argument may be used afterwards. */
    static NavigableSet<Bytes> union(NavigableSet<Bytes> one, NavigableSet<Bytes> other) {
        boolean swapped = one.size() < other.size();
        NavigableSet<Bytes> larger = swapped ? other : one;
        larger.addAll(swapped ? one : other);
        return larger;
    }

    /**
     * The keys that a branch puts and deletes, including nested transactions.
     *
     * <p>A transaction must not put a key twice, or put and delete it. As in etcd, three cases are not detected:
     * deletions of all keys from a start key on; two branches that exclude each other and put the same key; and a
     * nested transaction that deletes a key which an earlier nested one puts (the opposite order is detected).
     */
    private static final class Branch {
        private NavigableSet<Bytes> puts = new TreeSet<>();
        private KeyIntervals deletes = new KeyIntervals();

        static Branch of(List<RequestOp> ops) {
            Branch branch = new Branch();
            for (RequestOp op : ops) {
                if (op instanceof DeleteRangeRequest delete && !delete.range().isFromKey()) {
                    branch.deletes.add(delete.range());
                }
            }
            for (RequestOp op : ops) {
                if (op instanceof TxnRequest txn) {
                    branch.nest(of(txn.success()), of(txn.failure()));
                }
            }
            for (RequestOp op : ops) {
                if (op instanceof PutRequest put
                        && (!branch.puts.add(put.key()) || branch.deletes.contains(put.key()))) {
                    throw EtcdError.DUPLICATE_KEY.exception();
                }
            }
            return branch;
        }

        /**
         * Adds a nested transaction. Merges the smaller set into the larger one, because deep nesting would take
         * quadratic time otherwise.
         */
        private void nest(Branch success, Branch failure) {
            NavigableSet<Bytes> nested = union(success.puts, failure.puts);
            boolean deleted = deletes.containsAny(nested);
            int distinct = puts.size() + nested.size();
            puts = union(puts, nested);
            if (deleted || puts.size() < distinct) {
                throw EtcdError.DUPLICATE_KEY.exception();
            }
            deletes = KeyIntervals.union(deletes, KeyIntervals.union(success.deletes, failure.deletes));
        }
    }
}
