/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.memory.RequestMemory;
import dev.quorate.api.text.AddressText;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.transport.ClientEvents;
import dev.quorate.logging.Logs;
import dev.quorate.transport.grpc.call.CallGuard;
import dev.quorate.transport.grpc.call.ConnectionCaller;
import io.grpc.Attributes;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerBuilder;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Detects the protocol of a connection by its first bytes, so that gRPC and HTTP can share a port. Without the HTTP/2
 * preface it is HTTP/1.x. With it, gRPC serves the connection, and the content type of each request decides between a
 * call and a {@link PageStream}.
 *
 * <p>If the port has TLS, a connection that starts with a handshake is decrypted first.
 * {@link PortTls#plaintextAllowed} decides about the other connections.
 *
 * <p>Uses internals of grpc-netty.
 */
final class SharedPort implements InternalProtocolNegotiator.ProtocolNegotiator {
    private static final Logger LOG = Logs.of(SharedPort.class);

    /** Time limit for the first request, unless a handshake has to come first. */
    private static final int SILENT_SECONDS_MAX = 300;

    private static final byte[] PREFACE = "PRI * HTTP/2.0".getBytes(StandardCharsets.US_ASCII);

    private final InternalProtocolNegotiator.ProtocolNegotiator grpc = InternalProtocolNegotiators.serverPlaintext();
    private final PortTraffic traffic;
    private final HttpSide http;
    private final @Nullable PortTls tls;
    private final CallGuard guard;
    private final ClientConnections connections;
    private final Limits limits;
    private final List<ServerServiceDefinition> services;
    private final DirectMethods methods;

    /**
     * Limits of each connection.
     *
     * @param streamsMax maximum number of open streams
     * @param pingMinNanos minimum interval between pings
     * @param messageBytesMax size above which gRPC refuses a message without receiving it
     * @param requests memory for the requests of all connections
     */
    record Limits(int streamsMax, long pingMinNanos, int messageBytesMax, RequestMemory requests) {}

    SharedPort(
            PortTraffic traffic,
            HttpSide http,
            @Nullable PortTls tls,
            CallGuard guard,
            ClientConnections connections,
            Limits limits,
            List<ServerServiceDefinition> services) {
        this.services = services;
        this.methods = new DirectMethods(services);
        this.traffic = traffic;
        this.connections = connections;
        this.http = http;
        this.tls = tls;
        this.guard = guard;
        this.limits = limits;
    }

    /** Configures a server to share its port with HTTP and to limit the streams, headers and pings of its clients. */
    void install(NettyServerBuilder builder) {
        services.forEach(builder::addService);
        builder.protocolNegotiator(this)
                .maxConcurrentCallsPerConnection(limits.streamsMax())
                .maxInboundMessageSize(limits.messageBytesMax())
                .flowControlWindow(StreamOwner.STREAM_WINDOW_BYTES)
                .maxInboundMetadataSize(ClientConnections.METADATA_BYTES_MAX)
                .permitKeepAliveTime(0, TimeUnit.NANOSECONDS) // PingAckDelay enforces the limit
                .permitKeepAliveWithoutCalls(true);
        InternalNettyServerBuilder.setStatsEnabled(builder, false);
        InternalNettyServerBuilder.setTracingEnabled(builder, false);
    }

    @Override
    public AsciiString scheme() {
        return grpc.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
        return new FirstBytes(handler, grpc.newHandler(handler), tls, new ArrayList<>());
    }

    @Override
    public void close() {
        grpc.close();
    }

    /** Buffers the first bytes of a connection until they identify its protocol. */
    private final class FirstBytes extends ByteToMessageDecoder {
        private final GrpcHttp2ConnectionHandler http2;
        private final ChannelHandler grpcHandler;
        private final @Nullable PortTls pendingTls; // null without TLS, and behind the TLS handler
        private final List<Object> events;
        private @Nullable Future<?> timeout;
        private boolean preparesTls;

        FirstBytes(
                GrpcHttp2ConnectionHandler http2,
                ChannelHandler grpcHandler,
                @Nullable PortTls pendingTls,
                List<Object> events) {
            this.http2 = http2;
            this.grpcHandler = grpcHandler;
            this.pendingTls = pendingTls;
            this.events = events;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            Channel connection = context.channel();
            connections.add(connection);
            boolean handshakeFirst = pendingTls != null && !pendingTls.plaintextAllowed();
            timeout = context.executor()
                    .schedule(
                            () -> connection.close(),
                            handshakeFirst ? PortTls.HANDSHAKE_SECONDS_MAX : SILENT_SECONDS_MAX,
                            TimeUnit.SECONDS);
        }

        @Override
        protected void handlerRemoved0(ChannelHandlerContext context) {
            Future<?> pending = timeout;
            if (pending != null) {
                pending.cancel(false);
            }
        }

        /**
         * Keeps the event that starts the negotiation of gRPC until the connection turns out to be a gRPC connection.
         */
        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
            if (event.getClass().getName().startsWith("io.grpc.")) {
                events.add(event);
            } else if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
                reject(context, handshake.cause());
            } else {
                super.userEventTriggered(context, event);
            }
        }

        private void reject(ChannelHandlerContext context, Throwable cause) {
            LOG.atLevel(FailureText.isClosedConnection(cause) ? Level.DEBUG : Level.WARN)
                    .addKeyValue("remote-addr", AddressText.of(context.channel().remoteAddress()))
                    .addKeyValue("error", FailureText.of(cause))
                    .log("rejected connection on client endpoint");
            if (!FailureText.isClosedConnection(cause)) {
                connections.events.disconnected(
                        AddressText.of(context.channel().remoteAddress()), FailureText.of(cause));
            }
            context.close();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            guard.failed(context, cause);
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
            PortTls pending = pendingTls;
            if (pending != null && PortTls.isHandshake(in.getUnsignedByte(in.readerIndex()))) {
                prepareTls(context, pending);
                return;
            }
            if (pending != null && !pending.plaintextAllowed()) {
                in.skipBytes(in.readableBytes());
                reject(context, new SSLException("tls: first record does not look like a TLS handshake"));
                return;
            }
            int seen = Math.min(in.readableBytes(), PREFACE.length);
            for (int i = 0; i < seen; i++) {
                if (in.getByte(in.readerIndex() + i) != PREFACE[i]) {
                    if (traffic == PortTraffic.GRPC) {
                        in.skipBytes(in.readableBytes());
                        context.close();
                    } else {
                        toHttp(context, false);
                    }
                    return;
                }
            }
            if (seen < PREFACE.length) {
                return;
            }
            if (traffic == PortTraffic.HTTP && http.supportsHttp2()) {
                toHttp(context, true);
            } else {
                toGrpc(context);
            }
        }

        /** Gets the context of TLS outside the event loop, since that may read files. Reads no bytes meanwhile. */
        private void prepareTls(ChannelHandlerContext context, PortTls tls) {
            if (preparesTls) {
                return;
            }
            preparesTls = true;
            context.channel().config().setAutoRead(false);
            CompletableFuture.supplyAsync(tls.contexts(), tls.handshakes())
                    .thenAcceptAsync(secure -> decrypt(context, tls, secure), context.executor())
                    .whenComplete((done, failure) -> {
                        if (failure != null && context.channel().isActive()) {
                            guard.failed(context, failure);
                        }
                    });
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) throws Exception {
            if (!preparesTls) { // the decoder would ask for more bytes
                super.channelReadComplete(context);
            }
        }

        /** Adds a TLS handler, and behind it a new detector for the decrypted bytes. */
        private void decrypt(ChannelHandlerContext context, PortTls tls, SslContext secure) {
            if (!context.channel().isActive()) {
                return;
            }
            context.pipeline()
                    .addAfter(context.name(), null, new FirstBytes(http2, grpcHandler, null, events))
                    .addAfter(context.name(), null, tls.newHandler(context.channel(), secure));
            context.channel().config().setAutoRead(true);
            context.pipeline().remove(this);
        }

        private void toGrpc(ChannelHandlerContext context) {
            Attributes caller = ConnectionCaller.attributesOf(context);
            HttpRelay pages = traffic != PortTraffic.GRPC && http instanceof HttpRelay relay ? relay : null;
            InboundCalls calls = new InboundCalls(
                    http2,
                    connections.identified(context.channel(), true),
                    limits.requests(),
                    limits.messageBytesMax(),
                    methods,
                    caller,
                    pages);
            ChannelHandler reads = calls.install();
            StreamLimit.install(http2, limits.streamsMax());
            context.pipeline().addAfter(context.name(), null, grpcHandler);
            context.pipeline().addAfter(context.name(), null, reads);
            context.pipeline().addAfter(context.name(), null, new WholeFrames(limits.requests()));
            context.pipeline()
                    .addAfter(
                            context.name(),
                            null,
                            new PingAckDelay(
                                    new PingedConnection(http2, calls, connections.events), limits.pingMinNanos()));
            context.pipeline().addAfter(context.name(), null, new WriteTurns());
            events.forEach(event -> context.fireUserEventTriggered(ConnectionCaller.attach(caller, event)));
            context.pipeline().remove(this);
        }

        private void toHttp(ChannelHandlerContext context, boolean http2) {
            connections.identified(context.channel(), false);
            http.take(context, http2);
            ChannelHandler reads = http2 ? new WholeFrames(limits.requests()) : new RecentRequests.Http1();
            context.pipeline().addAfter(context.name(), null, reads);
            for (String name : context.pipeline().names()) {
                ChannelHandler handler = context.pipeline().get(name);
                if (handler != null && handler.getClass().getName().startsWith("io.grpc.")) {
                    context.pipeline().remove(handler);
                }
            }
            context.pipeline().addBefore(context.name(), null, new DropMessages());
            context.pipeline().remove(this);
        }
    }

    private record PingedConnection(GrpcHttp2ConnectionHandler http2, InboundCalls calls, ClientEvents events)
            implements PingAckDelay.Connection {
        @Override
        public boolean hasCalls() {
            return http2.connection().numActiveStreams() > 0;
        }

        @Override
        public void refusePings(ChannelHandlerContext context) {
            if (calls.hasServedPages()) {
                return; // browsers and reverse proxies do not know the rule of gRPC
            }
            events.disconnected(AddressText.of(context.channel().remoteAddress()), ClientEvents.TOO_MANY_PINGS);
            http2.goAway(
                    context.pipeline().context(http2),
                    http2.connection().remote().lastStreamCreated(),
                    Http2Error.ENHANCE_YOUR_CALM.code(),
                    ByteBufUtil.writeAscii(context.alloc(), ClientEvents.TOO_MANY_PINGS),
                    context.newPromise());
            context.flush();
            context.close();
        }
    }

    /** Drops the commands that gRPC still writes to a connection that was handed over to HTTP. */
    private static final class DropMessages extends ChannelOutboundHandlerAdapter {
        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            if (message instanceof ByteBuf) {
                context.write(message, promise);
            } else {
                ReferenceCountUtil.release(message);
                promise.setSuccess();
            }
        }
    }
}
