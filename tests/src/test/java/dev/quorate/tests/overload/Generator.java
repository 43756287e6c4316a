/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Runs the clients of groups against a loopback port, on one thread, and paces their connections and reads. */
final class Generator implements AutoCloseable {
    private static final int TICK_MILLIS = 50;
    private static final int CONNECTS_PER_TICK = 150;
    private static final int SMALL_BUFFER_BYTES = 16 << 10;

    private final EventLoopGroup loop =
            new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("load", true), NioIoHandler.newFactory());
    private final int port;
    private final Queue<Client> pending = new ArrayDeque<>();
    private final Set<Pace> exhausted = new HashSet<>();

    private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private boolean started;
    private boolean closed;
    private volatile boolean timeIsUp;

    private record Client(Group group, int repetitions) {}

    Generator(int port, List<Group> groups) {
        this.port = port;
        int most = groups.stream().mapToInt(group -> group.connections).max().orElse(0);
        for (int i = 0; i < most; i++) { // in turn, so that no group takes all room before the next one begins
            for (Group group : groups) {
                if (i < group.connections) {
                    pending.add(new Client(group, group.repetitions));
                }
            }
        }
    }

    /** Starts the clients, unless they run already. */
    void start() {
        if (!started) {
            started = true;
            var _ = loop.scheduleWithFixedDelay(this::tick, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Lets only those groups repeat their requests that still lack their proof. */
    void finish() {
        timeIsUp = true;
    }

    private void tick() {
        for (int i = 0; i < CONNECTS_PER_TICK && !closed && !pending.isEmpty(); i++) {
            Client client = pending.remove();
            if (!timeIsUp || !client.group().isProven()) {
                connect(client);
            }
        }
        List<Pace> paces = List.copyOf(exhausted);
        exhausted.clear();
        paces.forEach(Pace::renew);
    }

    private void connect(Client client) {
        Group group = client.group();
        boolean grpc = group.request.api() == Request.Api.GRPC;
        Group.Reading reading = grpc && group.reading == Group.Reading.STOPPED ? Group.Reading.FAST : group.reading;
        Bootstrap bootstrap = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.AUTO_READ, false)
                .option(ChannelOption.AUTO_CLOSE, false) // a refusal stays readable after a failed write
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, 0)
                .option(ChannelOption.SO_LINGER, 0) // leaves no port in TIME_WAIT
                .option(ChannelOption.SO_SNDBUF, 8 * SMALL_BUFFER_BYTES); // "sent" then means that the server has read
        if (reading == Group.Reading.FAST) {
            bootstrap.option(ChannelOption.RECVBUF_ALLOCATOR, new AdaptiveRecvByteBufAllocator(512, 2048, 1 << 20));
        } else {
            bootstrap.option(ChannelOption.SO_RCVBUF, SMALL_BUFFER_BYTES);
        }
        bootstrap.handler(new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
                channels.add(channel);
                Runnable whenDone = () -> repeat(client, channel);
                channel.pipeline().addLast(new Pace(channel, reading));
                if (grpc) {
                    channel.pipeline()
                            .addLast(new LengthFieldBasedFrameDecoder(1 << 20, 0, 3, 6, 0))
                            .addLast(new GrpcExchanges(group, whenDone));
                } else {
                    channel.pipeline()
                            .addLast(new HttpResponseDecoder(4096, 8192, 1 << 20))
                            .addLast(new HttpExchange(group, whenDone));
                }
            }
        });
        ChannelFuture connection = bootstrap.connect(InetAddress.getLoopbackAddress(), port);
        connection.addListener(result -> {
            for (int i = 0; !result.isSuccess() && i < group.streams; i++) {
                group.started();
                // A server that closes a connection at once can do so before the client has seen it open.
                String cause = result.cause().toString();
                group.ended(cause.contains("reset") ? "closed" : cause, 0);
            }
        });
    }

    private void repeat(Client client, Channel channel) {
        if (client.repetitions() > 1 && !closed) {
            channel.close();
            Client next = new Client(client.group(), client.repetitions() - 1);
            loop.schedule(() -> pending.add(next), client.group().pauseMillis, TimeUnit.MILLISECONDS);
        }
    }

    /** Closes all connections. */
    @Override
    public void close() {
        // The shutdown of an event loop can miss its channels.
        loop.submit(() -> {
                    closed = true;
                    var _ = channels.close();
                })
                .syncUninterruptibly();
        channels.newCloseFuture().awaitUninterruptibly();
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    /** Reads a socket until the allowance of the current tick is used up. */
    private final class Pace extends ChannelDuplexHandler {
        private final Channel channel;
        private final Group.Reading reading;
        private long allowance = 2 * Group.DATA_BYTES;

        Pace(Channel channel, Group.Reading reading) {
            this.channel = channel;
            this.reading = reading;
        }

        void renew() {
            allowance += reading.bytesPerTick;
            channel.read();
        }

        @Override
        public void read(ChannelHandlerContext context) {
            if (allowance > 0) {
                context.read();
            } else if (reading != Group.Reading.STOPPED && channel.isActive()) {
                exhausted.add(this);
            }
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            context.fireChannelActive();
            read(context);
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            allowance -= ((ByteBuf) bytes).readableBytes();
            context.fireChannelRead(bytes);
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            context.fireChannelReadComplete();
            read(context);
        }
    }
}
