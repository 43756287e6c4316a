/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.raft.spi.PeerTls;
import dev.quorate.transport.peer.ConnectionSslContext;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerAdapter;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import java.net.InetSocketAddress;
import java.util.concurrent.Executor;

/**
 * TLS of the peer port. Unlike gRPC's own negotiator, it passes the client address to the
 * {@link javax.net.ssl.SSLEngine} and runs certificate checks outside of the event loop.
 */
final class TlsNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
    static final ApplicationProtocolConfig HTTP2 = new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            "h2");

    private final InternalProtocolNegotiator.ProtocolNegotiator plaintext =
            InternalProtocolNegotiators.serverPlaintext();
    private final SslContext tls;
    private final Executor handshakes;

    TlsNegotiator(PeerTls tls, Executor handshakes) {
        this.tls = new ConnectionSslContext(
                        tls.server(), false, tls.clientAuth(), tls.versions(), tls.cipherSuites(), HTTP2)
                .loggingRejections("peer");
        this.handshakes = handshakes;
    }

    @Override
    public AsciiString scheme() {
        return AsciiString.of("https");
    }

    /** Adds the TLS handler before the handler for plaintext connections. */
    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
        return new ChannelHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext context) {
                if (context.channel().remoteAddress() instanceof InetSocketAddress remote) {
                    SslHandler sslHandler =
                            tls.newHandler(context.alloc(), remote.getHostString(), remote.getPort(), handshakes);
                    context.pipeline().addBefore(context.name(), null, sslHandler);
                    context.pipeline().replace(this, null, plaintext.newHandler(handler));
                } else {
                    context.close(); // the client has already disconnected
                }
            }
        };
    }

    @Override
    public void close() {
        plaintext.close();
    }
}
