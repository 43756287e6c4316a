/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Log lines and statistics of one member with TLS on a client port and on its peer port. */
@Timeout(120)
@Tag("extended")
class MemberReportsIT {
    private static final int PLAIN_PORT = Ports.next();
    private static final int TLS_PORT = Ports.next();
    private static final int PEER_PORT = Ports.next();
    private static final int METRICS_PORT = Ports.next();

    @TempDir
    static Path work;

    private static ServerProcess server;

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        String urls = "https://127.0.0.1:" + TLS_PORT + ",http://127.0.0.1:" + PLAIN_PORT;
        server = ServerCommand.quorate(work)
                .clients(urls, PLAIN_PORT)
                .listenToPeers("https://127.0.0.1:" + PEER_PORT)
                .flags("--listen-metrics-urls=https://127.0.0.1:" + METRICS_PORT)
                .flags("--auto-tls", "--peer-auto-tls", "--enable-v2")
                .start();
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    private static String log() throws IOException {
        return Files.readString(work.resolve("log"));
    }

    /** Sends bytes, and waits until the member has closed the connection. Returns the local port. */
    private static int sendAndClose(int port, String bytes) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(bytes.getBytes(StandardCharsets.ISO_8859_1));
            socket.shutdownOutput();
            socket.getInputStream().readAllBytes();
            return socket.getLocalPort();
        }
    }

    private static String get(String path) throws IOException {
        try (InputStream in =
                URI.create("http://127.0.0.1:" + PLAIN_PORT + path).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void logsItsElection() throws IOException {
        assertThat(log())
                .containsSubsequence(
                        " is starting a new election at term 1",
                        " became candidate at term 2",
                        " became leader at term 2",
                        " elected leader ");
    }

    @Test
    void warnsOfARejectedConnectionButNotOfAnAbandonedOne() throws IOException {
        sendAndClose(PEER_PORT, "\026\003\001");
        sendAndClose(TLS_PORT, "\026\003\001");
        sendAndClose(METRICS_PORT, "\026\003\001");
        int client = sendAndClose(TLS_PORT, "GET / HTTP/1.1\r\n");
        int peer = sendAndClose(PEER_PORT, "GET / HTTP/1.1\r\n");
        int probe = sendAndClose(METRICS_PORT, "GET / HTTP/1.1\r\n");

        List<String> rejections = log().lines()
                .filter(line -> line.contains("rejected connection"))
                .toList();
        assertThat(rejections).hasSize(3);
        Map.of("client", client, "peer", peer, "metrics", probe)
                .forEach((kind, port) -> assertThat(rejections)
                        .anySatisfy(line -> assertThat(line)
                                .contains(
                                        "on " + kind + " endpoint",
                                        "\"remote-addr\":\"127.0.0.1:" + port + "\"",
                                        "\"error\":\"tls: first record")));
    }

    @Test
    void showsOnlyMeasuredStatistics() throws IOException {
        assertThat(get("/v2/stats/self"))
                .containsPattern(
                        "\"leaderInfo\":\\{\"leader\":\"\\w+\",\"uptime\":\"[0-9m.]+s\",\"startTime\":\"[^\"]+\"}}")
                .doesNotContain("AppendRequestCnt");
        assertThat(get("/v2/stats/leader")).contains("\"followers\":{}}");
    }
}
