/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.schema.Buckets;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;
import org.apiguardian.api.API;

/** Number and checksum of the rows of each bucket. A command compares its result with the rows that it has read. */
@API(status = API.Status.INTERNAL)
public final class RowDigest {
    private final Map<Bucket, Sum> sums = new HashMap<>();
    private long bytes;

    private static final class Sum {
        private final CRC32C checksum = new CRC32C();
        private long rows;

        void update(Bytes part) {
            for (int shift = 0; shift < Integer.SIZE; shift += Byte.SIZE) {
                checksum.update(part.length() >>> shift);
            }
            checksum.update(part.sharedArray(), part.sharedOffset(), part.length());
        }
    }

    /** Selects rows. */
    @API(status = API.Status.INTERNAL)
    public interface Filter {
        boolean includes(Bucket bucket, Bytes key);
    }

    /** Reads all rows of a store. */
    public static RowDigest of(StorageReader store) {
        return of(store, (bucket, key) -> true, bytes -> {});
    }

    /** Reads all rows of a store, and reports the size of those that the filter includes. */
    public static RowDigest of(StorageReader store, Filter filter, LongConsumer progress) {
        RowDigest digest = new RowDigest();
        for (Bucket bucket : Buckets.ALL) {
            try (Cursor rows = store.scan(bucket, Bytes.EMPTY, null, false)) {
                while (rows.next()) {
                    if (filter.includes(bucket, rows.key())) {
                        digest.add(bucket, rows.key(), rows.value());
                        progress.accept(digest.bytes);
                    }
                }
            }
        }
        return digest;
    }

    /** Adds a row. The rows of a bucket must be added in key order. */
    public void add(Bucket bucket, Bytes key, Bytes value) {
        Sum sum = sum(bucket);
        sum.update(key);
        sum.update(value);
        sum.rows++;
        bytes += key.length() + value.length();
    }

    private Sum sum(Bucket bucket) {
        return sums.computeIfAbsent(bucket, any -> new Sum());
    }

    /** Returns the length of all keys and values. */
    public long bytes() {
        return bytes;
    }

    /** Returns the number of rows. */
    public long rows() {
        return sums.values().stream().mapToLong(sum -> sum.rows).sum();
    }

    /**
     * Checks that a result has the rows of this digest.
     *
     * @param name name of the result, for the message
     * @throws StorageException if it has other rows
     */
    public void requireEqual(RowDigest result, String name) {
        for (Bucket bucket : Buckets.ALL) {
            Sum expected = sum(bucket);
            Sum found = result.sum(bucket);
            if (expected.rows != found.rows || expected.checksum.getValue() != found.checksum.getValue()) {
                throw new StorageException(
                        name + " differs from its source: the " + found.rows + " rows of bucket " + bucket.name()
                                + " are not the expected " + expected.rows + " rows; check the disk",
                        null);
            }
        }
    }
}
