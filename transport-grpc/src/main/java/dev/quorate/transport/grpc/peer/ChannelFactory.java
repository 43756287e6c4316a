/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.platform.TcpKeepAlive;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.grpc.socket.KeepAliveOptions;
import dev.quorate.transport.peer.ConnectionSslContext;
import dev.quorate.transport.peer.HostResolver;
import io.grpc.Attributes;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyChannelBuilder.LocalSocketPicker;
import io.netty.channel.ChannelOption;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.SslContext;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Resolves URLs and opens gRPC channels to other members. A channel has one address and is not reused after a failure:
 * the transport decides when and where to connect next, not gRPC. Thread-safe.
 */
final class ChannelFactory {
    /** Fixed, because gRPC's automatic window sends a ping for each message on a quiet connection. */
    static final int WINDOW_BYTES = 1 << 20;

    static final int METADATA_BYTES_MAX = 64 << 10;

    /** Limit for gRPC messages on the server. Only a call of the autopilot can come near it. */
    static final int MESSAGE_BYTES_MAX = 4 << 20;

    /** Limit for gRPC messages on the client. Responses of calls are not split. */
    static final int RESPONSE_BYTES_MAX = 100 << 20;

    private final PeerEventLoop loop;
    private final @Nullable SslContext tls;
    private final int connectMillis;
    private final @Nullable InetSocketAddress localAddress;
    private final HostResolver resolver;

    /** @param localAddress IP source address of outgoing connections; empty to let the system choose */
    ChannelFactory(PeerEventLoop loop, @Nullable PeerTls tls, long connectNanos, String localAddress) {
        this.loop = loop;
        resolver = new HostResolver(InetAddress::getAllByName, loop::fail);
        this.tls = tls == null
                ? null
                : new ConnectionSslContext(
                        tls.client(), true, false, tls.versions(), tls.cipherSuites(), TlsNegotiator.HTTP2);
        connectMillis = Math.clamp(TimeUnit.NANOSECONDS.toMillis(connectNanos), 1, Integer.MAX_VALUE);
        this.localAddress = localAddress.isEmpty()
                ? null
                : new InetSocketAddress(NetUtil.createInetAddressFromIpAddressString(localAddress), 0);
    }

    /** Returns the threads for tasks that may wait for a name server. */
    Executor resolver() {
        return resolver.executor();
    }

    /** Opens a channel. It connects on first use. */
    ManagedChannel open(ResolvedAddress address) {
        boolean unix = address.url().isUnix();
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress(address.address())
                .eventLoopGroup(loop.group())
                .channelType(loop.channelType(unix), address.address().getClass())
                .executor(loop)
                .overrideAuthority(authority(address.url()))
                .proxyDetector(target -> null)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectMillis)
                .flowControlWindow(WINDOW_BYTES)
                .maxInboundMetadataSize(METADATA_BYTES_MAX)
                .maxInboundMessageSize(RESPONSE_BYTES_MAX)
                .intercept(new CallExceptionInterceptor(loop))
                .disableRetry()
                .disableServiceConfigLookUp();
        if (unix) {
            builder.withOption(ChannelOption.SO_KEEPALIVE, null); // set by gRPC, not supported here
        } else {
            KeepAliveOptions.timers().forEach(timer -> builder.withOption(timer, TcpKeepAlive.SECONDS));
            builder.withOption(ChannelOption.TCP_NODELAY, true).localSocketPicker(new LocalSocketPicker() {
                @Override
                public @Nullable SocketAddress createSocketAddress(SocketAddress remote, Attributes attributes) {
                    return localAddress;
                }
            });
        }
        SslContext context = tls;
        if (address.url().tls() && context != null) {
            builder.sslContext(context);
        } else {
            builder.usePlaintext();
        }
        return builder.build();
    }

    private static String authority(PeerUrl url) {
        if (url.isUnix()) {
            return "localhost";
        }
        return (url.host().indexOf(':') >= 0 ? "[" + url.host() + "]" : url.host()) + ":" + url.port();
    }

    /**
     * Resolves a URL. Name servers are queried on other threads.
     *
     * @return one address or more; fails if there is none
     */
    CompletableFuture<List<ResolvedAddress>> resolve(PeerUrl url) {
        if (url.tls() && tls == null) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("no TLS certificates are configured for " + url));
        }
        if (url.isUnix()) {
            return CompletableFuture.completedFuture(
                    List.of(new ResolvedAddress(url, new DomainSocketAddress(url.host()))));
        }
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(url.host());
        return literal == null
                ? resolver.resolve(url.host()).thenApply(found -> addresses(url, found))
                : CompletableFuture.completedFuture(addresses(url, List.of(literal)));
    }

    /** Called when the member was not found at the addresses of a URL. */
    void forgetAddresses(PeerUrl url) {
        resolver.forget(url.host());
    }

    private static List<ResolvedAddress> addresses(PeerUrl url, List<InetAddress> inetAddresses) {
        List<ResolvedAddress> addresses = new ArrayList<>();
        for (InetAddress address : inetAddresses) {
            addresses.add(new ResolvedAddress(url, new InetSocketAddress(address, url.port())));
        }
        return addresses;
    }

    /** Resolves several URLs. The result has their order and omits those that cannot be resolved. */
    CompletableFuture<List<ResolvedAddress>> resolveAll(List<PeerUrl> urls) {
        CompletableFuture<List<ResolvedAddress>> all = CompletableFuture.completedFuture(List.of());
        for (PeerUrl url : urls) {
            CompletableFuture<List<ResolvedAddress>> one = resolve(url).exceptionally(failure -> List.of());
            all = all.thenCombine(one, (some, more) -> {
                List<ResolvedAddress> both = new ArrayList<>(some);
                both.addAll(more);
                return both;
            });
        }
        return all;
    }

    /** Ends the resolver threads. */
    void close() {
        resolver.close();
    }
}
