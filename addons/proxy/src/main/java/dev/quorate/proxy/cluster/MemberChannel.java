/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.platform.TcpKeepAlive;
import dev.quorate.api.rpc.MaintenanceMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import dev.quorate.client.grpc.GrpcChannel;
import dev.quorate.client.grpc.GrpcSettings;
import dev.quorate.transport.grpc.socket.KeepAliveOptions;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Channel to a member, with the sockets and TLS of a member. A snapshot needs room for its window.
 *
 * @param channel the channel on Netty
 */
record MemberChannel(Channel channel, MemoryShare responses) implements Channel {
    /** Bytes that a member may send on a stream beyond the requested messages. */
    private static final int WINDOW_BYTES = 1 << 20;

    private static final Call ENDED = new Call() {
        @Override
        public void send(Bytes request) {}

        @Override
        public void next() {}

        @Override
        public void cancel() {}
    };

    static Channel open(String url, ConnectionSettings settings, MemoryShare responses) {
        Tls.Credentials tls = settings.tls();
        if (tls == null && url.matches("(https|unixs):.*")) {
            throw new IllegalArgumentException("no TLS settings for endpoint " + url);
        }
        GrpcSettings grpc = new GrpcSettings(
                List.of(),
                tls == null ? List.of() : List.of(tls.trust()),
                GrpcSettings.DEFAULTS.connectTimeout(),
                new GrpcSettings.Pings(settings.keepAliveTime(), settings.keepAliveTimeout(), settings.idlePings()),
                settings.sendBytesMax(),
                settings.receiveBytesMax());
        return new MemberChannel(
                new GrpcChannel(url, grpc, (target, secure) -> builder(target, secure ? tls : null)), responses);
    }

    private static NettyChannelBuilder builder(String target, Tls.@Nullable Credentials tls) {
        NettyChannelBuilder builder = NettyChannelBuilder.forTarget(target)
                .proxyDetector(address -> null)
                .flowControlWindow(WINDOW_BYTES);
        KeepAliveOptions.timers().forEach(timer -> builder.withOption(timer, TcpKeepAlive.SECONDS));
        return tls == null ? builder.usePlaintext() : builder.sslContext(context(tls));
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

    @Override
    public boolean isConnected() {
        return channel.isConnected();
    }

    @Override
    public CompletableFuture<Void> connect() {
        return channel.connect();
    }

    @Override
    public Call start(Method<?, ?> method, CallOptions options, Bytes request, Listener listener) {
        if (!method.equals(MaintenanceMethods.SNAPSHOT)) {
            return channel.start(method, options, request, listener);
        }
        ResponseMemory window = new ResponseMemory(responses);
        if (!window.tryReserve(WINDOW_BYTES)) {
            listener.onEnd(EtcdError.REQUEST_TOO_MANY_REQUESTS.exception(), false);
            return ENDED;
        }
        return channel.start(method, options, request, new Listener() {
            @Override
            public void onResponse(Bytes response) {
                listener.onResponse(response);
            }

            @Override
            public void onEnd(@Nullable EtcdException failure, boolean unprocessed) {
                window.close();
                listener.onEnd(failure, unprocessed);
            }
        });
    }

    @Override
    public void disconnect() {
        channel.disconnect();
    }

    @Override
    public void close() {
        channel.close();
    }
}
