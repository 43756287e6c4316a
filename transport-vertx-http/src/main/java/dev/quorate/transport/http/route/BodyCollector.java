/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import dev.quorate.api.bytes.Bytes;
import java.io.ByteArrayOutputStream;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads a body into memory. Not thread-safe, but may be passed between threads. */
final class BodyCollector {
    private final Body body;
    private final int bytesMax;
    private final ByteArrayOutputStream content = new ByteArrayOutputStream();
    private final CompletableFuture<Bytes> result = new CompletableFuture<>();

    BodyCollector(Body body, int bytesMax) {
        this.body = body;
        this.bytesMax = bytesMax;
    }

    CompletableFuture<Bytes> collect() {
        read();
        return result;
    }

    /** Loops over pieces that exist already; a recursion could exhaust the stack. */
    private void read() {
        while (!result.isDone()) {
            CompletableFuture<Bytes> piece = body.next();
            if (!piece.isDone()) {
                piece.whenComplete((bytes, failure) -> {
                    add(bytes, failure);
                    read();
                });
                return;
            }
            piece.whenComplete(this::add);
        }
    }

    private void add(@Nullable Bytes piece, @Nullable Throwable failure) {
        if (piece == null) {
            result.completeExceptionally(failure == null ? new IllegalStateException("no piece") : failure);
        } else if (piece.isEmpty()) {
            result.complete(Bytes.wrap(content.toByteArray()));
        } else if (piece.length() > bytesMax - content.size()) {
            result.completeExceptionally(new BodyTooLargeException());
        } else {
            content.write(piece.sharedArray(), piece.sharedOffset(), piece.length());
        }
    }
}
