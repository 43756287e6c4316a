/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.tcp;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Forwards the bytes of one connection to another, which has a relay for the reverse direction on the same event loop.
 * Reads only while the other connection can write, so that a slow receiver costs little memory. If one connection ends,
 * the other is closed after it has received all bytes.
 */
final class Relay extends ChannelInboundHandlerAdapter {
    private final Channel target;

    private Relay(Channel target) {
        this.target = target;
    }

    /** Connects two open connections that do not read yet. */
    static void connect(Channel client, Channel member) {
        client.pipeline().addLast(new Relay(member));
        member.pipeline().addLast(new Relay(client));
        client.config().setAutoRead(true);
        member.config().setAutoRead(true);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        target.write(bytes, target.voidPromise());
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        target.flush();
        if (!target.isWritable()) {
            context.channel().config().setAutoRead(false);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (context.channel().isWritable()) {
            target.config().setAutoRead(true);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (target.isActive()) {
            target.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }

    /** A failed connection is expected. The other connection is closed too. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        context.close();
        if (cause instanceof Error error) {
            throw error;
        }
    }
}
