/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.memory.RequestMemory;
import dev.quorate.transport.http.route.HttpReservation;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.vertx.core.net.impl.VertxHandler;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the bytes of a relayed connection until they belong to a request: in the relay, while Vert.x does not read,
 * and in an unfinished head of HTTP/1. Closes the connection if there is no room for them.
 *
 * <p>Vert.x gets HTTP/1 in short slices, because it decodes all that it gets, also pipelined requests, and limits its
 * queues by the number of pieces. Confined to the event loop of Vert.x, except for {@link #sent}.
 */
final class RelayMemory extends ChannelDuplexHandler {
    static final int SLICE_BYTES = 2 << 10;

    /** Memory of a decoded header beside its text. */
    static final int HEADER_BYTES = 128;

    /** Memory of the decoded requests or frames that Vert.x holds while it does not read. */
    private static final int PAUSED_BYTES = 16 << 10;

    /** A byte of a head is in the input of the decoder, in its line buffer, and in a string. */
    private static final int HEAD_COPIES = 3;

    /** After a longer head, the line buffer of the decoder counts for as long as the connection lasts. */
    private static final int USUAL_HEAD_BYTES = 4 << 10;

    private final Channel channel;
    private final RequestMemory memory;
    private final boolean http1;
    private final LongConsumer acknowledge;
    private final Queue<ByteBuf> backlog = new ArrayDeque<>(2);
    private boolean feeding;
    private boolean observing;
    private int headBytes;
    private int headLines;
    private int longHeadBytes;

    // Guarded by this.
    private @Nullable HttpReservation reservation;
    private long unreadBytes;
    private long decoderBytes;
    private boolean closed;

    /**
     * Creates the handler.
     *
     * @param acknowledge called with the number of bytes that Vert.x has got
     */
    RelayMemory(Channel channel, RequestMemory memory, boolean http1, LongConsumer acknowledge) {
        this.channel = channel;
        this.memory = memory;
        this.http1 = http1;
        this.acknowledge = acknowledge;
        channel.closeFuture().addListener(done -> release());
    }

    /** Called on the event loop of the relay before it writes. Returns whether there is room. */
    synchronized boolean sent(long bytes) {
        unreadBytes += bytes;
        return count();
    }

    private boolean count() {
        long bytes = unreadBytes + decoderBytes;
        if (closed || bytes == 0) {
            if (reservation != null) {
                reservation.close();
                reservation = null;
            }
            return !closed;
        }
        if (reservation == null) {
            reservation = new HttpReservation(memory, channel.eventLoop(), this::abort);
        }
        return reservation.resize(bytes);
    }

    private synchronized boolean fed(long bytes, long inDecoder) {
        unreadBytes -= bytes;
        boolean changes = bytes > 0 || (inDecoder > 0) != (decoderBytes > 0);
        boolean wasLarge = decoderBytes > RequestMemory.MEDIUM_BYTES;
        decoderBytes = inDecoder;
        boolean fits = count();
        if (reservation != null && wasLarge && headBytes > 0) {
            reservation.arrived(bytes);
        } else if (reservation != null && changes) {
            reservation.unfinished(inDecoder > 0);
        }
        return fits;
    }

    private synchronized void release() {
        closed = true;
        count();
    }

    /** Closes the connection without waiting for the client to read. */
    private void abort() {
        channel.unsafe().close(channel.voidPromise());
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        backlog.add((ByteBuf) message);
        feed(context);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        context.read(); // also while Vert.x does not read; the relay waits for the acknowledgement
    }

    /** Called when Vert.x reads again. */
    @Override
    public void read(ChannelHandlerContext context) {
        context.read();
        if (!backlog.isEmpty() || decoderBytes > 0) {
            context.executor().execute(() -> feed(context));
        }
    }

    private void feed(ChannelHandlerContext context) {
        if (feeding) {
            return;
        }
        observeDecoder(context);
        feeding = true;
        long bytes = 0;
        while (!backlog.isEmpty() && channel.config().isAutoRead()) {
            ByteBuf first = backlog.element();
            ByteBuf slice = http1 && first.readableBytes() > SLICE_BYTES
                    ? first.readRetainedSlice(SLICE_BYTES)
                    : backlog.remove();
            bytes += slice.readableBytes();
            if (headBytes > 0) {
                slice.forEachByte(this::countLine);
            }
            headBytes += observing ? slice.readableBytes() : 0;
            context.fireChannelRead(slice);
            context.fireChannelReadComplete(); // Vert.x stops reading only at the end of a read
        }
        feeding = false;
        long inDecoder = (long) HEAD_COPIES * headBytes + (long) HEADER_BYTES * headLines + longHeadBytes;
        if (!fed(bytes, inDecoder + (channel.config().isAutoRead() ? 0 : PAUSED_BYTES))) {
            abort();
        }
        acknowledge.accept(bytes);
    }

    private boolean countLine(byte next) {
        headLines += next == '\n' ? 1 : 0;
        return true;
    }

    /** Adds a handler behind the decoder of HTTP/1. Whatever that decoder puts out ends a head. */
    private void observeDecoder(ChannelHandlerContext context) {
        ChannelHandlerContext vertx = http1 && !observing ? context.pipeline().context(VertxHandler.class) : null;
        if (vertx != null) {
            observing = true;
            context.pipeline().addBefore(vertx.name(), null, new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext decoded, Object message) {
                    if (headBytes > USUAL_HEAD_BYTES && !(message instanceof WebSocketFrame)) {
                        longHeadBytes = Math.max(longHeadBytes, headBytes);
                    }
                    headBytes = 0;
                    headLines = 0;
                    decoded.fireChannelRead(message);
                }
            });
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        backlog.forEach(ByteBuf::release);
        backlog.clear();
    }
}
