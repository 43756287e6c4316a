/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.transport.http.route.Body;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The JSON values of a request body, which follow each other without separator. Confined to the event loop. */
final class JsonValues {
    private final Body body;
    private final int bytesMax;
    private CompletableFuture<Bytes> result = CompletableFuture.completedFuture(Bytes.EMPTY);
    private Bytes unread = Bytes.EMPTY;

    /** Null between values, so that an idle stream holds no parser. */
    private @Nullable PartialValue value;

    /**
     * Creates a reader.
     *
     * @param body the request body
     * @param bytesMax maximum length of a value
     */
    JsonValues(Body body, int bytesMax) {
        this.body = body;
        this.bytesMax = bytesMax;
    }

    /**
     * Reads the next value. Not called again after a failure.
     *
     * @return the value; empty after the last one. Fails with {@link JsonException} if it is invalid, and with
     *     {@code RESOURCE_EXHAUSTED} if it is too long
     */
    CompletableFuture<Bytes> next() {
        CompletableFuture<Bytes> next = new CompletableFuture<>();
        result = next;
        if (!unread.isEmpty()) {
            receive(unread, null);
        }
        read(next);
        return next;
    }

    /** Loops over pieces that exist already; a recursion could exhaust the stack. */
    private void read(CompletableFuture<Bytes> next) {
        while (!next.isDone()) {
            CompletableFuture<Bytes> piece = body.next();
            if (!piece.isDone()) {
                piece.whenComplete((bytes, failure) -> {
                    receive(bytes, failure);
                    read(next);
                });
                return;
            }
            piece.whenComplete(this::receive);
        }
    }

    private void receive(Bytes piece, @Nullable Throwable failure) {
        if (failure != null) {
            fail(failure);
        } else if (!result.isDone()) {
            try {
                append(piece);
            } catch (RuntimeException e) {
                fail(e);
            }
        }
    }

    private void append(Bytes piece) {
        unread = Bytes.EMPTY;
        Bytes content = value == null ? withoutLeadingSpaces(piece) : piece;
        if (value == null && content.isEmpty()) {
            if (piece.isEmpty()) {
                result.complete(Bytes.EMPTY);
            }
            return;
        }
        PartialValue current = value == null ? new PartialValue() : value;
        value = current;
        unread = current.append(content);
        if (current.length() > bytesMax) {
            throw GatewayStatus.tooLarge(current.length(), bytesMax);
        }
        if (current.isComplete()) {
            value = null;
            result.complete(current.text());
        }
    }

    private static Bytes withoutLeadingSpaces(Bytes piece) {
        int start = 0;
        while (start < piece.length() && " \t\r\n".indexOf(piece.at(start)) >= 0) {
            start++;
        }
        return piece.slice(start, piece.length());
    }

    private void fail(Throwable failure) {
        value = null;
        result.completeExceptionally(failure);
    }
}
