/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Closes HTTP/1.x connections if the headers of a request are not complete within five minutes. Idle connections stay
 * open, and so do those that wait for a response. Confined to the event loop.
 *
 * <p>Headers end with an empty line. After it, bytes are ignored until the server responds, because they belong to the
 * body.
 *
 * <p>Source: etcd v3.7.1, {@code server/embed/serve.go}, {@code ReadHeaderTimeout}.
 */
final class HeaderTimeout {
    private static final long HEADER_MINUTES_MAX = 5;
    private static final ByteBuf VERSION =
            Unpooled.unreleasableBuffer(Unpooled.copiedBuffer("HTTP/1.", StandardCharsets.US_ASCII));
    private static final int STATUS_OFFSET = "HTTP/1.1 ".length();

    private final Channel client;
    private @Nullable Future<?> timer;
    private boolean complete;
    private boolean started;
    private int lineLength;
    private boolean upgraded;

    HeaderTimeout(Channel client) {
        this.client = client;
    }

    /** Called with the bytes of the client before they are passed on. */
    void received(ByteBuf bytes) {
        if (complete) {
            return;
        }
        if (timer == null) {
            timer = client.eventLoop().schedule(() -> client.close(), HEADER_MINUTES_MAX, TimeUnit.MINUTES);
        }
        bytes.forEachByte(this::continuesAfter);
        if (complete) {
            cancel();
        }
    }

    private boolean continuesAfter(byte next) {
        if (next == '\n') {
            complete = started && lineLength == 0;
            lineLength = 0;
        } else if (next != '\r') {
            started = true; // empty lines before a request do not count
            lineLength++;
        }
        return !complete;
    }

    /**
     * Called with the bytes of the server before they are sent. Later bytes of the client start a new request, except
     * after an interim response such as {@code 100 Continue}, which the body follows, and after {@code 101 Switching
     * Protocols}.
     */
    void responded(ByteBuf bytes) {
        if (upgraded) {
            return;
        }
        int status = bytes.readerIndex() + STATUS_OFFSET;
        if (bytes.writerIndex() > status && bytes.getByte(status) == '1' && startsWithVersion(bytes)) {
            upgraded = bytes.writerIndex() > status + 2 && bytes.getByte(status + 2) == '1';
            return;
        }
        cancel();
        complete = false;
        started = false;
        lineLength = 0;
    }

    private static boolean startsWithVersion(ByteBuf bytes) {
        return ByteBufUtil.equals(bytes, bytes.readerIndex(), VERSION, 0, VERSION.readableBytes());
    }

    /** Stops the timer. */
    void cancel() {
        Future<?> running = timer;
        if (running != null) {
            running.cancel(false);
            timer = null;
        }
    }
}
