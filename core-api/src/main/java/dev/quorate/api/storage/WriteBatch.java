/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage;

import dev.quorate.api.bytes.Bytes;
import java.util.Arrays;
import org.apiguardian.api.API;

/**
 * Changes that a {@link StorageEngine} applies atomically, in the order in which they were added. If a key is changed
 * twice, the later change wins.
 *
 * <p>Copies keys and values, so the caller may reuse its arrays. Can be cleared and reused after it was written. Not
 * thread-safe.
 */
@API(status = API.Status.STABLE)
public final class WriteBatch {
    private static final int KEPT_BYTES_MAX = 8 << 20;
    private static final int SPARE_CHANGES = 8;

    private byte[] data = new byte[1024];
    private int dataSize;
    private long[] entries = new long[32]; // two per change: bucket, kind and key length; value length
    private int size;
    private Bucket[] buckets = new Bucket[16];

    /** Creates an empty batch. */
    public WriteBatch() {}

    /** Receives the changes of a batch. */
    public interface Visitor {
        /**
         * Called for a stored row.
         *
         * @param data array with key and value; must not be modified or kept
         * @param keyOffset index of the first byte of the key
         * @param keyLength length of the key in bytes
         * @param valueOffset index of the first byte of the value
         * @param valueLength length of the value in bytes
         */
        void put(Bucket bucket, byte[] data, int keyOffset, int keyLength, int valueOffset, int valueLength);

        /**
         * Called for a deleted row.
         *
         * @param data array with the key; must not be modified or kept
         * @param keyOffset index of the first byte of the key
         * @param keyLength length of the key in bytes
         */
        void delete(Bucket bucket, byte[] data, int keyOffset, int keyLength);
    }

    /**
     * Adds a row or replaces its value.
     *
     * @param key key of the row, not empty
     */
    public WriteBatch put(Bucket bucket, Bytes key, Bytes value) {
        return put(
                bucket,
                key.sharedArray(),
                key.sharedOffset(),
                key.length(),
                value.sharedArray(),
                value.sharedOffset(),
                value.length());
    }

    /**
     * Adds a row or replaces its value.
     *
     * @param key array that contains the key
     * @param keyOffset index of the first byte of the key
     * @param keyLength length of the key in bytes, at least 1
     * @param value array that contains the value
     * @param valueOffset index of the first byte of the value
     * @param valueLength length of the value in bytes
     */
    public WriteBatch put(
            Bucket bucket, byte[] key, int keyOffset, int keyLength, byte[] value, int valueOffset, int valueLength) {
        entry(bucket, false, key, keyOffset, keyLength, valueLength);
        append(value, valueOffset, valueLength);
        return this;
    }

    /**
     * Deletes a row. Does nothing if the row does not exist.
     *
     * @param key key of the row, not empty
     */
    public WriteBatch delete(Bucket bucket, Bytes key) {
        entry(bucket, true, key.sharedArray(), key.sharedOffset(), key.length(), 0);
        return this;
    }

    /** Passes all changes to a visitor, in order. */
    public void forEach(Visitor visitor) {
        forEachSince(0, 0, visitor);
    }

    /** Passes the changes that were added since {@link #size} and {@link #sizeBytes} returned these values. */
    @API(status = API.Status.INTERNAL)
    public void forEachSince(int earlierSize, int earlierBytes, Visitor visitor) {
        int at = earlierBytes;
        for (int i = earlierSize; i < size; i++) {
            Bucket bucket = buckets[i];
            long head = entries[2 * i];
            int keyLength = (int) (head >>> 1);
            int valueLength = (int) entries[2 * i + 1];
            if ((head & 1) != 0) {
                visitor.delete(bucket, data, at, keyLength);
            } else {
                visitor.put(bucket, data, at, keyLength, at + keyLength, valueLength);
            }
            at += keyLength + valueLength;
        }
    }

    /** Removes all changes and keeps the allocated memory. */
    public void clear() {
        size = 0;
        dataSize = 0;
        if (data.length > KEPT_BYTES_MAX) {
            data = new byte[1024];
            entries = new long[32];
            buckets = new Bucket[16];
        }
    }

    /** Makes room for many changes and a few more, so that the arrays are not copied and doubled meanwhile. */
    @API(status = API.Status.INTERNAL)
    public void reserve(int changes, long bytes) {
        int changesNeeded = size + changes + SPARE_CHANGES;
        if (changesNeeded > buckets.length) {
            buckets = Arrays.copyOf(buckets, Math.max(changesNeeded, 2 * buckets.length));
            entries = Arrays.copyOf(entries, 2 * buckets.length);
        }
        int bytesNeeded = Math.toIntExact(dataSize + bytes + SPARE_CHANGES * 64);
        if (bytesNeeded > data.length) {
            data = Arrays.copyOf(data, Math.max(bytesNeeded, 2 * data.length));
        }
    }

    /** Returns the number of changes. */
    public int size() {
        return size;
    }

    /** Returns the total length of all keys and values. */
    public int sizeBytes() {
        return dataSize;
    }

    private void entry(Bucket bucket, boolean delete, byte[] key, int keyOffset, int keyLength, int valueLength) {
        if (keyLength == 0) {
            throw new IllegalArgumentException("empty key in bucket " + bucket.name());
        }
        if (size == buckets.length) {
            buckets = Arrays.copyOf(buckets, size * 2);
            entries = Arrays.copyOf(entries, size * 4);
        }
        buckets[size] = bucket;
        entries[2 * size] = (long) keyLength << 1 | (delete ? 1 : 0);
        entries[2 * size + 1] = valueLength;
        size++;
        append(key, keyOffset, keyLength);
    }

    private void append(byte[] source, int offset, int length) {
        if (data.length - dataSize < length) {
            data = Arrays.copyOf(data, Math.max(data.length * 2, Math.addExact(dataSize, length)));
        }
        System.arraycopy(source, offset, data, dataSize, length);
        dataSize += length;
    }
}
