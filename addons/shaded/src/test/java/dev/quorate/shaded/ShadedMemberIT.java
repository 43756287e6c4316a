/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.shaded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.transport.ApiTransport;
import dev.quorate.api.transport.HttpEndpoint;
import dev.quorate.api.transport.MetricsEndpoint;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs members on the packaged jar. The plain transports are on the class path too. */
class ShadedMemberIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static String http(String url, String body) throws IOException {
        URLConnection connection = URI.create(url).toURL().openConnection();
        connection.setReadTimeout((int) PATIENCE.toMillis());
        if (!body.isEmpty()) {
            connection.setDoOutput(true);
            connection.getOutputStream().write(body.getBytes(UTF_8));
        }
        try (InputStream response = connection.getInputStream()) {
            return new String(response.readAllBytes(), UTF_8);
        }
    }

    @Test
    void replacesThePlainTransports() {
        Stream<String> adapters = Stream.of(
                        ApiTransport.class,
                        HttpEndpoint.class,
                        MetricsEndpoint.class,
                        Metrics.class,
                        PeerTransportProvider.class)
                .flatMap(port -> Adapters.INSTALLED
                        .all(port)
                        .map(adapter -> adapter.getClass().getName()));

        assertThat(adapters).hasSize(6).allMatch(name -> name.startsWith("dev.quorate.shaded."));
    }

    @Test
    @EnabledOnOs(
            value = OS.LINUX,
            architectures = {"amd64", "aarch64"})
    void loadsItsOwnNativeLibrary() throws ReflectiveOperationException {
        Class<?> epoll = Class.forName("dev.quorate.shaded.io.netty.channel.epoll.Epoll");

        assertThat(epoll.getMethod("unavailabilityCause").invoke(null)).isNull();
    }

    @Test
    void servesGrpcAndHttp() throws IOException {
        String metricsUrl = "http://127.0.0.1:" + FreePort.next();
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                        .settings(Map.of("listen-metrics-urls", metricsUrl, "enable-console", "true"))
                        .listen("http://127.0.0.1:0")
                        .start();
                Quorate remote = Quorate.builder(member.clientUrls().get(0))
                        .timeLimit(PATIENCE)
                        .open()) {
            String url = member.clientUrls().get(0);
            remote.put("a", "b");

            assertThat(http(url + "/v3/kv/range", "{\"key\":\"YQ==\"}")).contains("\"value\":\"Yg==\"");
            assertThat(http(url + "/health?serializable=true", "")).contains("\"health\":\"true\"");
            assertThat(http(url + "/console/", "")).contains("<title>");
            assertThat(http(url + "/console/uplot.js", "")).contains("uPlot as default");
            assertThat(http(url + "/console/uplot.css", "")).contains(".uplot");
            assertThat(http(url + "/console/diff.js", "")).contains("diffArrays");
            assertThat(http(url + "/console/js-yaml.js", "")).contains("loadAll");
            assertThat(http(url + "/console/prism-core.js", "")).contains("tokenize");
            for (String language : new String[] {"json", "yaml", "properties"}) {
                assertThat(http(url + "/console/prism-" + language + ".js", "")).contains("languages." + language);
            }
            assertThat(http(metricsUrl + "/metrics", "")).contains("etcd_mvcc_put_total 1", "jvm_memory_used_bytes");
        }
    }

    @Test
    void servesUsersAndSnapshotsOverTls(@TempDir Path directory) {
        try (EmbeddedMember member = EmbeddedMember.on(directory)
                .settings(Map.of("auto-tls", "true", "bcrypt-cost", "4", "unsafe-no-fsync", "true"))
                .listen("https://127.0.0.1:0")
                .start()) {
            member.auth().userAdd(AuthUserAddRequest.of("root", "secret")).join();
            member.auth().userGrantRole("root", "root").join();
            member.auth().enable().join();
            var client = Quorate.builder(member.clientUrls().get(0))
                    .trust(directory.resolve("fixtures/client/cert.pem"))
                    .timeLimit(PATIENCE);
            try (Quorate nobody = client.open()) {
                assertThatThrownBy(() -> nobody.put("a", "b"))
                        .isInstanceOf(QuorateException.class)
                        .hasMessageContaining("user name is empty");
            }
            long bytes = 0;
            try (Quorate root = client.user("root", "secret").open();
                    SnapshotStream snapshot =
                            root.services().maintenance().snapshot().join()) {
                for (SnapshotResponse chunk = snapshot.next(); chunk != null; chunk = snapshot.next()) {
                    bytes += chunk.blob().length();
                }
            }
            assertThat(bytes).isGreaterThan(4096);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "grpc"})
    void formsAClusterOverTls(String transport, @TempDir Path directory) {
        Map<String, String> urls =
                Map.of("a", "https://127.0.0.1:" + FreePort.next(), "b", "https://127.0.0.1:" + FreePort.next());
        try (EmbeddedMember a = launch("a", urls, transport, directory);
                EmbeddedMember b = launch("b", urls, transport, directory)) {
            a.ready().join();
            b.ready().join();

            // A member is ready when a majority has stored its name. This read needs no leader.
            assertThat(List.of(a, b))
                    .allSatisfy(member -> assertThat(
                                    member.maintenance().status().join().raftIndex())
                            .isGreaterThan(2));
        }
    }

    private static EmbeddedMember launch(String name, Map<String, String> urls, String transport, Path directory) {
        return EmbeddedMember.on(directory.resolve(name))
                .settings(Map.of("peer-auto-tls", "true", "unsafe-no-fsync", "true"))
                .name(name)
                .initialCluster("a=" + urls.get("a") + ",b=" + urls.get("b"))
                .peerTransport(transport)
                .launch();
    }
}
