/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.transport.HttpEndpoint;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.transport.grpc.call.CallGuard;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalServerChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HttpRelayTest {
    private static final EventLoopGroup LOOP =
            new MultiThreadIoEventLoopGroup(1, CombinedIoHandler.beside(NioIoHandler.newFactory()));
    private static final int LARGE_BYTES = 64 << 20;

    /** More than the buffers of a loopback connection hold. */
    private static final int BUFFERED_BYTES_MAX = 24 << 20;

    private final Endpoint endpoint = new Endpoint();
    private final AtomicInteger failures = new AtomicInteger();
    private final HttpRelay relay =
            new HttpRelay(endpoint, this::startEndpoint, Runnable::run, new CallGuard(failure -> {}));
    private final Channel port = new ServerBootstrap()
            .group(LOOP)
            .channel(NioServerSocketChannel.class)
            .childHandler(new ChannelInboundHandlerAdapter() {
                @Override
                public boolean isSharable() {
                    return true;
                }

                @Override
                public void channelActive(ChannelHandlerContext context) {
                    relay.take(context, false);
                    context.pipeline().remove(this);
                }
            })
            .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .syncUninterruptibly()
            .channel();

    private void startEndpoint(String address) {
        if (failures.getAndDecrement() > 0) {
            throw new IllegalStateException("test");
        }
        endpoint.listen(address);
    }

    /** Echoes received bytes; the byte {@code L} requests a large response. */
    private static final class Endpoint implements HttpEndpoint {
        final CompletableFuture<Caller> caller = new CompletableFuture<>();
        final CompletableFuture<Void> disconnected = new CompletableFuture<>();
        final AtomicLong relayed = new AtomicLong();
        int starts;
        boolean stopped;

        void listen(String address) {
            starts++;
            new ServerBootstrap()
                    .group(LOOP)
                    .channelFactory(() -> new LocalServerChannel() {
                        @Override
                        protected LocalChannel newLocalChannel(LocalChannel peer) {
                            caller.complete(peer.attr(AttributeKey.<Caller>valueOf(CALLER_ATTRIBUTE))
                                    .get());
                            peer.pipeline().addFirst(new Counter());
                            return super.newLocalChannel(peer);
                        }
                    })
                    .childHandler(new Echo())
                    .bind(new LocalAddress(address));
        }

        /** Counts the bytes that the relay has read. */
        private final class Counter extends ChannelInboundHandlerAdapter {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                relayed.addAndGet(((ByteBuf) message).readableBytes());
                context.fireChannelRead(message);
            }
        }

        @ChannelHandler.Sharable
        private final class Echo extends ChannelInboundHandlerAdapter {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                if (((ByteBuf) message).getByte(0) != 'L') {
                    context.writeAndFlush(message);
                    return;
                }
                ((ByteBuf) message).release();
                for (int sent = 0; sent < LARGE_BYTES; sent += 1 << 16) {
                    context.write(Unpooled.wrappedBuffer(new byte[1 << 16]));
                }
                context.flush();
            }

            @Override
            public void channelInactive(ChannelHandlerContext context) {
                disconnected.complete(null);
            }
        }

        @Override
        public void start(String localAddress, Services services, ListenerSettings settings, Metrics metrics) {
            throw new UnsupportedOperationException("started by the test");
        }

        @Override
        public void stop() {
            stopped = true;
        }
    }

    @AfterEach
    void close() {
        port.close().syncUninterruptibly();
    }

    @AfterAll
    static void stopLoop() {
        LOOP.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private Socket connect() throws IOException {
        Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), ((InetSocketAddress) port.localAddress()).getPort());
        socket.setSoTimeout(30_000);
        return socket;
    }

    private static String exchange(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
        return new String(socket.getInputStream().readNBytes(text.length()), StandardCharsets.US_ASCII);
    }

    @Test
    void startsTheEndpointOnTheFirstConnection() throws IOException {
        assertThat(endpoint.starts).isZero();
        for (int i = 0; i < 2; i++) {
            try (Socket socket = connect()) {
                assertThat(exchange(socket, "hello")).isEqualTo("hello");
                assertThat(exchange(socket, "again")).isEqualTo("again");
                if (i == 0) {
                    assertThat(endpoint.caller.join())
                            .isEqualTo(Caller.client("", "", "127.0.0.1:" + socket.getLocalPort()));
                }
            }
        }
        assertThat(endpoint.starts).isOne();
        endpoint.disconnected.orTimeout(30, TimeUnit.SECONDS).join();
        relay.stop();
        assertThat(endpoint.stopped).isTrue();
    }

    @Test
    void startsTheEndpointAgainAfterAFailure() throws IOException {
        failures.set(1);
        try (Socket socket = connect()) {
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
        try (Socket socket = connect()) {
            assertThat(exchange(socket, "hello")).isEqualTo("hello");
        }
    }

    @Test
    void doesNotStartTheEndpointAfterAStop() throws IOException {
        relay.stop();
        try (Socket socket = connect()) {
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
        assertThat(endpoint.starts).isZero();
    }

    @Test
    void readsFromTheEndpointAsFastAsTheClientReads() throws Exception {
        try (Socket socket = connect()) {
            socket.getOutputStream().write('L');
            assertThat(socket.getInputStream().read()).isZero();
            for (int i = 0; i < 10_000; i++) {
                LOOP.submit(() -> {}).get();
            }
            assertThat(endpoint.relayed).hasValueLessThan(BUFFERED_BYTES_MAX);
            assertThat(socket.getInputStream().readNBytes(LARGE_BYTES - 1)).hasSize(LARGE_BYTES - 1);
        }
    }
}
