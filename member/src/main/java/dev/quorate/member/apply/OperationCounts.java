/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.platform.Metrics;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apiguardian.api.API;

/**
 * Counts operations on keys like etcd. Reading a previous value and evaluating a compare count as ranges, and each
 * request with more than one operation counts as a transaction. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/storage/mvcc/metrics_txn.go}, and the reads in {@code server/etcdserver/txn}.
 */
@API(status = API.Status.INTERNAL)
public final class OperationCounts {
    private final Metrics.Counter puts;
    private final Metrics.Counter deletions;
    private final Metrics.Counter ranges;
    private final Metrics.Counter txns;
    private final AtomicLong putBytes = new AtomicLong();

    OperationCounts(Metrics metrics) {
        puts = metrics.counter("etcd_mvcc_put_total", "Total number of puts seen by this member.");
        deletions = metrics.counter("etcd_mvcc_delete_total", "Total number of deletes seen by this member.");
        ranges = metrics.counter("etcd_mvcc_range_total", "Total number of ranges seen by this member.");
        txns = metrics.counter("etcd_mvcc_txn_total", "Total number of txns seen by this member.");
        metrics.gauge(
                "etcd_debugging_mvcc_total_put_size_in_bytes",
                "The total size of put kv pairs seen by this member.",
                () -> (double) putBytes.get());
    }

    public void range() {
        ranges.add(1);
    }

    void put(PutRequest put) {
        countTxn(count(put));
    }

    void deleteRange(DeleteRangeRequest deletion) {
        countTxn(count(deletion));
    }

    /**
     * Counts a transaction. etcd evaluates the compares of a writing transaction in a separate read transaction, which
     * is counted too.
     */
    public void txn(TxnRequest request, TxnResponse response, boolean readOnly) {
        int compared = comparisons(request, response);
        ranges.add(compared);
        int operations = operations(request, response);
        if (readOnly) {
            countTxn(compared + operations);
        } else {
            countTxn(compared);
            countTxn(operations);
        }
    }

    private void countTxn(int operations) {
        if (operations > 1) {
            txns.add(1);
        }
    }

    private int count(PutRequest put) {
        puts.add(1);
        putBytes.addAndGet(put.key().length() + put.value().length());
        return readsPreviousValue(put) ? 1 + countPreviousRead() : 1;
    }

    static boolean readsPreviousValue(PutRequest put) {
        return put.prevKv() || put.ignoreValue() || put.ignoreLease();
    }

    private int count(DeleteRangeRequest deletion) {
        deletions.add(1);
        return deletion.prevKv() ? 1 + countPreviousRead() : 1;
    }

    private int countPreviousRead() {
        ranges.add(1);
        return 1;
    }

    /** Counts the evaluated compares. When they fail, the response does not say which one failed, so one is counted. */
    private static int comparisons(TxnRequest request, TxnResponse response) {
        int all = request.compares().size();
        int made = response.succeeded() ? all : Math.min(1, all);
        List<RequestOp> branch = executedBranch(request, response);
        for (int i = 0; i < branch.size() && i < response.responses().size(); i++) {
            if (branch.get(i) instanceof TxnRequest nested
                    && response.responses().get(i) instanceof TxnResponse answer) {
                made += comparisons(nested, answer);
            }
        }
        return made;
    }

    private static List<RequestOp> executedBranch(TxnRequest request, TxnResponse response) {
        return response.succeeded() ? request.success() : request.failure();
    }

    /** Counts the operations of the executed branch. */
    private int operations(TxnRequest request, TxnResponse response) {
        List<RequestOp> branch = executedBranch(request, response);
        List<ResponseOp> answers = response.responses();
        int done = 0;
        for (int i = 0; i < branch.size() && i < answers.size(); i++) {
            done += switch (branch.get(i)) {
                case PutRequest put -> count(put);
                case DeleteRangeRequest deletion -> count(deletion);
                case RangeRequest _ -> {
                    ranges.add(1);
                    yield 1;
                }
                case TxnRequest nested -> answers.get(i) instanceof TxnResponse answer ? operations(nested, answer) : 0;
                case EmptyOp _ -> 0;
            };
        }
        return done;
    }
}
