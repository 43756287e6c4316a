/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.Outbox;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Body of a request or a reply, read piece by piece. The reader requests each piece, so a slow reader slows its source
 * down and pieces do not pile up in memory.
 */
@API(status = API.Status.INTERNAL)
public interface Body extends AutoCloseable {
    /** A body without content. */
    Body EMPTY = new Body() {
        @Override
        public CompletableFuture<Bytes> next() {
            return CompletableFuture.completedFuture(Bytes.EMPTY);
        }

        @Override
        public void close() {
            // holds nothing
        }
    };

    /**
     * Requests the next piece. The reader waits for it before it requests another one.
     *
     * @return the piece, or {@link Bytes#EMPTY} after the last one. Fails if the body is cut off, for instance because
     *     the client disconnects
     */
    CompletableFuture<Bytes> next();

    /**
     * Releases the resources of the source. The reader does not request pieces any more; a piece that it has requested
     * may never come.
     */
    @Override
    void close();

    /** Returns the value of a header {@code Content-Length}; 0 if it is missing or invalid. */
    static long statedLength(@Nullable String header) {
        try {
            return header == null ? 0 : Math.max(0, Long.parseLong(header));
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    /**
     * Called before the first piece of a reply is requested. A body that lasts as long as its client wants gets an
     * outbox from the supplier. It may count a piece there before it creates it; other pieces are counted when they are
     * written.
     */
    default void pace(Supplier<Outbox> outbox) {}

    /**
     * Reads the whole body.
     *
     * @param bytesMax longest body that is accepted
     * @return the body. Fails with {@link BodyTooLargeException} if it is longer; the router then answers with status
     *     413, unless the handler does
     */
    default CompletableFuture<Bytes> collect(int bytesMax) {
        return new BodyCollector(this, bytesMax).collect();
    }
}
