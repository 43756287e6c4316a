/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.schema.Buckets;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Ranges on an engine that reads ahead, compared with those on one that does not. */
class ReadAheadTest {
    private static final int KEYS = 600;
    private static final KeyRange ALL = KeyRange.prefix(Bytes.utf8("k"));

    private final Random random = TestSeed.random();
    private final StoreFixture plain = new StoreFixture();
    private int rowsAhead;
    private int singleReads;

    private void fill(int valueBytes) {
        for (int i = 0; i < 2 * KEYS; i++) {
            plain.put("k" + (i < KEYS ? i : random.nextInt(KEYS)), i + "v".repeat(valueBytes));
        }
    }

    /** Opens the same rows with an engine that reads some number of the announced ones. */
    private MvccStore readingAhead(IntUnaryOperator count) {
        StorageEngine engine = (StorageEngine) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {StorageEngine.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("readAhead")) {
                        singleReads += method.getName().matches("read|get") ? 1 : 0;
                        return method.invoke(plain.engine, arguments);
                    }
                    List<?> keys = (List<?>) arguments[1];
                    List<Bytes> values = keys.stream()
                            .limit(count.applyAsInt(keys.size()))
                            .map(key -> Objects.requireNonNull(plain.engine.get(Buckets.KEY, (Bytes) key)))
                            .toList();
                    rowsAhead += values.size();
                    return values;
                });
        MvccStore store = MvccStore.open(engine, new MapLeaseAttachments());
        singleReads = 0;
        return store;
    }

    private static RangeRequest request(long limit, long revision, SortOrder order, SortTarget target, long minMod) {
        return new RangeRequest(ALL, limit, revision, order, target, false, false, false, minMod, 0, 0, 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 64 << 10})
    @Tag("slow")
    void givesTheSameResponsesWhereverTheEngineStops(int cacheBytes) {
        fill(20);
        MvccStore store = readingAhead(count -> random.nextBoolean() ? count : random.nextInt(count + 1));
        store.cacheRecords(new MemoryShare(cacheBytes), cacheBytes);
        for (int i = 0; i < 200; i++) {
            RangeRequest request = request(
                    random.nextBoolean() ? 0 : random.nextInt(KEYS),
                    random.nextBoolean() ? 0 : random.nextInt(2 * KEYS),
                    SortOrder.values()[random.nextInt(3)],
                    SortTarget.values()[random.nextBoolean() ? 0 : random.nextInt(5)],
                    random.nextBoolean() ? 0 : random.nextInt(KEYS));
            assertThat(store.range(request)).as("%s", request).isEqualTo(plain.store.range(request));
        }
        assertThat(rowsAhead).isGreaterThan(cacheBytes == 0 ? singleReads : 0);
    }

    @Test
    void readsNothingForARepeatedRangeUntilTheRowsAreReplaced() {
        fill(20);
        MvccStore store = readingAhead(count -> count);
        store.cacheRecords(new MemoryShare(32 << 20));
        RangeRequest all = request(0, 0, SortOrder.NONE, SortTarget.KEY, 0);
        List<Integer> reads = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            if (i == 3) {
                store.writer().replace(() -> {});
            }
            rowsAhead = 0;
            singleReads = 0;
            assertThat(store.range(all)).isEqualTo(plain.store.range(all));
            reads.add(rowsAhead + singleReads);
        }
        assertThat(reads).containsExactly(KEYS, KEYS, 0, KEYS);
    }

    @Test
    void readsEachRecordOfAPageOnceAndNoOthers() {
        fill(20);
        MvccStore store = readingAhead(count -> count);
        for (SortOrder order : List.of(SortOrder.NONE, SortOrder.DESCEND)) {
            rowsAhead = 0;
            singleReads = 0;
            assertThat(store.range(request(500, 0, order, SortTarget.KEY, 0)).kvs())
                    .hasSize(500);
            assertThat(List.of(singleReads, rowsAhead)).containsExactly(8, 492);
        }
    }

    @Test
    void readsLargeRecordsSingly() {
        for (int i = 0; i < 30; i++) {
            plain.put("k" + i, "v".repeat(100_000));
        }
        assertThat(readingAhead(count -> count).range(RangeRequest.of(ALL)).kvs())
                .hasSize(30);
        assertThat(rowsAhead).isZero();
    }
}
