/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.model.RangeResponse;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Chunks of a large range. Each chunk is read when the caller asks for it, so a slow client costs the memory of one
 * chunk.
 *
 * <p>Not thread-safe. Each call may come from another thread if the calls are ordered by a happens-before relation.
 */
@API(status = API.Status.STABLE)
public interface RangeStream {
    /**
     * Reads the next chunk. May block on disk reads.
     *
     * @return the chunk; null after the last one. Header, count and {@code more} are set only in the last chunk
     * @throws dev.quorate.api.error.EtcdException if the revision was compacted in the meantime
     */
    @Nullable
    RangeResponse next();

    /** Gives up the remaining chunks. Only a stream of a remote member holds something until its end. */
    default void close() {}
}
