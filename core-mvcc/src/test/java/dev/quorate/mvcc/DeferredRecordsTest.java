/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.EncodedResponse;
import dev.quorate.api.message.KvResponseParts;
import dev.quorate.api.message.ResponseMessages;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.txn.TxnExecutor;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Responses whose records are read when they are sent, compared with whole ones. */
class DeferredRecordsTest {
    private static final int KEYS = 300;
    private static final int SHARE_BYTES = 4 << 20;
    private static final KeyRange ALL = new KeyRange(Bytes.utf8("k"), Bytes.utf8("l"));

    private final Random random = TestSeed.random();
    private final MemoryShare share = new MemoryShare(SHARE_BYTES);
    private final StoreFixture fixture = filled();

    private static StoreFixture filled() {
        Random values = new Random(2);
        StoreFixture filled = new StoreFixture();
        for (int i = 0; i < 2 * KEYS; i++) {
            filled.put(key(i < KEYS ? i : values.nextInt(KEYS)), "v".repeat(500 + values.nextInt(200)));
        }
        return filled;
    }

    private static String key(int number) {
        return "k" + (1000 + number) + "-".repeat(300);
    }

    private RangeRequest randomRange() {
        return new RangeRequest(
                ALL,
                random.nextBoolean() ? 0 : random.nextInt(KEYS),
                random.nextBoolean() ? 0 : KEYS + random.nextInt(KEYS),
                SortOrder.values()[random.nextInt(3)],
                SortTarget.values()[random.nextBoolean() ? 0 : random.nextInt(5)],
                false,
                random.nextInt(3) == 0,
                false,
                random.nextBoolean() ? 0 : random.nextInt(KEYS / 2),
                0,
                0,
                random.nextBoolean() ? 0 : KEYS - random.nextInt(KEYS / 4));
    }

    private static TxnRequest txn(RequestOp... ops) {
        return new TxnRequest(List.of(), List.of(ops), List.of());
    }

    private static Bytes whole(TxnResponse response) {
        ProtoWriter writer = new ProtoWriter();
        ResponseMessages.write(writer, response);
        return writer.toBytes();
    }

    private Bytes rest(EncodedResponse response) {
        ProtoWriter writer = new ProtoWriter();
        while (!response.isRead()) {
            writer.rawBytes(response.next(1 + random.nextInt(2000)));
        }
        return writer.toBytes();
    }

    private EncodedResponse read(TxnRequest request, ResponseMemory memory) {
        return KvResponseParts.encode(fixture.store.read(view -> TxnExecutor.read(view, request, memory)));
    }

    private Bytes readWhole(TxnRequest request) {
        return whole(fixture.store.read(view -> TxnExecutor.read(view, request, ResponseMemory.UNLIMITED)));
    }

    private void compact() {
        fixture.apply(writer -> writer.compact(new CompactionRequest(fixture.store.revision(), false)));
        fixture.compactAll();
    }

    @Test
    @Tag("slow")
    void equalWholeResponsesWhileKeysChange() {
        share.take(SHARE_BYTES / 2);
        int deferred = 0;
        for (int i = 0; i < 200; i++) {
            TxnRequest request = txn(randomRange(), randomRange());
            Bytes expected = readWhole(request);
            try (ResponseMemory memory = new ResponseMemory(share)) {
                EncodedResponse response = read(request, memory);
                fixture.put(key(random.nextInt(KEYS + 10)), "changed".repeat(80));
                deferred += response.isResident() ? 0 : 1;
                assertThat(rest(response)).as("%s", request).isEqualTo(expected);
            }
            assertThat(share.usedBytes()).isEqualTo(SHARE_BYTES / 2);
        }
        assertThat(deferred).isGreaterThan(100);
    }

    @Test
    void surviveACompactionThatKeepsThem() {
        share.take(SHARE_BYTES);
        TxnRequest request = txn(RangeRequest.of(ALL));
        Bytes expected = readWhole(request);
        EncodedResponse response = read(request, new ResponseMemory(share));
        Bytes first = response.next(5000);
        fixture.put(key(0), "already sent");
        fixture.put(key(100) + "new", "not in the response");
        compact();

        assertThat(first.concat(rest(response))).isEqualTo(expected);
    }

    @Test
    void failIfOneWasCompacted() {
        share.take(SHARE_BYTES);
        for (int changed : new int[] {0, 100, KEYS - 1}) {
            EncodedResponse response =
                    read(txn(RangeRequest.builder(ALL).limit(KEYS).build()), new ResponseMemory(share));
            response.next(100);
            fixture.put(key(changed), "v".repeat(600));
            fixture.put(key(KEYS + changed), "v".repeat(600));
            compact();

            assertThatThrownBy(() -> rest(response))
                    .isInstanceOfSatisfying(
                            EtcdException.class,
                            e -> assertThat(e.is(EtcdError.COMPACTED)).isTrue());
        }
    }

    @Test
    void sortPastTheShareIsRefusedUnlessItHasALimit() {
        share.take(SHARE_BYTES);
        RangeRequest sorted = RangeRequest.builder(ALL)
                .sort(SortTarget.MOD, SortOrder.DESCEND)
                .build();
        TxnRequest limited = txn(sorted.toBuilder().limit(3).build());

        assertThat(rest(read(limited, new ResponseMemory(share)))).isEqualTo(readWhole(limited));
        assertThatThrownBy(() -> read(txn(sorted), new ResponseMemory(share)))
                .hasMessage("etcdserver: too many requests");
    }

    private static TxnRequest change() {
        return txn(
                RangeRequest.of(ALL),
                PutRequest.of(Bytes.utf8("k0"), Bytes.utf8("new")),
                txn(RangeRequest.of(ALL)),
                new DeleteRangeRequest(new KeyRange(Bytes.utf8("k1"), Bytes.utf8("k12")), true),
                RangeRequest.of(ALL));
    }

    @Test
    void showTheStatesWithinATransactionWithTheReservedMemory() {
        ResponseMemory memory = new ResponseMemory(share);
        assertThat(memory.tryReserve(new ResponseNeeds(fixture.store, true).bytesOf(change())))
                .isTrue();
        share.take(SHARE_BYTES);

        TxnResponse response = fixture.apply(writer -> TxnExecutor.write(writer, change(), memory));

        assertThat(memory.isDropped()).isFalse();
        assertThat(rest(KvResponseParts.encode(response)))
                .isEqualTo(
                        whole(filled().apply(writer -> TxnExecutor.write(writer, change(), ResponseMemory.UNLIMITED))));
    }

    @Test
    void lackOfMemoryHasNoEffectOnAChange() {
        share.take(SHARE_BYTES);
        ResponseMemory memory = new ResponseMemory(share);
        StoreFixture unlimited = filled();
        StoreFixture follower = filled();

        fixture.apply(writer -> TxnExecutor.write(writer, change(), memory));
        unlimited.apply(writer -> TxnExecutor.write(writer, change(), ResponseMemory.UNLIMITED));
        TxnResponse unsent = follower.apply(writer -> TxnExecutor.write(writer, change(), ResponseMemory.DROPPED));

        assertThat(memory.isDropped()).isTrue();
        assertThat(whole(unsent).length()).isLessThan(200);
        assertThat(fixture.store.hashKv(0)).isEqualTo(unlimited.store.hashKv(0)).isEqualTo(follower.store.hashKv(0));
    }
}
