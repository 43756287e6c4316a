/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import java.lang.reflect.Proxy;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** The number of rows that a compaction reads, and the deferral of its hash. */
class CompactionCostTest {
    private final StorageEngine engine = counting(StorageEngine.class, new MapStorageEngine());
    private final MvccStore store = MvccStore.open(engine, LeaseAttachments.NONE);
    private final MvccWriter writer = store.writer();
    private long reads;

    private <T> T counting(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, with) -> {
            reads += method.getName().matches("next|get") ? 1 : 0;
            Object result = method.invoke(target, with);
            return result instanceof StorageReader.Cursor cursor
                    ? counting(StorageReader.Cursor.class, cursor)
                    : result;
        }));
    }

    /** Puts the first keys, compacts, and returns the number of rows that the compaction has read. */
    private long putAndCompact(int keys, long deferredBytesMax) {
        WriteBatch batch = new WriteBatch();
        writer.begin(batch);
        for (int i = 0; i < keys; i++) {
            writer.put(PutRequest.of(Bytes.utf8("k" + i), Bytes.EMPTY));
        }
        writer.compact(new CompactionRequest(writer.view().revision(), false));
        engine.write(batch, 0);
        writer.publish();
        reads = 0;
        while (writer.compactionPending()) {
            writer.compactionScan(1000, deferredBytesMax).run();
            batch.clear();
            writer.compactionStep(batch, 1000);
            engine.write(batch, 0);
        }
        return reads;
    }

    @Test
    void readsOnlyTheRowsSinceThePreviousCompaction() {
        assertThat(putAndCompact(2000, Long.MAX_VALUE)).isGreaterThanOrEqualTo(2000);
        for (int round = 1; round <= 15; round++) {
            assertThat(putAndCompact(round, Long.MAX_VALUE)).isLessThanOrEqualTo(2L * round + 2);
        }
    }

    @Test
    void hashesAtOnceIfTheHashIsNotDeferred() {
        putAndCompact(100, 0);
        putAndCompact(1, 0);
        assertThat(store.compactionHashes()).hasSize(2);
    }

    @Test
    void completesDeferredHashesBeforeTheyTakeTooMuchMemory() {
        putAndCompact(3000, 100_000);
        putAndCompact(1, 100_000);
        long deferred = store.revision();
        assertThat(store.compactionHashes()).hasSize(1);
        putAndCompact(3000, 100_000);
        assertThat(store.compactionHashes())
                .extracting(HashKvResponse::hashRevision)
                .contains(deferred);
    }

    @Test
    void aDigestContinuesACrcAsItsBytesWould() {
        Random random = new Random(1);
        byte[] bytes = new byte[17 << 20];
        random.nextBytes(bytes);
        for (int length : new int[] {0, 1, 255, 256, 65_536, 70_001, bytes.length - 5}) {
            assertThat(Digest.of(crc(bytes, 5, length), length).after(crc(bytes, 0, 5)))
                    .isEqualTo(crc(bytes, 0, 5 + length));
        }
    }

    private static int crc(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }
}
