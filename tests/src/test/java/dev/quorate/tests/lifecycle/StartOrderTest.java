/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.inbound.Health;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A wrong setting fails before the first write, and a member is ready only after its client ports are open. */
@Timeout(120)
class StartOrderTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @TempDir
    Path work;

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    private MemberConfig config(String kind, String url) {
        List<String> urls = List.of(url);
        MemberConfig config = MemberConfig.DEFAULTS
                .with(Flags.STORAGE, "h2")
                .with(Flags.DATA_DIR, work.resolve("data"))
                .with(Flags.LISTEN_PEER_URLS, kind.equals("peer") ? urls : List.of());
        return config.with(Flags.LISTEN_CLIENT_URLS, kind.equals("client") ? urls : List.of())
                .with(Flags.LISTEN_METRICS_URLS, kind.equals("metrics") ? urls : List.of());
    }

    private void assertFailsWithoutData(MemberConfig config, String message) {
        assertThatThrownBy(() -> RunningMember.start(config).close())
                .isInstanceOf(BootException.class)
                .hasMessageContaining(message);
        assertThat(work.resolve("data")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"client", "peer", "metrics"})
    void writesNothingIfAnAddressCannotBeUsed(String kind) throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, LOOPBACK)) {
            int port = other.getLocalPort();
            assertFailsWithoutData(config(kind, url(port)), "listen tcp 127.0.0.1:" + port + ": bind: ");
        }
        assertFailsWithoutData(config(kind, "unix://" + work.resolve("missing/socket")), "missing does not exist");
    }

    @Test
    void reportsAMissingCertificateFirstButCreatesNoneIfThePortIsInUse() throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, LOOPBACK)) {
            MemberConfig config = config("client", "https://127.0.0.1:" + other.getLocalPort());
            assertFailsWithoutData(config, "TLS key/cert");
            assertFailsWithoutData(config.with(Flags.CLIENT_TLS.autoTls, true), ": bind: ");
        }
    }

    @Test
    void writesNothingIfTwoKindsOfPortsShareAnAddress() {
        String url = url(FreePort.next());
        assertFailsWithoutData(config("client", url).with(Flags.LISTEN_METRICS_URLS, List.of(url)), ": bind: ");
    }

    @Test
    void writesNothingIfTheKeyOfTokensIsMissing() {
        String token = "jwt,sign-method=RS256,priv-key=" + work.resolve("missing.key");
        assertFailsWithoutData(config("none", "").with(Flags.AUTH_TOKEN, token), "auth: invalid auth options");
    }

    @Test
    void holdsTheClientPortWithoutListeningUntilTheMemberHasJoined() throws IOException {
        int port = FreePort.next();
        try (EmbeddedMember member = EmbeddedMember.on(work.resolve("data"))
                .name("a")
                .initialCluster("a=" + url(FreePort.next()) + ",b=" + url(FreePort.next()))
                .listen(url(port))
                .launch()) {
            assertThat(member.ready()).isNotDone();
            if (OS.LINUX.isCurrentOs()) { // macOS drops the attempt silently
                assertThatThrownBy(() -> new Socket(LOOPBACK, port).close()).isInstanceOf(ConnectException.class);
            }
            assertThatThrownBy(() -> new ServerSocket(port, 1, LOOPBACK).close())
                    .isInstanceOf(BindException.class);
        }
        new ServerSocket(port, 1, LOOPBACK).close();
    }

    /** The second start finds the connection of the first one in TIME_WAIT. */
    @Test
    void acceptsConnectionsAsSoonAsItIsReady() throws IOException, InterruptedException {
        int port = FreePort.next();
        for (int start = 0; start < 2; start++) {
            RunningMember member = RunningMember.launch(config("client", url(port)));
            try (Socket client = new Socket()) {
                client.setSoTimeout(60_000);
                try (member) {
                    Health health = member.services().health();
                    Conditions.await(
                            "readiness",
                            () -> health.check("linearizable_read")
                                    .join()
                                    .failure()
                                    .isEmpty());
                    client.connect(new InetSocketAddress(LOOPBACK, port));
                    assertThat(client.isConnected()).isTrue();
                }
            }
        }
    }
}
