/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Sequence of batches with a content that depends only on their number. A test can therefore verify that a store
 * contains exactly the first n of them.
 *
 * <p>Batch n adds rows with its number, overwrites a row of an earlier batch, and deletes the rows of batch n - 20.
 */
public final class NumberedBatches {
    /** Rows with the number of their batch as key. */
    public static final Bucket ROWS = new Bucket("rows", 1);
    /** One row that contains the number of the last batch. */
    public static final Bucket META = new Bucket("meta", 0);
    /** Eleven rows that the batches overwrite in turn. */
    public static final Bucket TURNS = new Bucket("turns", 255);

    /** All buckets. */
    public static final List<Bucket> BUCKETS = List.of(META, ROWS, TURNS);

    private static final Bytes LAST = Bytes.utf8("last");
    private static final int KEPT = 20;
    private static final int TURN = 11;

    private final int valueBytesMax;

    /**
     * Creates the sequence.
     *
     * @param valueBytesMax largest length of a value in bytes
     */
    public NumberedBatches(int valueBytesMax) {
        this.valueBytesMax = valueBytesMax;
    }

    private static Bytes key(long number, int row) {
        return Bytes.wrap(ByteBuffer.allocate(9).putLong(number).put((byte) row).array());
    }

    private static Bytes number(long number) {
        return Bytes.wrap(ByteBuffer.allocate(8).putLong(number).array());
    }

    private static int rows(long number) {
        return (int) (number % 4) + 1;
    }

    private Bytes value(long number, int row) {
        byte[] value = new byte[(int) ((number * 31 + row * 17L) % valueBytesMax)];
        new Random(number * 5 + row).nextBytes(value);
        return Bytes.wrap(value);
    }

    /**
     * Returns a batch.
     *
     * @param number number of the batch, from 1
     * @return the batch
     */
    public WriteBatch batch(long number) {
        WriteBatch batch = new WriteBatch();
        for (int row = 0; row < rows(number); row++) {
            batch.put(ROWS, key(number, row), value(number, row));
        }
        batch.put(TURNS, number(number % TURN), number(number));
        if (number > KEPT && (number - KEPT) % 3 != 0) {
            for (int row = 0; row < rows(number - KEPT); row++) {
                batch.delete(ROWS, key(number - KEPT, row));
            }
        }
        return batch.put(META, LAST, number(number));
    }

    /**
     * Writes batches to an engine.
     *
     * @param engine the engine
     * @param first number of the first batch
     * @param last number of the last batch, inclusive
     */
    public void write(StorageEngine engine, long first, long last) {
        for (long number = first; number <= last; number++) {
            engine.write(batch(number), number);
        }
    }

    /**
     * Checks that a store contains exactly a prefix of the sequence.
     *
     * @param store the store
     * @return number of batches in the store
     */
    public long check(StorageReader store) {
        Bytes last = store.get(META, LAST);
        long batches = last == null ? 0 : ByteBuffer.wrap(last.toArray()).getLong();
        Map<Bytes, Bytes> rows = new TreeMap<>();
        Map<Bytes, Bytes> turns = new TreeMap<>();
        for (long number = 1; number <= batches; number++) {
            if (number % 3 == 0 || number + KEPT > batches) {
                for (int row = 0; row < rows(number); row++) {
                    rows.put(key(number, row), value(number, row));
                }
            }
            turns.put(number(number % TURN), number(number));
        }
        checkRows(store, ROWS, rows);
        checkRows(store, TURNS, turns);
        checkRows(store, META, batches == 0 ? Map.of() : Map.of(LAST, number(batches)));
        return batches;
    }

    private static void checkRows(StorageReader store, Bucket bucket, Map<Bytes, Bytes> expected) {
        List<Bytes> ahead = store.readAhead(bucket, List.copyOf(expected.keySet()));
        assertThat(ahead)
                .as("rows of %s that were read ahead", bucket.name())
                .isEqualTo(List.copyOf(expected.values()).subList(0, ahead.size()));
        List<Map.Entry<Bytes, Bytes>> found = new ArrayList<>();
        try (StorageReader.Cursor cursor = store.scan(bucket, Bytes.EMPTY, null, false)) {
            while (cursor.next()) {
                found.add(Map.entry(cursor.key(), cursor.value()));
            }
        }
        assertThat(found).as("rows of %s", bucket.name()).isEqualTo(List.copyOf(expected.entrySet()));
    }

    /** Writes a checkpoint, and returns false if the engine lacks that optional method. */
    static boolean checkpoint(StorageEngine engine, Path target) {
        try {
            engine.checkpoint(target);
            return true;
        } catch (UnsupportedOperationException e) {
            return false;
        }
    }
}
