/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Measures how batches change the total length of the keys and values of all rows. RocksDB does not know it: it finds
 * out that a row was replaced or deleted only when it merges tables.
 *
 * <p>A change costs one lookup, except for a key after the last one of its bucket, such as a new revision, and for the
 * row that was replaced last, such as the applied index in each batch. Not thread-safe.
 */
final class LiveBytes implements WriteBatch.Visitor {
    private final StorageReader store;
    private final @Nullable Bytes[] lastKeys = new Bytes[256]; // upper bounds by bucket; null until first needed
    private final byte[] unused = new byte[1];
    private Map<Row, Integer> lengths = new HashMap<>(); // of the values that the batch has set; -1 if deleted
    private @Nullable Row replaced; // the last row that was not appended
    private int replacedLength;
    private long growth;
    private boolean appendsOnly;

    /** The generated methods of a record are slow until the optimizing compiler has inlined them. */
    private record Row(int bucket, Bytes key) {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Row row && bucket == row.bucket && key.equals(row.key);
        }

        @Override
        public int hashCode() {
            return 31 * key.hashCode() + bucket;
        }
    }

    LiveBytes(StorageReader store) {
        this.store = store;
    }

    /** Returns the number of bytes by which a batch changes the total. The batch must be written next. */
    long growth(WriteBatch batch) {
        growth = 0;
        appendsOnly = true;
        batch.forEach(this);
        lengths = new HashMap<>();
        return growth;
    }

    /** Called when a bucket has got rows that were in no batch. */
    void forget(Bucket bucket) {
        lastKeys[bucket.number()] = null;
        replaced = null;
    }

    /** Returns whether the last measured batch only added rows at the end of their buckets. */
    boolean appendsOnly() {
        return appendsOnly;
    }

    @Override
    public void put(Bucket bucket, byte[] data, int keyOffset, int keyLength, int valueOffset, int valueLength) {
        change(bucket, Bytes.wrap(data, keyOffset, keyLength), valueLength);
    }

    @Override
    public void delete(Bucket bucket, byte[] data, int keyOffset, int keyLength) {
        change(bucket, Bytes.wrap(data, keyOffset, keyLength), -1);
    }

    private void change(Bucket bucket, Bytes key, int length) {
        Row row = new Row(bucket.number(), key);
        Integer inBatch = lengths.put(row, length);
        int before = -1;
        if (key.compareTo(lastKey(bucket)) > 0) {
            lastKeys[bucket.number()] = Bytes.wrap(key.toArray());
        } else {
            appendsOnly = false;
            if (row.equals(replaced)) {
                before = replacedLength;
            } else {
                before = inBatch != null
                        ? inBatch
                        : store.read(bucket, key.sharedArray(), key.sharedOffset(), key.length(), unused, 0);
                replaced = new Row(bucket.number(), Bytes.wrap(key.toArray()));
            }
            replacedLength = length;
        }
        growth += rowBytes(key, length) - rowBytes(key, before);
    }

    private static long rowBytes(Bytes key, int valueLength) {
        return valueLength < 0 ? 0 : (long) key.length() + valueLength;
    }

    private Bytes lastKey(Bucket bucket) {
        Bytes last = lastKeys[bucket.number()];
        if (last == null) {
            try (StorageReader.Cursor rows = store.scan(bucket, Bytes.EMPTY, null, true)) {
                last = rows.next() ? rows.key() : Bytes.EMPTY;
            }
            lastKeys[bucket.number()] = last;
        }
        return last;
    }
}
