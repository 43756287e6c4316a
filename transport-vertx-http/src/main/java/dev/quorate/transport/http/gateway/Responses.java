/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.Outbox;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Responses of a streaming RPC, read one by one as the client reads them. All methods are called on the event loop. */
interface Responses extends AutoCloseable {
    /**
     * Requests the next response. Called after the previous one has arrived.
     *
     * @return the encoded message; nothing after the last one. Completes on the event loop
     */
    CompletableFuture<Optional<Bytes>> next();

    /** As {@link dev.quorate.transport.http.route.Body#pace}; called after the first response. */
    default void pace(Supplier<Outbox> outbox) {}

    /** Returns the approximate size of the line for a message, in which bytes are in Base64. */
    static long lineBytes(long messageBytes) {
        return messageBytes * 3 / 2;
    }

    /** Ends the RPC. May be called several times, and while a response is requested, which then never arrives. */
    @Override
    void close();
}
