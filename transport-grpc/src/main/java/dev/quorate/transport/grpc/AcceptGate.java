/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * Stops a listening socket from accepting while there is no memory or file descriptor for a further connection, or
 * while the event loops have not caught up with the previous ones. New clients then wait in the backlog of the system,
 * in their order, and connected clients keep their turns. Confined to the event loop of the socket.
 */
final class AcceptGate extends ChannelInboundHandlerAdapter {
    static final int PAUSE_MILLIS = 5;

    /** Connections after which one event loop is asked whether it keeps up. A prime, so that the loops take turns. */
    static final int BATCH = 31;

    static final int BATCHES_MAX = 4;

    private final Predicate<Channel> reserve;
    private final Queue<Channel> waiting = new ArrayDeque<>();
    private final AtomicInteger pendingBatches = new AtomicInteger();
    private int batched;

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
            if (pendingBatches.get() == BATCHES_MAX || !reserve.test(waiting.element())) {
                context.channel().config().setAutoRead(false);
                context.executor().schedule(() -> admit(context), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
                return;
            }
            Channel connection = waiting.remove();
            context.fireChannelRead(connection);
            if (++batched == BATCH) {
                batched = 0;
                pendingBatches.incrementAndGet();
                // A delayed task runs after the next round of reads, which brings the first requests of the batch.
                connection.eventLoop().schedule(pendingBatches::decrementAndGet, 1, TimeUnit.NANOSECONDS);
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
