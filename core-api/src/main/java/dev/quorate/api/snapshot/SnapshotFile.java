/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.snapshot;

import dev.quorate.api.storage.StorageReader.Cursor;
import java.util.List;
import org.apiguardian.api.API;

/** Open snapshot file. Its pages were verified when it was opened. Confined to one thread. */
@API(status = API.Status.STABLE)
public interface SnapshotFile extends AutoCloseable {
    /** Returns the size of the snapshot without the trailing hash. */
    long sizeBytes();

    /**
     * Returns whether the file has a trailing hash. Snapshots that were saved from a running member have one; copies of
     * a database file have none.
     *
     * @return true if the file size implies a hash
     */
    boolean hasHash();

    /**
     * Verifies the trailing hash. Reads the whole file.
     *
     * @throws IllegalStateException if the file has no hash
     * @throws SnapshotException if the hash is wrong, with the message of etcd, or if the file cannot be read
     */
    void verifyHash();

    /**
     * Lists the buckets.
     *
     * @return bucket names in order
     */
    List<String> buckets();

    /**
     * Returns a cursor over the rows of a bucket in key order.
     *
     * @param bucket bucket name
     * @return a cursor before the first row; the caller must close it before the file. Its {@code next} throws
     *     {@link SnapshotException} if the file was damaged after it was opened
     * @throws IllegalArgumentException if the bucket does not exist
     */
    Cursor scan(String bucket);

    @Override
    void close();
}
