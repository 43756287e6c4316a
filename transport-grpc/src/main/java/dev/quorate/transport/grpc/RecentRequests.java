/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelId;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Tracks the last two connections of each event loop that have received a request, for {@link WriteTurns}. */
final class RecentRequests {
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final FastThreadLocal<RecentRequests> OF_LOOP = new FastThreadLocal<>() {
        @Override
        protected RecentRequests initialValue() {
            return new RecentRequests();
        }
    };

    private @Nullable ChannelId last;
    private long lastNanos;
    private long previousNanos; // time of the latest request on any connection except the last one

    private RecentRequests() {}

    /** Called on the event loop when a connection has received a request, or a part of one. */
    static void received(ChannelHandlerContext context) {
        RecentRequests loop = OF_LOOP.get();
        long now = context.executor().ticker().nanoTime();
        if (!context.channel().id().equals(loop.last)) {
            loop.previousNanos = loop.last == null ? now - RECENT_NANOS : loop.lastNanos;
            loop.last = context.channel().id();
        }
        loop.lastNanos = now;
    }

    /** Returns whether another connection of this event loop has received a request within the last second. */
    static boolean onAnotherConnection(ChannelHandlerContext context) {
        RecentRequests loop = OF_LOOP.get();
        long nanos = context.channel().id().equals(loop.last) ? loop.previousNanos : loop.lastNanos;
        return loop.last != null && context.executor().ticker().nanoTime() - nanos < RECENT_NANOS;
    }

    /** Counts each read as a request. For HTTP/2, {@link WholeFrames} leaves out pings and window updates. */
    static final class Http1 extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            received(context);
            context.fireChannelRead(message);
        }
    }
}
