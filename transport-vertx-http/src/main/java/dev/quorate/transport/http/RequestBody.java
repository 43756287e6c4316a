/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.HttpReservation;
import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Body of a request. The client can send only a few KiB more than the handler has requested, and these count in the
 * memory for requests. Thread-safe; the fields are confined to the event loop.
 */
final class RequestBody implements Body {
    private static final int AHEAD_BYTES_MAX = 8 << 10;
    private static final int PIECE_BYTES = 64;

    /** Data that Vert.x accepts for a paused request: 16 pieces of HTTP/1, or the window of HTTP/2. */
    private static final int PAUSED_HTTP1_BYTES = 16 * RelayMemory.SLICE_BYTES;

    private static final int PAUSED_HTTP2_BYTES = 64 << 10;

    /** A collected byte is in a growing array, in its copy, and in its decoded form. */
    private static final int COLLECTED_COPIES = 3;

    private final HttpServerRequest request;
    private final Context loop;
    private final Connection connection;
    private final Queue<Bytes> ahead = new ArrayDeque<>(2);
    private int aheadBytes;
    private @Nullable HttpReservation aheadReservation;
    private @Nullable HttpReservation collectedReservation;
    private long collectedBytes;
    private @Nullable CompletableFuture<Bytes> requested;
    private @Nullable Throwable failure;
    private boolean started;
    private boolean paused;
    private boolean admitted = true;
    private boolean ended;

    /** Called on the event loop. */
    RequestBody(HttpServerRequest request, Context loop, Connection connection) {
        this.request = request;
        this.loop = loop;
        this.connection = connection;
        request.handler(this::receive);
        request.endHandler(end -> {
            ended = true;
            deliver();
        });
        request.exceptionHandler(cause -> fail(new IOException("the request was cut off", cause)));
    }

    @Override
    public CompletableFuture<Bytes> next() {
        CompletableFuture<Bytes> piece = new CompletableFuture<>();
        loop.runOnContext(now -> {
            requested = piece;
            if (!started && !ended && failure == null) {
                started = true;
                if ("100-continue".equalsIgnoreCase(request.getHeader("Expect"))) {
                    request.response().writeContinue();
                }
            }
            deliver();
        });
        return piece;
    }

    /** The body counts until it is closed. A long one is read when there is room for its stated length. */
    @Override
    public CompletableFuture<Bytes> collect(int bytesMax) {
        loop.runOnContext(now -> {
            if (failure == null) {
                HttpReservation reservation = connection.reservation(loop, () -> fail(HttpReservation.refusal()));
                collectedReservation = reservation;
                reservation.unfinished(!ended);
                admitted = false;
                long stated = Body.statedLength(request.getHeader("Content-Length"));
                reservation
                        .expect(COLLECTED_COPIES * Math.min(stated, bytesMax))
                        .thenRun(() -> {
                            admitted = true;
                            deliver();
                        });
            }
        });
        return Body.super.collect(bytesMax);
    }

    private void receive(Buffer piece) {
        if (piece.length() > 0 && failure == null) {
            ahead.add(Bytes.wrap(piece.getBytes()));
            aheadBytes += PIECE_BYTES + piece.length();
            deliver();
        }
    }

    private void deliver() {
        CompletableFuture<Bytes> waiting = requested;
        Bytes piece = null;
        if (waiting != null && failure != null) {
            requested = null;
            waiting.completeExceptionally(failure);
        } else if (waiting != null && admitted && (ended || !ahead.isEmpty())) {
            piece = ahead.isEmpty() ? Bytes.EMPTY : ahead.remove();
            aheadBytes -= piece.isEmpty() ? 0 : PIECE_BYTES + piece.length();
        }
        if (failure != null) {
            return;
        }
        if (!countAhead() || (piece != null && !countCollected(piece))) {
            fail(HttpReservation.refusal());
        } else if (waiting != null && piece != null) {
            requested = null;
            waiting.complete(piece);
        }
    }

    /** Pauses or resumes the client, and returns whether there is room for the pieces that wait. */
    private boolean countAhead() {
        if (aheadBytes == 0) {
            closeAhead();
            return true;
        }
        HttpReservation reservation = aheadReservation == null
                ? connection.reservation(loop, () -> fail(HttpReservation.refusal()))
                : aheadReservation;
        aheadReservation = reservation;
        reservation.unfinished(aheadBytes > RelayMemory.SLICE_BYTES);
        if (!paused && !ended && aheadBytes > AHEAD_BYTES_MAX) {
            paused = true;
            request.pause();
        }
        int inVertx = request.version() == HttpVersion.HTTP_2 ? PAUSED_HTTP2_BYTES : PAUSED_HTTP1_BYTES;
        return reservation.cover(aheadBytes + (paused ? inVertx : 0L));
    }

    private void closeAhead() {
        if (aheadReservation != null) {
            aheadReservation.close();
            aheadReservation = null;
        }
        if (paused) {
            paused = false;
            loop.runOnContext(now -> {
                if (!paused && !ended) {
                    request.resume();
                }
            });
        }
    }

    private boolean countCollected(Bytes piece) {
        HttpReservation reservation = collectedReservation;
        if (reservation == null) {
            return true;
        }
        collectedBytes += piece.length();
        reservation.arrived(piece.length());
        if (piece.isEmpty()) {
            reservation.unfinished(false);
        }
        return reservation.cover(COLLECTED_COPIES * collectedBytes);
    }

    /** Discards the rest, so that the connection can be used for the next request. */
    private void fail(Throwable cause) {
        failure = failure == null ? cause : failure;
        ahead.clear();
        aheadBytes = 0;
        closeAhead();
        if (collectedReservation != null) {
            collectedReservation.close();
        }
        deliver();
    }

    @Override
    public void close() {
        loop.runOnContext(now -> fail(new ClosedException()));
    }

    /** Has no stack trace, because each request ends with one. */
    private static final class ClosedException extends IOException {
        private static final long serialVersionUID = 1;

        ClosedException() {
            super("the body is closed");
        }

        @Override
        public synchronized Throwable fillInStackTrace() {
            return this;
        }
    }
}
