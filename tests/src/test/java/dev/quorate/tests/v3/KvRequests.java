/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import dev.quorate.wire.etcdserverpb.CompactionRequest;
import dev.quorate.wire.etcdserverpb.DeleteRangeRequest;
import dev.quorate.wire.etcdserverpb.HashKVRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import java.util.List;

/** Random put, range, delete, compaction and hash requests. */
final class KvRequests {
    private final GeneratorState state;
    private final Dice dice;

    KvRequests(GeneratorState state) {
        this.state = state;
        this.dice = state.dice;
    }

    PutRequest put() {
        PutRequest.Builder put = PutRequest.newBuilder().setKey(state.key()).setPrevKv(dice.oneIn(3));
        if (!dice.oneIn(10)) {
            put.setValue(state.value());
        }
        if (dice.oneIn(4)) {
            put.setLease(1 + dice.below(LeaseRequests.LEASES));
        } else if (dice.oneIn(100)) {
            put.setLease(dice.oneIn(2) ? -1 : Long.MAX_VALUE);
        }
        if (dice.oneIn(12)) {
            put.setIgnoreValue(true);
            if (!dice.oneIn(4)) {
                put.clearValue();
            }
        }
        if (dice.oneIn(12)) {
            put.setIgnoreLease(true);
            if (!dice.oneIn(4)) {
                put.clearLease();
            }
        }
        return put.build();
    }

    /**
     * Returns a delete request.
     *
     * @param fromKey whether the range may extend to the last key
     */
    DeleteRangeRequest delete(boolean fromKey) {
        DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder()
                .setKey(state.key())
                .setRangeEnd(state.rangeEnd(fromKey))
                .setPrevKv(dice.oneIn(2));
        if (dice.oneIn(15)) {
            int first = dice.below(GeneratorState.MANY_KEYS);
            delete.setKey(GeneratorState.many(first)).setRangeEnd(GeneratorState.many(first + dice.below(40)));
        }
        return delete.build();
    }

    /** Returns a transaction that puts many keys. */
    TxnRequest putMany() {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        int first = dice.below(GeneratorState.MANY_KEYS);
        int count = Math.min(GeneratorState.MANY_KEYS - first, 1 + dice.below(128));
        for (int i = first; i < first + count; i++) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder()
                            .setKey(GeneratorState.many(i))
                            .setValue(state.value())));
        }
        return txn.build();
    }

    RangeRequest range() {
        RangeRequest.Builder range = RangeRequest.newBuilder()
                .setKey(state.key())
                .setRangeEnd(state.rangeEnd(true))
                .setSerializable(dice.oneIn(4))
                .setKeysOnly(dice.oneIn(6))
                .setCountOnly(dice.oneIn(8));
        if (dice.oneIn(3)) {
            range.setLimit(dice.oneIn(30) ? hugeNumber() : dice.below(6));
        }
        if (dice.oneIn(3)) {
            range.setRevision(state.pastRevision());
        }
        if (dice.oneIn(3)) {
            range.setSortTargetValue(dice.below(6)).setSortOrderValue(dice.below(4));
        }
        bounds(range);
        return dice.oneIn(6) ? rangeOfMany(range) : range.build();
    }

    private void bounds(RangeRequest.Builder range) {
        if (dice.oneIn(6)) {
            range.setMinModRevision(state.pastRevision());
        }
        if (dice.oneIn(6)) {
            range.setMaxModRevision(state.pastRevision());
        }
        if (dice.oneIn(8)) {
            range.setMinCreateRevision(state.pastRevision());
        }
        if (dice.oneIn(8)) {
            range.setMaxCreateRevision(state.pastRevision());
        }
    }

    private RangeRequest rangeOfMany(RangeRequest.Builder range) {
        int first = dice.below(GeneratorState.MANY_KEYS);
        switch (dice.below(4)) {
            case 0 ->
                range.setKey(GeneratorState.many(first)).setRangeEnd(GeneratorState.many(first + dice.below(100)));
            case 1 -> range.setKey(GeneratorState.FROM_KEY).setRangeEnd(GeneratorState.FROM_KEY);
            case 2 -> range.setKey(GeneratorState.many(first)).setRangeEnd(GeneratorState.FROM_KEY);
            default -> range.setKey(GeneratorState.FIRST_FREE).setRangeEnd(ByteString.copyFromUtf8("c"));
        }
        if (dice.oneIn(2)) {
            range.setLimit(dice.below(120));
        }
        return range.setSortTarget(RangeRequest.SortTarget.KEY).build();
    }

    private long hugeNumber() {
        return dice.pick(List.of(-1L, Long.MIN_VALUE, Long.MAX_VALUE, Long.MAX_VALUE - 1, 1L << 31, 1L << 32));
    }

    /**
     * Returns a range request for the streaming method. It has no sort target without an order, because real etcd
     * accepts such requests and then returns keys in random order. It has no negative limit, with which real etcd sends
     * the whole range in one message.
     */
    RangeRequest streamed() {
        RangeRequest range = range();
        RangeRequest.Builder plain = range.toBuilder().setLimit(Math.max(0, range.getLimit()));
        if (range.getSortOrderValue() == 0 || dice.oneIn(2)) {
            plain.clearSortTarget().clearSortOrder();
        }
        if (dice.oneIn(2)) {
            plain.clearMinModRevision()
                    .clearMaxModRevision()
                    .clearMinCreateRevision()
                    .clearMaxCreateRevision();
        }
        return plain.build();
    }

    /**
     * Compacts at a revision at which no key was both deleted and put. A server returns the hash calculated during the
     * compaction only after the compaction has finished, so the step waits for the end at each server.
     */
    Step compaction() {
        long revision = dice.oneIn(4) ? state.pastRevision() : Math.max(1, state.revision - dice.below(60));
        while (revision == 0 || state.uncompactable.contains(revision)) {
            revision--;
        }
        long compactRevision = revision;
        CompactionRequest request = CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(dice.oneIn(2))
                .build();
        Call again = Call.of(
                Call.COMPACT,
                request.toBuilder().setPhysical(true).build()); // rejected as soon as the first compaction has finished
        return Step.call(Call.COMPACT, request).followedBy(again).then(result -> {
            if (!result.isRejected()) {
                state.compactRevision = compactRevision;
            }
        });
    }

    HashKVRequest hash() {
        long revision = dice.oneIn(2) ? 0 : state.pastRevision();
        return HashKVRequest.newBuilder()
                .setRevision(state.isHashable(revision) ? revision : 0)
                .build();
    }
}
