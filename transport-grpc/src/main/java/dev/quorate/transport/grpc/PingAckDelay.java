/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Delays the acknowledgement of a ping until the next write, so that both go out together.
 *
 * <p>Clients of grpc-go send a ping for each response, to estimate the bandwidth. If the server acknowledged it
 * immediately, the number of packets and system calls per request would double. Without another write, the
 * acknowledgement is sent after {@link #DELAY_MILLIS}.
 *
 * <p>Also closes connections of clients that ping too often, after the same number of pings as grpc-go. The check of
 * grpc-java counts the first ping of a connection too, so it would close them earlier.
 *
 * <p>Belongs below the HTTP/2 handler in the pipeline. Confined to the event loop of the connection.
 *
 * <p>Source: grpc-go v1.82.1, {@code internal/transport/http2_server.go}, {@code handlePing}.
 */
final class PingAckDelay extends ChannelDuplexHandler {
    private static final long DELAY_MILLIS = 5;

    private static final int FRAME_BYTES = 9 + 8;
    private static final int TYPE_PING = 6;
    private static final int FLAG_ACK = 1;

    /** Number of pings below the minimum interval that grpc-go tolerates. */
    private static final int EARLY_PINGS_MAX = 2;

    /** Minimum interval between pings while no call is open. */
    private static final long IDLE_PING_NANOS = TimeUnit.HOURS.toNanos(2);

    /** HTTP/2 connection of the handler. */
    interface Connection {
        /** Returns whether a call is open. */
        boolean hasCalls();

        /** Closes the connection because the client pings too often. */
        void refusePings(ChannelHandlerContext context);
    }

    /** Pending acknowledgements of each event loop, which share one timer. */
    private static final FastThreadLocal<PendingAcks> PENDING_ACKS = new FastThreadLocal<>() {
        @Override
        protected PendingAcks initialValue() {
            return new PendingAcks();
        }
    };

    private boolean ackPending; // an acknowledgement is written but not flushed
    private boolean dataPending; // other data is written but not flushed
    private boolean scheduled;

    private final Connection connection;
    private final long pingMinNanos;
    private boolean active = true; // other data was written since the last ping
    private long lastPingNanos;
    private int earlyPings;

    /**
     * Creates the handler of a connection.
     *
     * @param connection the connection
     * @param pingMinNanos minimum interval between pings while a call is open and nothing is sent to the client
     */
    PingAckDelay(Connection connection, long pingMinNanos) {
        this.connection = connection;
        this.pingMinNanos = pingMinNanos;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        boolean ack = isPingAck(message);
        context.write(message, promise);
        if (ack) {
            ackPending = true;
            countPing(context);
        } else {
            dataPending = true;
            active = true;
        }
    }

    /** Called after the acknowledgement of a ping was written: even the ping that ends the connection gets one. */
    private void countPing(ChannelHandlerContext context) {
        long now = context.executor().ticker().nanoTime();
        if (active) {
            earlyPings = 0;
        } else if (now - lastPingNanos < (connection.hasCalls() ? pingMinNanos : IDLE_PING_NANOS)) {
            earlyPings++;
        }
        active = false;
        lastPingNanos = now;
        if (earlyPings > EARLY_PINGS_MAX) {
            connection.refusePings(context);
        }
    }

    private static boolean isPingAck(Object message) {
        return message instanceof ByteBuf frame
                && frame.readableBytes() == FRAME_BYTES
                && frame.getByte(frame.readerIndex() + 3) == TYPE_PING
                && frame.getByte(frame.readerIndex() + 4) == FLAG_ACK;
    }

    @Override
    public void flush(ChannelHandlerContext context) {
        if (dataPending || !ackPending) {
            dataPending = false;
            ackPending = false;
            context.flush();
        } else if (!scheduled) {
            scheduled = true;
            PENDING_ACKS.get().add(this, context);
        }
    }

    /** Called when the delay is over. */
    private void flushAfterDelay(ChannelHandlerContext context) {
        scheduled = false;
        if (ackPending && !dataPending) {
            ackPending = false;
            context.flush();
        }
    }

    /** Connections of one event loop with a pending acknowledgement. */
    private static final class PendingAcks implements Runnable {
        private record Entry(PingAckDelay handler, ChannelHandlerContext context) {}

        private List<Entry> entries = new ArrayList<>();

        void add(PingAckDelay handler, ChannelHandlerContext context) {
            entries.add(new Entry(handler, context));
            if (entries.size() == 1) {
                context.executor().schedule(this, DELAY_MILLIS, TimeUnit.MILLISECONDS);
            }
        }

        @Override
        public void run() {
            List<Entry> due = entries;
            entries = new ArrayList<>(); // a flush may cause the next acknowledgement
            due.forEach(entry -> entry.handler().flushAfterDelay(entry.context()));
        }
    }
}
