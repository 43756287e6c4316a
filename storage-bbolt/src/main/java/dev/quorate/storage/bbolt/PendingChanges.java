/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.WriteBatch;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Changes that are not committed yet. Each row keeps its earlier changes, so that a reader sees the state after any of
 * the batches. One thread adds batches while other threads read.
 */
final class PendingChanges {
    private final ConcurrentSkipListMap<byte[], Change>[] rows;
    private int changes;
    private volatile long bytes;

    /**
     * A change of one row.
     *
     * @param value the value, or null if the row was deleted
     * @param before the change of an earlier batch; null if there is none
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared, and one object less per row
    record Change(
            long batch, byte @Nullable [] value, @Nullable Change before) {
        @Nullable
        Bytes bytes() {
            return value == null ? null : Bytes.wrap(value);
        }

        @Nullable
        Change asOf(long lastBatch) {
            Change change = this;
            while (change != null && change.batch > lastBatch) {
                change = change.before;
            }
            return change;
        }
    }

    /**
     * Creates an empty set.
     *
     * @param buckets the highest number of a bucket, plus one
     */
    @SuppressWarnings("unchecked") // creates an array of maps
    PendingChanges(int buckets) {
        rows = (ConcurrentSkipListMap<byte[], Change>[]) new ConcurrentSkipListMap<?, ?>[buckets];
        for (int i = 0; i < buckets; i++) {
            rows[i] = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
        }
    }

    /** Adds a batch. Readers see it only when they ask for this number or a higher one. */
    void add(WriteBatch batch, long number) {
        batch.forEach(new Adder(number));
        changes += batch.size();
        bytes = bytes + batch.sizeBytes() + 32L * batch.size();
    }

    private final class Adder implements WriteBatch.Visitor {
        private final long batch;

        Adder(long batch) {
            this.batch = batch;
        }

        @Override
        public void put(Bucket bucket, byte[] data, int keyOffset, int keyLength, int valueOffset, int valueLength) {
            byte[] value = Arrays.copyOfRange(data, valueOffset, valueOffset + valueLength);
            add(bucket, Arrays.copyOfRange(data, keyOffset, keyOffset + keyLength), value);
        }

        @Override
        public void delete(Bucket bucket, byte[] data, int keyOffset, int keyLength) {
            add(bucket, Arrays.copyOfRange(data, keyOffset, keyOffset + keyLength), null);
        }

        private void add(Bucket bucket, byte[] key, byte @Nullable [] value) {
            ConcurrentSkipListMap<byte[], Change> map = rows[bucket.number()];
            Change before = map.putIfAbsent(key, new Change(batch, value, null));
            if (before != null) {
                map.put(key, new Change(batch, value, before.batch == batch ? before.before : before));
            }
        }
    }

    boolean isEmpty() {
        return changes == 0;
    }

    int changes() {
        return changes;
    }

    /** Returns the approximate size in bytes. */
    long bytes() {
        return bytes;
    }

    boolean isEmpty(int bucket) {
        return rows[bucket].isEmpty();
    }

    /**
     * Returns the last change of a row.
     *
     * @param lastBatch number of the last batch that the reader sees
     * @return the change; null if the row was not changed
     */
    @Nullable
    Change find(int bucket, byte[] key, long lastBatch) {
        Change last = rows[bucket].get(key);
        return last == null ? null : last.asOf(lastBatch);
    }

    /** Returns the last change of each row in a range, in ascending or descending order. */
    Rows scan(int bucket, Bytes from, @Nullable Bytes to, boolean reverse, long lastBatch) {
        NavigableMap<byte[], Change> range = rows[bucket];
        byte[] first = from.toArray();
        if (to != null && from.compareTo(to) >= 0) {
            range = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
        } else {
            range = to == null ? range.tailMap(first, true) : range.subMap(first, true, to.toArray(), false);
        }
        return new Scan((reverse ? range.descendingMap() : range).entrySet().iterator(), lastBatch);
    }

    /** Returns the last change of each row. */
    Rows all(int bucket) {
        return new Scan(rows[bucket].entrySet().iterator(), Long.MAX_VALUE);
    }

    private static final class Scan implements Rows {
        private final Iterator<Map.Entry<byte[], Change>> rows;
        private final long lastBatch;
        private Bytes key = Bytes.EMPTY;
        private @Nullable Bytes value;

        Scan(Iterator<Map.Entry<byte[], Change>> rows, long lastBatch) {
            this.rows = rows;
            this.lastBatch = lastBatch;
        }

        @Override
        public boolean next() {
            while (rows.hasNext()) {
                Map.Entry<byte[], Change> row = rows.next();
                Change change = row.getValue().asOf(lastBatch);
                if (change != null) {
                    key = Bytes.wrap(row.getKey());
                    value = change.value == null ? null : Bytes.wrap(change.value);
                    return true;
                }
            }
            return false;
        }

        @Override
        public Bytes key() {
            return key;
        }

        @Override
        public @Nullable Bytes value() {
            return value;
        }
    }
}
