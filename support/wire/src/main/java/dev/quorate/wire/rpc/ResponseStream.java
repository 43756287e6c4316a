/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Encoded responses that are produced on demand, so that a slow client costs the memory of one response.
 *
 * <p>Not thread-safe. Each call may come from another thread if the calls are ordered by a happens-before relation.
 */
@API(status = API.Status.INTERNAL)
public interface ResponseStream extends AutoCloseable {
    /**
     * Produces the next response. May block on disk reads.
     *
     * @return the encoded message; null after the last one
     */
    @Nullable
    Bytes next();

    /** Releases the resources of the stream. */
    @Override
    void close();
}
