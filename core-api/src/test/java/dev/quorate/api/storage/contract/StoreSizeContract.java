/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Model test of the sizes of an engine under the load of a member: new revisions are appended, and compactions of the
 * history delete nearly all of them some time later. {@link StorageEngine#compact} is never called.
 */
@Timeout(300)
public abstract class StoreSizeContract {
    private static final int ROUNDS = 160;
    private static final int ROWS_PER_ROUND = 300;
    private static final int ROUNDS_KEPT = 5;

    /** Half of all written bytes. An engine that merges its files in the background may be 36 rounds behind. */
    private static final long SIZE_MAX = 24 << 20;

    private final long seed = TestSeed.VALUE;
    private final Random random = new Random(seed);
    private final Map<Bytes, Bytes> model = new TreeMap<>();
    private final Deque<List<Bytes>> superseded = new ArrayDeque<>();
    private long revision;

    /**
     * Returns the provider of the engine under test.
     *
     * @return the provider
     */
    protected abstract StorageEngineProvider provider();

    @Test
    @Tag("slow")
    void keepsItsSizeUnderSteadyWritesAndCompactions(@TempDir Path directory) {
        StorageEngine engine = provider().open(directory, NumberedBatches.BUCKETS);
        try {
            for (int round = 1; round <= ROUNDS; round++) {
                writeRound(engine, round);
                engine.flush();
                if (round % 50 == 0 && provider().durable()) {
                    engine.close();
                    engine = provider().open(directory, NumberedBatches.BUCKETS);
                }
                long live = model.entrySet().stream()
                        .mapToLong(row -> row.getKey().length() + row.getValue().length())
                        .sum();
                String where = TestSeed.option(seed) + ", round " + round + ", " + live + " live bytes";
                assertThat(engine.sizeOnDisk()).as("size on disk; %s", where).isLessThan(SIZE_MAX);
                assertThat(engine.sizeInUse()).as("size in use; %s", where).isBetween(live * 9 / 10, live * 7 / 4);
            }
            assertThat(rows(engine).equals(model))
                    .as("rows; %s", TestSeed.option(seed))
                    .isTrue();
        } finally {
            engine.close();
        }
    }

    private void writeRound(StorageEngine engine, long mark) {
        WriteBatch batch = new WriteBatch();
        List<Bytes> shortLived = new ArrayList<>();
        for (int i = 0; i < ROWS_PER_ROUND; i++) {
            Bytes key = Bytes.wrap(
                    ByteBuffer.allocate(Long.BYTES).putLong(++revision).array());
            byte[] value = new byte[500 + random.nextInt(1000)];
            random.nextBytes(value);
            batch.put(NumberedBatches.ROWS, key, Bytes.wrap(value));
            model.put(key, Bytes.wrap(value));
            if (random.nextInt(50) != 0) {
                shortLived.add(key);
            }
        }
        engine.write(batch, mark);
        superseded.add(shortLived);
        if (superseded.size() > ROUNDS_KEPT) {
            batch.clear();
            for (Bytes key : superseded.remove()) {
                batch.delete(NumberedBatches.ROWS, key);
                model.remove(key);
            }
            engine.write(batch, mark);
        }
    }

    private static Map<Bytes, Bytes> rows(StorageReader store) {
        Map<Bytes, Bytes> rows = new TreeMap<>();
        try (StorageReader.Cursor cursor = store.scan(NumberedBatches.ROWS, Bytes.EMPTY, null, false)) {
            while (cursor.next()) {
                rows.put(cursor.key(), cursor.value());
            }
        }
        return rows;
    }
}
