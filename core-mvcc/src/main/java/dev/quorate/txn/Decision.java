/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.txn;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.mvcc.ReadView;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The branches that a transaction takes, including nested transactions. All compares are evaluated against the state
 * before the first operation.
 *
 * @param succeeded whether all compares were true
 * @param ops the operations of the chosen branch
 * @param nested the decisions of the nested transactions among the operations, in order
 */
record Decision(boolean succeeded, List<RequestOp> ops, List<Decision> nested) {
    /** Placeholder for a missing key in all compares except those of the value. */
    private static final KeyValue ABSENT = new KeyValue(Bytes.EMPTY, 0, 0, 0, Bytes.EMPTY, 0);

    static Decision of(ReadView view, TxnRequest request) {
        boolean succeeded = true;
        for (Compare compare : request.compares()) {
            if (!holds(view, compare)) {
                succeeded = false;
                break;
            }
        }
        List<RequestOp> ops = succeeded ? request.success() : request.failure();
        List<Decision> nested = new ArrayList<>(0);
        for (RequestOp op : ops) {
            if (op instanceof TxnRequest txn) {
                nested.add(of(view, txn));
            }
        }
        return new Decision(succeeded, ops, nested);
    }

    List<RequestOp> flatten(List<RequestOp> into) {
        int next = 0;
        for (RequestOp op : ops) {
            if (op instanceof TxnRequest) {
                nested.get(next++).flatten(into);
            } else {
                into.add(op);
            }
        }
        return into;
    }

    private static boolean holds(ReadView view, Compare compare) {
        boolean withRecords = compare.target() == CompareTarget.VALUE || compare.target() == CompareTarget.LEASE;
        ReadView.Outcome outcome = view.test(compare.range(), withRecords, kv -> holds(compare, kv));
        if (outcome == ReadView.Outcome.ABSENT) {
            return compare.target() != CompareTarget.VALUE && holds(compare, ABSENT);
        }
        return outcome == ReadView.Outcome.PASSED;
    }

    private static boolean holds(Compare compare, KeyValue kv) {
        return switch (compare.target()) {
            case VERSION -> isMet(compare, Long.compare(kv.version(), compare.number()));
            case CREATE -> isMet(compare, Long.compare(kv.createRevision(), compare.number()));
            case MOD -> isMet(compare, Long.compare(kv.modRevision(), compare.number()));
            case LEASE -> isMet(compare, Long.compare(kv.lease(), compare.number()));
            case VALUE -> isMet(compare, kv.value().compareTo(compare.value()));
            case UNRECOGNIZED -> isMet(compare, 0);
        };
    }

    private static boolean isMet(Compare compare, int order) {
        return switch (compare.result()) {
            case EQUAL -> order == 0;
            case NOT_EQUAL -> order != 0;
            case GREATER -> order > 0;
            case LESS -> order < 0;
            case UNRECOGNIZED -> true;
        };
    }

    /**
     * Checks that every operation can be executed.
     *
     * @param view the state before the first operation
     * @param puts additional check for each put
     * @throws dev.quorate.api.error.EtcdException for the first operation that would fail
     */
    void check(ReadView view, PutCheck puts) {
        new DryRun(view, puts).check(this);
    }

    /** Checks a put, and throws if it would fail. */
    @FunctionalInterface
    interface PutCheck {
        void check(PutRequest request);
    }

    /** Goes through the operations in order without executing them, and tracks which keys they delete. */
    private static final class DryRun {
        private final ReadView view;
        private final PutCheck puts;
        private final KeyIntervals deleted = new KeyIntervals();
        private final NavigableSet<Bytes> putSince = new TreeSet<>(); // deleted keys that were put again

        DryRun(ReadView view, PutCheck puts) {
            this.view = view;
            this.puts = puts;
        }

        void check(Decision decision) {
            int nested = 0;
            for (RequestOp op : decision.ops()) {
                switch (op) {
                    case RangeRequest range -> check(range);
                    case PutRequest put -> check(put);
                    case DeleteRangeRequest delete -> delete(delete.range());
                    case TxnRequest _ -> check(decision.nested().get(nested++));
                    case EmptyOp _ -> {}
                }
            }
        }

        private void check(RangeRequest range) {
            // Unlike in a separate range request, a negative revision counts as compacted, as in etcd.
            if (range.revision() > view.revision()) {
                throw EtcdError.FUTURE_REV.exception();
            }
            if (range.revision() != 0 && view.isCompacted(range.revision())) {
                throw EtcdError.COMPACTED.exception();
            }
        }

        private void check(PutRequest put) {
            puts.check(put);
            Bytes key = put.key();
            if ((put.ignoreValue() || put.ignoreLease()) && (!view.exists(key) || isDeleted(key))) {
                throw EtcdError.KEY_NOT_FOUND.exception();
            }
            if (!deleted.isEmpty()) {
                putSince.add(key);
            }
        }

        private void delete(KeyRange range) {
            deleted.add(range);
            if (range.isSingle()) {
                putSince.remove(range.key());
            } else if (range.isFromKey()) {
                putSince.tailSet(range.key()).clear();
            } else if (!range.isEmpty()) {
                putSince.subSet(range.key(), range.end()).clear();
            }
        }

        private boolean isDeleted(Bytes key) {
            return deleted.contains(key) && !putSince.contains(key);
        }
    }
}
