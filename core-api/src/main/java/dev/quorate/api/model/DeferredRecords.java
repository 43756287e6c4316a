/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Records of a response that stay in storage until they are sent. They can be read once.
 *
 * <p>Not thread-safe. Each call may come from another thread if the calls are ordered by a happens-before relation.
 */
@API(status = API.Status.INTERNAL)
public interface DeferredRecords {
    /** Returns the number of records. */
    int size();

    /** Returns the length of all records as a repeated field. */
    long lengthBytes();

    /**
     * Reads the next bytes of the repeated field. May block on disk reads.
     *
     * @param field number of the field, at most 15
     * @param bytesMax length of the piece, unless fewer bytes remain; it may end inside a record
     * @throws dev.quorate.api.error.EtcdException if a record no longer exists
     */
    Bytes next(int field, int bytesMax);
}
