/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.platform.TcpKeepAlive;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.transport.grpc.socket.KeepAliveOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Connections to the members, one per endpoint. Calls use the connected ones in turn. Thread-safe. */
final class Endpoints {
    /** Bytes that a member may send on a stream beyond the requested messages. */
    static final int WINDOW_BYTES = 1 << 20;

    private static final String HTTPS = "https://";
    private static final String HTTP = "http://";
    private static final int METADATA_BYTES_MAX = 1 << 20;

    private final ConnectionSettings settings;
    private final AtomicInteger turn = new AtomicInteger();
    private volatile Map<String, ManagedChannel> channels = Map.of();

    Endpoints(ConnectionSettings settings) {
        this.settings = settings;
    }

    /** Returns the endpoints in the order of their configuration. */
    List<String> urls() {
        return List.copyOf(channels.keySet());
    }

    /**
     * Replaces the endpoints. Calls in flight at removed ones may finish.
     *
     * @param urls with or without a scheme, at least one
     */
    synchronized void set(List<String> urls) {
        Map<String, ManagedChannel> before = channels;
        Map<String, ManagedChannel> after = new LinkedHashMap<>();
        for (String url : urls) {
            ManagedChannel known = before.get(url);
            after.computeIfAbsent(url, added -> known == null ? open(added) : known);
        }
        channels = after;
        before.forEach((url, channel) -> {
            if (!after.containsKey(url)) {
                channel.shutdown();
            }
        });
    }

    /** Returns the connection for the next call. If none is established, the call waits for a pending connection. */
    ManagedChannel next() {
        List<ManagedChannel> all = List.copyOf(channels.values());
        int start = turn.getAndIncrement();
        ManagedChannel pending = null;
        for (int i = 0; i < all.size(); i++) {
            ManagedChannel channel = all.get(Math.floorMod(start + i, all.size()));
            ConnectivityState state = channel.getState(true);
            if (state == ConnectivityState.READY) {
                return channel;
            }
            if (pending == null && state != ConnectivityState.TRANSIENT_FAILURE) {
                pending = channel;
            }
        }
        return pending == null ? all.get(Math.floorMod(start, all.size())) : pending;
    }

    /** Connects at once to endpoints that have failed. Without this, gRPC would wait for up to two minutes. */
    void reconnect() {
        channels.values().forEach(ManagedChannel::resetConnectBackoff);
    }

    synchronized void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }

    private ManagedChannel open(String url) {
        Tls.Credentials tls = url.startsWith(HTTP) ? null : settings.tls();
        if (tls == null && url.startsWith(HTTPS)) {
            throw new IllegalArgumentException("no TLS settings for endpoint " + url);
        }
        String address = url.replaceFirst("^https?://", "").replaceFirst("/.*", "");
        NettyChannelBuilder builder = NettyChannelBuilder.forTarget("dns:///" + address)
                .directExecutor()
                .proxyDetector(target -> null)
                .flowControlWindow(WINDOW_BYTES)
                .maxInboundMetadataSize(METADATA_BYTES_MAX)
                .maxInboundMessageSize(settings.receiveBytesMax());
        KeepAliveOptions.timers().forEach(timer -> builder.withOption(timer, TcpKeepAlive.SECONDS));
        if (!settings.keepAliveTime().isZero()) {
            builder.keepAliveTime(settings.keepAliveTime().toNanos(), TimeUnit.NANOSECONDS)
                    .keepAliveTimeout(settings.keepAliveTimeout().toNanos(), TimeUnit.NANOSECONDS)
                    .keepAliveWithoutCalls(settings.idlePings());
        }
        return (tls == null ? builder.usePlaintext() : builder.sslContext(context(tls))).build();
    }

    private static SslContext context(Tls.Credentials tls) {
        return new JdkSslContext(
                tls.newContext(),
                true,
                TlsProtocols.DEFAULTS.cipherSuites(),
                SupportedCipherSuiteFilter.INSTANCE,
                new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        "h2"),
                ClientAuth.NONE,
                TlsProtocols.DEFAULTS.versions().toArray(String[]::new),
                false);
    }
}
