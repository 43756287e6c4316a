/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static dev.quorate.raft.spi.contract.TlsConnectionContract.assumeIpv6;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two members, the Java client and the command line, with {@code ::1} as their only address. */
@Tag("slow")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class Ipv6Test {
    @TempDir
    Path work;

    @ParameterizedTest
    @CsvSource({"http, http", "http, https", "grpc, https"})
    void replicatesAWrite(String transport, String peerScheme) {
        assumeIpv6();
        String cluster = "m1=" + freeUrl(peerScheme) + ",m2=" + freeUrl(peerScheme);
        Map<String, String> settings = Map.of(
                "peer-transport",
                transport,
                "peer-auto-tls",
                String.valueOf(peerScheme.equals("https")),
                "unsafe-no-fsync",
                "true");
        try (EmbeddedMember first = launch("m1", cluster, settings);
                EmbeddedMember second = launch("m2", cluster, settings)) {
            first.ready().join();
            second.ready().join();
            try (Quorate client = Quorate.builder(first.clientUrls().get(0))
                    .timeLimit(Duration.ofMinutes(1))
                    .open()) {
                client.put("key", "value");
            }

            String get = "quoratectl get key --dial-timeout=1m --command-timeout=1m --endpoints="
                    + second.clientUrls().get(0);
            assertThat(new CommandLines(() -> {}).run(get, work)).isEqualTo("0 key\nvalue\n");
        }
    }

    private EmbeddedMember launch(String name, String cluster, Map<String, String> settings) {
        return EmbeddedMember.on(work.resolve(name))
                .name(name)
                .listen("http://[::1]:0")
                .settings(settings)
                .initialCluster(cluster)
                .launch();
    }

    private static String freeUrl(String scheme) {
        return scheme + "://[::1]:" + Ports.next();
    }
}
