/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import java.util.concurrent.TimeUnit;

/**
 * Interrupts the writing of large responses, so that the event loop reads requests and sends small responses in
 * between. Confined to the event loop.
 *
 * <p>HTTP/2 writes for as long as the channel is writable. With a client that reads fast, that is until its
 * flow-control window of many megabytes is used up. Meanwhile all calls on this event loop would wait, also watches and
 * keep-alives.
 *
 * <p>A turn grows with the bytes that the client has sent since the previous turn began. Large requests make a round of
 * the event loop long, so with short turns a client's lists would starve beside its own writes. Turns that are always
 * long would delay each small request beside a flood of lists. So a turn also stays short while other connections of
 * the event loop have requests.
 */
final class WriteTurns extends ChannelDuplexHandler {
    private static final int TURN_BYTES_MIN = 256 << 10;
    private static final int TURN_BYTES_MAX = 4 << 20;

    /** Bytes that the next turn may write per byte read. Up to 4 KiB read, the turn keeps its minimum size. */
    private static final int WRITTEN_PER_READ = 64;

    /** Index of a user-defined writability flag. The traffic shapers of Netty use 1 to 3. */
    private static final int FLAG = 4;

    private long turnBytes = TURN_BYTES_MIN;
    private long writtenBytes;
    private long readBytes; // since the start of this turn
    private boolean paused;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        readBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
        context.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        writtenBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
        if (!paused
                && writtenBytes >= TURN_BYTES_MIN
                && (writtenBytes >= turnBytes || RecentRequests.onAnotherConnection(context))) {
            paused = true;
            setWritable(context.channel(), false);
            // Unlike an ordinary task, a scheduled one runs only after the event loop has polled its sockets.
            context.executor().schedule(() -> startTurn(context.channel()), 0, TimeUnit.NANOSECONDS);
        }
        context.write(message, promise);
    }

    private void startTurn(Channel channel) {
        turnBytes = Math.clamp(WRITTEN_PER_READ * readBytes, TURN_BYTES_MIN, TURN_BYTES_MAX);
        readBytes = 0;
        writtenBytes = 0;
        paused = false;
        setWritable(channel, true);
    }

    private static void setWritable(Channel channel, boolean writable) {
        ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
        if (buffer != null) { // null after the channel was closed
            buffer.setUserDefinedWritability(FLAG, writable);
        }
    }
}
