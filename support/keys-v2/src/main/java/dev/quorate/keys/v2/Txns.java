/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import java.util.ArrayList;
import java.util.List;

/** Parts of transactions. */
final class Txns {
    private Txns() {}

    static Compare exists(Bytes key) {
        return Compare.number(key, CompareTarget.VERSION, CompareResult.GREATER, 0);
    }

    static Compare missing(Bytes key) {
        return Compare.number(key, CompareTarget.VERSION, CompareResult.EQUAL, 0);
    }

    /** Returns the condition that a range has no keys: a missing key has version 0, any other one does not. */
    static Compare empty(KeyRange range) {
        return new Compare(CompareTarget.VERSION, CompareResult.EQUAL, range, 0, Bytes.EMPTY);
    }

    static Compare hasLease(Bytes key, long lease) {
        return Compare.number(key, CompareTarget.LEASE, CompareResult.EQUAL, lease);
    }

    static TxnRequest when(
            List<Compare> conditions, List<? extends RequestOp> then, List<? extends RequestOp> otherwise) {
        return new TxnRequest(conditions, List.copyOf(then), List.copyOf(otherwise));
    }

    /**
     * Returns the transaction that replaces a file or, if there is neither a file nor a directory, creates a node.
     *
     * @param create operations after the directories above are created
     */
    static TxnRequest replaceOrCreate(
            NodePath path, Surroundings above, List<? extends RequestOp> replace, List<? extends RequestOp> create) {
        TxnRequest creation = when(
                List.of(missing(path.marker()), empty(path.filesBelow())), concat(above.parents(), create), List.of());
        // The directories above have no marker if a v3 client has stored the file.
        List<RequestOp> replacement = concat(replace, above.parents());
        return when(
                above.conditions(),
                List.of(when(List.of(exists(path.file())), replacement, List.of(creation))),
                List.of());
    }

    static PutRequest put(Bytes key, Bytes value, long lease) {
        return new PutRequest(key, value, lease, true, false, false);
    }

    /** Attaches a key to another lease and keeps its value. */
    static PutRequest touch(Bytes key, long lease) {
        return new PutRequest(key, Bytes.EMPTY, lease, true, true, false);
    }

    static DeleteRangeRequest delete(Bytes key) {
        return new DeleteRangeRequest(KeyRange.single(key), true);
    }

    /** Reads the first key of a range, without its value. */
    static RangeRequest first(KeyRange range, boolean linearizable) {
        return RangeRequest.builder(range)
                .limit(1)
                .keysOnly(true)
                .serializable(!linearizable)
                .build();
    }

    static RangeRequest get(Bytes key, boolean linearizable) {
        return RangeRequest.builder(KeyRange.single(key))
                .serializable(!linearizable)
                .build();
    }

    static <T> List<T> concat(List<? extends T> some, List<? extends T> more) {
        List<T> all = new ArrayList<>(some);
        all.addAll(more);
        return all;
    }
}
