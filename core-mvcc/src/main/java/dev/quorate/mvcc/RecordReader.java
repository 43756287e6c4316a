/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.mvcc.index.MissingRecordException;
import java.util.List;

/** Reads stored key records into a buffer that is reused. Not thread-safe. */
abstract class RecordReader {
    /** The record that was read last, from index 0 on. */
    byte[] array = new byte[512];

    /**
     * Reads a record into {@link #array}.
     *
     * @return the length of the record
     * @throws MissingRecordException if it does not exist
     */
    abstract int read(long main, long sub);

    /** Returns the records of the first of some revision keys; possibly none. */
    abstract List<Bytes> readAhead(List<Bytes> keys);

    /** Reads a record that stays valid. */
    abstract Bytes record(long main, long sub);

    /** Reads a record and returns it without a copy. It is valid until the next read. */
    final Bytes borrow(long main, long sub) {
        int length = read(main, sub);
        return Bytes.wrap(array, 0, length);
    }

    /** Makes the buffer large enough; its contents may be lost. */
    final void ensureCapacity(int length) {
        if (array.length < length) {
            array = new byte[Math.max(length, array.length * 2)];
        }
    }
}
