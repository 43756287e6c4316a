/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.EncodedResponse;
import dev.quorate.transport.http.route.Body;
import dev.quorate.wire.rpc.OutgoingResponse;
import dev.quorate.wire.rpc.ReaderTimeout;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Body with a single response, read and converted to JSON as the client reads it. If the client stops reading for too
 * long, the body gives up its memory and is cut off. Confined to the event loop.
 */
final class LongMessage implements Body {
    private static final int TEXT_BYTES_MAX = 64 << 10;

    private record Source(OutgoingResponse pieces, JsonPieces json, JsonText text) {}

    private final ResponseMemory memory;
    private final Executor loop;
    private final Executor pool;
    private final ReaderTimeout timeout;
    private @Nullable Source source; // null after closing

    LongMessage(Descriptor type, EncodedResponse message, ResponseMemory memory, Executor loop, Executor pool) {
        this.memory = memory;
        this.loop = loop;
        this.pool = pool;
        JsonText text = new JsonText(ResponseMemory.FREE_BYTES);
        source = new Source(
                new OutgoingResponse(message, memory), new JsonPieces(type, message.lengthBytes(), text), text);
        timeout = timeout(memory, loop, this::close);
        timeout.restart();
    }

    /** Returns a timeout that runs on an event loop. */
    static ReaderTimeout timeout(ResponseMemory memory, Executor loop, Runnable expired) {
        Executor later = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, loop);
        return new ReaderTimeout(memory, task -> CompletableFuture.runAsync(task, later), expired);
    }

    @Override
    public CompletableFuture<Bytes> next() {
        Source current = source;
        if (current == null) {
            return CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
        }
        while (current.text().length() < TEXT_BYTES_MAX && current.json().step()) {
            // step does the work
        }
        if (current.text().length() > 0 || current.json().hasEnded()) {
            timeout.restart();
            return CompletableFuture.completedFuture(current.text().take()); // empty after the end
        }
        timeout.pause();
        return read(current.pieces()).thenCompose(piece -> {
            current.json().add(piece);
            return next();
        });
    }

    private CompletableFuture<Bytes> read(OutgoingResponse pieces) {
        try {
            return pieces.mayBlock()
                    ? CompletableFuture.supplyAsync(pieces::next, pool).whenCompleteAsync((piece, failure) -> {}, loop)
                    : CompletableFuture.supplyAsync(pieces::next, loop);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public void close() {
        source = null;
        timeout.stop();
        memory.close();
    }
}
