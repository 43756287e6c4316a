/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage;

import dev.quorate.api.bytes.Bytes;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Read access to the current state of a store ({@link StorageEngine}) or to a fixed one ({@link StorageSnapshot}). */
@API(status = API.Status.STABLE)
public interface StorageReader {
    /** Size in bytes of the values after which {@link #readAhead} reads no further row. */
    int READ_AHEAD_BYTES = 512 << 10;

    /**
     * Reads a row. The key may be empty.
     *
     * @return the value, or null if the row does not exist
     * @throws StorageException if the storage fails
     */
    @Nullable
    Bytes get(Bucket bucket, Bytes key);

    /**
     * Reads a row into an array. Unlike {@link #get}, this allocates no object, which matters to requests that read
     * many rows.
     *
     * @param key array that contains the key
     * @param keyOffset index of the first byte of the key
     * @param keyLength length of the key in bytes
     * @param intoOffset index at which the value starts
     * @return length of the value in bytes, after which the array is unchanged; -1 if the row does not exist. If the
     *     value does not fit, the content of {@code into} is undefined and the caller must retry with a larger array
     * @throws StorageException if the storage fails
     */
    int read(Bucket bucket, byte[] key, int keyOffset, int keyLength, byte[] into, int intoOffset);

    /**
     * Reads rows of a long response together, if that costs the engine less than single reads. The engine may stop at
     * any row, and does so before one that is missing or cannot be read. The caller reads the remaining rows singly.
     * The default reads none.
     *
     * @param keys keys of the rows, in any order
     * @return the values of the first keys, in the order of the keys
     * @throws StorageException if the storage fails
     */
    default List<Bytes> readAhead(Bucket bucket, List<Bytes> keys) {
        return List.of();
    }

    /**
     * Returns a cursor over a range of rows. Keys are ordered as unsigned bytes.
     *
     * @param from first key, inclusive; empty for the start of the bucket
     * @param to last key, exclusive; null for the end of the bucket. The range is empty unless it is above {@code from}
     * @param reverse whether to iterate in descending order
     * @return a cursor before the first row; the caller must close it
     * @throws StorageException if the storage fails
     */
    Cursor scan(Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse);

    /** Iterator over rows. Its state is that of the moment when it was created. Confined to one thread. */
    interface Cursor extends AutoCloseable {
        /**
         * Moves to the next row.
         *
         * @return false if there are no more rows, also in later calls
         */
        boolean next();

        /**
         * Returns the key of the current row.
         *
         * @return the key; remains valid after the cursor has moved
         */
        Bytes key();

        /**
         * Returns the value of the current row.
         *
         * @return the value; remains valid after the cursor has moved
         */
        Bytes value();

        /** Returns the length of {@link #value}, which an engine may know without copying it. */
        @API(status = API.Status.INTERNAL)
        default int valueLength() {
            return value().length();
        }

        @Override
        void close();
    }
}
