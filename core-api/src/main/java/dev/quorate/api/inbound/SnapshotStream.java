/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.model.SnapshotResponse;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Chunks of a snapshot. Each chunk is produced when the caller asks for it, so a slow client costs the memory of one
 * chunk. Until the stream is closed, the storage keeps the records of the snapshot.
 *
 * <p>Not thread-safe. Each call may come from another thread if the calls are ordered by a happens-before relation.
 */
@API(status = API.Status.STABLE)
public interface SnapshotStream extends AutoCloseable {
    /**
     * Produces the next chunk. May block on disk reads.
     *
     * @return the chunk; null after the last one
     * @throws dev.quorate.api.snapshot.SnapshotException if a record does not fit the snapshot format
     * @throws dev.quorate.api.storage.StorageException if the storage fails
     */
    @Nullable
    SnapshotResponse next();

    /** Releases the storage snapshot. Must not be called while {@link #next} runs. Idempotent. */
    @Override
    void close();
}
