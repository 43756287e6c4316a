/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.testing.RefusingPort;
import io.grpc.EquivalentAddressGroup;
import io.grpc.HttpConnectProxiedSocketAddress;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.ProxyDetector;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Endpoints and attempts to connect. */
@Timeout(60)
class GrpcConnectionTest {
    @ParameterizedTest
    @CsvSource({
        "a.example:1, dns:///a.example:1 false",
        ":1, dns:///localhost:1 false",
        "http://[::1]:1/path, dns:///%5B::1%5D:1 false",
        "https://a:1, dns:///a:1 true",
        "unixs:///a/b, unix:///a/b true"
    })
    void givesTheTransportTargetAndSecurity(String endpoint, String expected) {
        try (GrpcChannel channel = new GrpcChannel(endpoint, GrpcSettings.DEFAULTS, (target, tls) -> {
            throw new IllegalStateException(target + " " + tls);
        })) {
            assertThatThrownBy(channel.connect()::get).cause().hasMessage(expected);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a", "2379", "a:0", "a:65536", "a:b", "ftp://a:1", "http://a", "[::1]", "a b:1"})
    void refusesAMalformedEndpoint(String endpoint) {
        assertThatIllegalArgumentException().isThrownBy(() -> new GrpcChannel(endpoint, GrpcSettings.DEFAULTS));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://app_store:1", "a..b:1", "-a:1", "a.1b:1"})
    void refusesAHostThatTheTransportCannotResolve(String endpoint) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new GrpcChannel(endpoint, GrpcSettings.DEFAULTS))
                .withMessageContainingAll(endpoint, "underscore", "alias");
    }

    @Test
    void namesTheCauseOfEachFailedAttempt() throws IOException {
        try (RefusingPort port = new RefusingPort()) {
            try (GrpcChannel channel = new GrpcChannel("127.0.0.1:" + port.number(), GrpcSettings.DEFAULTS)) {
                for (int attempt = 0; attempt < 3; attempt++) {
                    assertThatThrownBy(channel.connect()::get)
                            .cause()
                            .isInstanceOf(EtcdException.class)
                            .hasMessageContaining("refused");
                }
            }
        }
    }

    @Test
    void namesAClassThatTheBuildHasRemoved() {
        try (GrpcChannel channel = new GrpcChannel("a:1", GrpcSettings.DEFAULTS, (target, tls) -> {
            throw new NoClassDefFoundError("io/netty/Removed");
        })) {
            assertThatThrownBy(channel.connect()::get).cause().hasMessageContainingAll("io/netty/Removed", "minimiz");
        }
    }

    @Test
    void namesTheProxyThatRefuses() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            ProxyDetector proxy = target -> HttpConnectProxiedSocketAddress.newBuilder()
                    .setTargetAddress((InetSocketAddress) target)
                    .setProxyAddress(server.getLocalSocketAddress())
                    .build();
            server.setSoTimeout(60_000);
            try (GrpcChannel channel = new GrpcChannel(
                    "127.0.0.1:" + server.getLocalPort(),
                    GrpcSettings.DEFAULTS,
                    (target, tls) ->
                            NettyChannelBuilder.forTarget(target).usePlaintext().proxyDetector(proxy))) {
                var connected = channel.connect();
                try (Socket call = server.accept()) {
                    call.getOutputStream()
                            .write("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n"
                                    .getBytes(StandardCharsets.US_ASCII));
                    assertThatThrownBy(connected::get).cause().hasMessageContainingAll("403", "http.nonProxyHosts");
                }
            }
        }
    }

    @Test
    void namesTheRootCauseInOneLine() {
        Status status = Status.UNAVAILABLE
                .withDescription("io exception\nChannel Pipeline: [SslHandler#0]")
                .withCause(new IOException("General OpenSslEngine problem", new IOException("unknown authority")));
        assertThat(GrpcCall.textOf(status)).isEqualTo("io exception: unknown authority");
    }

    @Test
    void skipsTheSilentAddressOfAName() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        Server working = NettyServerBuilder.forAddress(new InetSocketAddress(loopback, 0))
                .build()
                .start();
        try (ServerSocket silent = new ServerSocket(0, 1, loopback)) {
            NameResolverProvider name = new FixedName(List.of(
                    new EquivalentAddressGroup(silent.getLocalSocketAddress()),
                    new EquivalentAddressGroup(new InetSocketAddress(loopback, working.getPort()))));
            NameResolverRegistry.getDefaultRegistry().register(name);
            try (GrpcChannel channel = new GrpcChannel(
                    "store:1",
                    GrpcSettings.DEFAULTS,
                    (target, tls) ->
                            NettyChannelBuilder.forTarget("fixed:///store").usePlaintext())) {
                for (int connection = 0; connection < 3; connection++) {
                    channel.connect().get();
                    assertThat(channel.isConnected()).isTrue();
                    channel.disconnect();
                }
            } finally {
                NameResolverRegistry.getDefaultRegistry().deregister(name);
            }
        } finally {
            working.shutdownNow();
        }
    }

    private static final class FixedName extends NameResolverProvider {
        private final List<EquivalentAddressGroup> addresses;

        FixedName(List<EquivalentAddressGroup> addresses) {
            this.addresses = addresses;
        }

        @Override
        protected boolean isAvailable() {
            return true;
        }

        @Override
        protected int priority() {
            return 0;
        }

        @Override
        public String getDefaultScheme() {
            return "fixed";
        }

        @Override
        public NameResolver newNameResolver(URI target, NameResolver.Args args) {
            return new NameResolver() {
                @Override
                public String getServiceAuthority() {
                    return "store";
                }

                @Override
                public void start(Listener2 listener) {
                    listener.onResult(ResolutionResult.newBuilder()
                            .setAddressesOrError(StatusOr.fromValue(addresses))
                            .build());
                }

                @Override
                public void shutdown() {}
            };
        }
    }

    @Test
    void givesUpOnASilentServer() throws IOException {
        GrpcSettings hasty =
                new GrpcSettings(List.of(), List.of(), Duration.ofMillis(50), GrpcSettings.DEFAULTS.pings(), 100, 100);
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                GrpcChannel channel = new GrpcChannel("127.0.0.1:" + silent.getLocalPort(), hasty)) {
            assertThatThrownBy(channel.connect()::get).cause().hasMessageContaining("timeout");
            assertThat(channel.isConnected()).isFalse();
        }
    }
}
