/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.transport.HttpEndpoint;
import dev.quorate.logging.Logs;
import dev.quorate.transport.grpc.call.CallGuard;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Relays HTTP connections to the HTTP endpoint, which is in the same JVM. The endpoint is started by the first
 * connection, since many servers serve only gRPC.
 */
final class HttpRelay implements HttpSide {
    private static final Logger LOG = Logs.of(HttpRelay.class);
    private static final AttributeKey<Caller> CALLER = AttributeKey.valueOf(HttpEndpoint.CALLER_ATTRIBUTE);
    private static final AttributeKey<Boolean> SECURE = AttributeKey.valueOf(HttpEndpoint.SECURE_ATTRIBUTE);
    private static final AttributeKey<Boolean> LOOPBACK = AttributeKey.valueOf(HttpEndpoint.LOOPBACK_ATTRIBUTE);
    private static final AttributeKey<IntConsumer> CALLS = AttributeKey.valueOf(HttpEndpoint.CALLS_ATTRIBUTE);
    private static final AttributeKey<Runnable> ABORT = AttributeKey.valueOf(HttpEndpoint.ABORT_ATTRIBUTE);

    private final HttpEndpoint endpoint;
    private final Consumer<String> starter;
    private final Executor executor;
    private final CallGuard guard;
    private final String address = "quorate-http-" + Integer.toHexString(System.identityHashCode(this));
    private @Nullable CompletableFuture<Void> started;

    /** Guarded by the endpoint, because event loops wait for the monitor of the relay. */
    private boolean stopped;

    /**
     * Creates a relay.
     *
     * @param endpoint serves the connections
     * @param starter starts the endpoint at a local address
     * @param executor runs the starter, which blocks
     * @param guard handles failures of connections
     */
    HttpRelay(HttpEndpoint endpoint, Consumer<String> starter, Executor executor, CallGuard guard) {
        this.endpoint = endpoint;
        this.starter = starter;
        this.executor = executor;
        this.guard = guard;
    }

    @Override
    public boolean supportsHttp2() {
        return true;
    }

    @Override
    public void take(ChannelHandlerContext context, boolean http2) {
        Channel client = context.channel();
        FromClient fromClient = new FromClient(client, http2 ? null : new HeaderTimeout(client), guard);
        context.pipeline().addAfter(context.name(), null, fromClient);
        Bootstrap relayed = bootstrap(client, new FromEndpoint(client, fromClient.headers, guard))
                .attr(CALLS, ClientConnections.callsOf(client))
                .attr(ABORT, () -> CallGuard.abort(client));
        connect(client, relayed, http2 ? address + HttpEndpoint.HTTP2_SUFFIX : address, connection -> {
            if (connection == null) {
                client.close();
            } else {
                fromClient.connected(connection);
            }
        });
    }

    /**
     * Opens a connection of HTTP/1.1 to the endpoint, for one stream of a client.
     *
     * @param abort ends the stream; called on any thread
     * @param then gets the connection, or null if the endpoint is not running
     */
    void connect(Channel client, ChannelHandler handler, Runnable abort, Consumer<@Nullable Channel> then) {
        connect(client, bootstrap(client, handler).attr(ABORT, abort), address, then);
    }

    CallGuard guard() {
        return guard;
    }

    @Override
    public void startEarly() {
        var _ = start(); // a failure is logged, and the first connection tries again
    }

    /** Starts the endpoint unless it is running. After a failure, the next connection tries again. */
    private synchronized CompletableFuture<Void> start() {
        CompletableFuture<Void> known = started;
        if (known == null || known.isCompletedExceptionally()) {
            known = CompletableFuture.runAsync(this::startNow, executor);
            started = known;
        }
        return known;
    }

    private void startNow() {
        synchronized (endpoint) {
            if (stopped) {
                throw new IllegalStateException("the server is stopping");
            }
            try {
                starter.accept(address);
            } catch (RuntimeException e) {
                LOG.error("cannot start the HTTP endpoint", e);
                throw e;
            }
        }
    }

    @Override
    public void drain() {
        endpoint.drain();
    }

    @Override
    public void stop() {
        synchronized (endpoint) {
            stopped = true;
            endpoint.stop();
        }
    }

    private static Bootstrap bootstrap(Channel client, ChannelHandler handler) {
        return new Bootstrap()
                .group(client.eventLoop())
                .channel(LocalChannel.class)
                .attr(CALLER, PortTls.callerOf(client))
                .attr(SECURE, client.pipeline().get(SslHandler.class) != null)
                .attr(
                        LOOPBACK,
                        client.parent() != null
                                && client.parent().localAddress() instanceof InetSocketAddress port
                                && port.getAddress().isLoopbackAddress())
                .handler(handler);
    }

    private void connect(Channel client, Bootstrap relayed, String target, Consumer<@Nullable Channel> then) {
        ChannelFutureListener connected = attempt -> then.accept(attempt.isSuccess() ? attempt.channel() : null);
        start().whenCompleteAsync(
                        (running, failure) -> {
                            if (failure == null) {
                                relayed.connect(new LocalAddress(target)).addListener(connected);
                            } else {
                                guard.report(failure);
                                then.accept(null);
                            }
                        },
                        client.eventLoop());
    }

    /** Passes bytes from the client to the endpoint. Confined to the event loop. */
    private static final class FromClient extends ChannelInboundHandlerAdapter {
        private final Channel client;
        private final @Nullable HeaderTimeout headers; // null for HTTP/2
        private final CallGuard guard;
        private final Queue<Object> early = new ArrayDeque<>();
        private @Nullable Channel endpoint;

        FromClient(Channel client, @Nullable HeaderTimeout headers, CallGuard guard) {
            this.client = client;
            this.headers = headers;
            this.guard = guard;
        }

        /** Forwards the bytes that were buffered before the endpoint was connected. */
        void connected(Channel connection) {
            endpoint = connection;
            early.forEach(connection::write);
            early.clear();
            connection.flush();
            if (client.isActive()) {
                client.config().setAutoRead(connection.isWritable());
            } else {
                connection.close();
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (headers != null) {
                headers.received((ByteBuf) message);
            }
            Channel connection = endpoint;
            if (connection == null) {
                early.add(message);
                client.config().setAutoRead(false);
            } else {
                connection.writeAndFlush(message);
                client.config().setAutoRead(connection.isWritable());
            }
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            Channel connection = endpoint;
            if (connection != null) {
                connection.config().setAutoRead(client.isWritable());
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            if (headers != null) {
                headers.cancel();
            }
            Channel connection = endpoint;
            if (connection != null) {
                connection.close();
            }
            for (Object message : early) {
                ((ByteBuf) message).release();
            }
            early.clear();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            guard.failed(context, cause);
        }
    }

    /** Passes bytes from the endpoint to the client. Confined to the event loop. */
    private static final class FromEndpoint extends ChannelInboundHandlerAdapter {
        private final Channel client;
        private final @Nullable HeaderTimeout headers;
        private final CallGuard guard;

        FromEndpoint(Channel client, @Nullable HeaderTimeout headers, CallGuard guard) {
            this.client = client;
            this.headers = headers;
            this.guard = guard;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message instanceof CompletableFuture<?> written) {
                client.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(done -> written.complete(null));
                return;
            }
            if (headers != null) {
                headers.responded((ByteBuf) message);
            }
            client.writeAndFlush(message);
            context.channel().config().setAutoRead(client.isWritable());
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            client.config().setAutoRead(context.channel().isWritable());
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            client.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            guard.failed(context, cause);
        }
    }
}
