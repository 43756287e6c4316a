/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.platform.TcpKeepAlive;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.grpc.socket.KeepAliveOptions;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Opens the gRPC server of the peer port. */
final class PeerServer {
    private static final int BACKLOG = 1024;
    private static final int CALLS_PER_CONNECTION_MAX = 1024;
    private static final long HANDSHAKE_NANOS_MIN = TimeUnit.SECONDS.toNanos(10);

    /** Detects clients that have lost power or network without closing their connection. */
    private static final long PING_SECONDS = 30;

    private static final long PING_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(20);

    private PeerServer() {}

    /**
     * Starts to listen.
     *
     * @throws IOException if the address is not available
     */
    static Server listen(PeerUrl url, @Nullable PeerTls tls, PeerContext context, PeerService service)
            throws IOException {
        PeerEventLoop loop = context.loop();
        SocketAddress address =
                url.isUnix() ? new DomainSocketAddress(url.host()) : new InetSocketAddress(url.host(), url.port());
        if (address instanceof InetSocketAddress inet && inet.isUnresolved()) {
            throw new IOException("cannot listen on " + url + ": unknown host");
        }
        NettyServerBuilder builder = NettyServerBuilder.forAddress(address)
                .bossEventLoopGroup(loop.group())
                .workerEventLoopGroup(loop.group())
                .channelType(loop.serverChannelType(url.isUnix()))
                .directExecutor()
                .withOption(ChannelOption.SO_BACKLOG, BACKLOG)
                .handshakeTimeout(Math.max(HANDSHAKE_NANOS_MIN, context.dialTimeoutNanos()), TimeUnit.NANOSECONDS)
                .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(context.sockets().atLeast(PING_TIMEOUT_NANOS), TimeUnit.NANOSECONDS)
                .flowControlWindow(ChannelFactory.WINDOW_BYTES)
                .maxInboundMetadataSize(ChannelFactory.METADATA_BYTES_MAX)
                .maxInboundMessageSize(ChannelFactory.MESSAGE_BYTES_MAX)
                .maxConcurrentCallsPerConnection(CALLS_PER_CONNECTION_MAX)
                .addStreamTracerFactory(Arrivals.SERVER)
                .addService(service.definition());
        if (url.isUnix()) {
            builder.withChildOption(ChannelOption.SO_KEEPALIVE, null); // set by gRPC, not supported here
        } else {
            builder.withChildOption(ChannelOption.TCP_NODELAY, true);
            KeepAliveOptions.timers().forEach(timer -> builder.withChildOption(timer, TcpKeepAlive.SECONDS));
        }
        if (url.tls() && tls != null) {
            builder.protocolNegotiator(new TlsNegotiator(tls, context.channels().resolver()));
        }
        try {
            return builder.build().start();
        } catch (IOException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException("cannot listen on " + url + ": " + cause.getMessage(), e);
        }
    }
}
