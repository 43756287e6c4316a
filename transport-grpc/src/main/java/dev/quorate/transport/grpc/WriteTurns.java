/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.util.concurrent.TimeUnit;

/**
 * Interrupts the writing of large responses, so that the event loop reads requests and sends small responses in
 * between. Confined to the event loop.
 *
 * <p>HTTP/2 writes for as long as the channel is writable. With a client that reads fast, that is until its
 * flow-control window of many megabytes is used up. Meanwhile all calls on this event loop would wait, also watches and
 * keep-alives.
 */
final class WriteTurns extends ChannelOutboundHandlerAdapter {
    static final int TURN_BYTES = 256 << 10;

    /** Index of a user-defined writability flag. The traffic shapers of Netty use 1 to 3. */
    private static final int FLAG = 4;

    private long writtenBytes;

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        long before = writtenBytes;
        writtenBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
        if (before < TURN_BYTES && writtenBytes >= TURN_BYTES) {
            setWritable(context.channel(), false);
            // Unlike an ordinary task, a scheduled one runs only after the event loop has polled its sockets.
            context.executor().schedule(() -> startTurn(context.channel()), 0, TimeUnit.NANOSECONDS);
        }
        context.write(message, promise);
    }

    private void startTurn(Channel channel) {
        writtenBytes = 0;
        setWritable(channel, true);
    }

    private static void setWritable(Channel channel, boolean writable) {
        ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
        if (buffer != null) { // null after the channel was closed
            buffer.setUserDefinedWritability(FLAG, writable);
        }
    }
}
