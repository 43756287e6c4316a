/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import dev.quorate.wire.etcdserverpb.DeleteRangeRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;

/** Requests and responses whose size is close to the limits or above them. */
final class LargeRequests {
    private static final ByteString LAST_SMALL = ByteString.copyFromUtf8("l");

    private LargeRequests() {}

    /** Writes large values up to the size limit of a transaction. */
    static Step putAll(Dice dice) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < GeneratorState.SMALL_KEYS; i++) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder()
                            .setKey(GeneratorState.small(i))
                            .setValue(value(dice, 150_000))));
        }
        return Step.call(Call.TXN, txn.build());
    }

    static Step deleteAll() {
        return Step.call(
                Call.DELETE_RANGE,
                DeleteRangeRequest.newBuilder()
                        .setKey(GeneratorState.FIRST_SMALL)
                        .setRangeEnd(LAST_SMALL)
                        .setPrevKv(true)
                        .build());
    }

    static Step stream(Dice dice) {
        return Step.call(
                Call.RANGE_STREAM,
                RangeRequest.newBuilder()
                        .setKey(GeneratorState.FIRST_SMALL)
                        .setRangeEnd(LAST_SMALL)
                        .setLimit(dice.below(12))
                        .build());
    }

    /**
     * Puts a value whose size is near the limit of a request or a message. Sizes within a few bytes of the limit are
     * avoided, because their encoding may differ.
     */
    static Step put(Dice dice) {
        int size = switch (dice.below(4)) {
            case 0 -> 1_572_864 - 200;
            case 1 -> 1_572_864 + 10;
            case 2 -> 2_097_152 - 100;
            default -> 2_097_152 + dice.below(100_000);
        };
        return Step.call(
                Call.PUT,
                PutRequest.newBuilder()
                        .setKey(GeneratorState.small(dice.below(GeneratorState.SMALL_KEYS)))
                        .setValue(value(dice, size))
                        .build());
    }

    private static ByteString value(Dice dice, int size) {
        return ByteString.copyFromUtf8(Character.toString('a' + dice.below(26)).repeat(size));
    }
}
