/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Stops a listening socket from accepting while there is no memory for a further connection. New clients then wait in
 * the backlog of the system, in their order. Confined to the event loop of the socket.
 */
final class AcceptGate extends ChannelInboundHandlerAdapter {
    static final int PAUSE_MILLIS = 10;

    private final Predicate<Channel> reserve;
    private final Queue<Channel> waiting = new ArrayDeque<>();

    /** Creates a gate that passes a connection once {@code reserve} has taken its memory. */
    AcceptGate(Predicate<Channel> reserve) {
        this.reserve = reserve;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object connection) {
        waiting.add((Channel) connection);
        if (waiting.size() == 1) {
            admit(context);
        }
    }

    private void admit(ChannelHandlerContext context) {
        while (!waiting.isEmpty()) {
            if (reserve.test(waiting.element())) {
                context.fireChannelRead(waiting.remove());
            } else {
                context.channel().config().setAutoRead(false);
                context.executor().schedule(() -> admit(context), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
                return;
            }
        }
        context.channel().config().setAutoRead(true);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        waiting.forEach(connection -> connection.unsafe().closeForcibly()); // it has no event loop yet
        waiting.clear();
        context.fireChannelInactive();
    }
}
