/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.raft.spi.contract.KeepAliveTimers;
import dev.quorate.server.config.Flags;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Settings of the connections to the client port and the metrics port of a member. */
@Timeout(120)
class ConnectionsTest {
    private static final int CLIENT_PORT = FreePort.next();
    private static final int METRICS_PORT = FreePort.next();
    private static final int STREAMS_MAX = 500;
    private static final int HEADERS = 1;
    private static final int SETTINGS = 4;

    private static EmbeddedMember member;

    @BeforeAll
    static void start() {
        member = EmbeddedMember.inMemory()
                .listen("http://127.0.0.1:" + CLIENT_PORT)
                .configure(config -> config.with(Flags.MAX_CONCURRENT_STREAMS, STREAMS_MAX)
                        .with(Flags.LISTEN_METRICS_URLS, List.of("http://127.0.0.1:" + METRICS_PORT)))
                .start();
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void enablesTcpKeepAlive() throws IOException {
        for (int port : new int[] {CLIENT_PORT, METRICS_PORT}) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                KeepAliveTimers.assertAccepted(socket.getPort());
            }
        }
    }

    @Test
    void statesItsLimitsToClientsOfHttpPages() throws IOException {
        String preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";
        String getVersion = "\0\0\17\1\5\0\0\0\1" + "\202\206\4\10/version\1\1x";
        List<Map<Integer, Integer>> received = new ArrayList<>();
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), CLIENT_PORT)) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(preface.getBytes(StandardCharsets.ISO_8859_1));
            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (int head = in.readInt(); (head & 0xFF) != HEADERS; head = in.readInt()) {
                in.skipNBytes(5); // flags and stream
                ByteBuffer payload = ByteBuffer.wrap(in.readNBytes(head >>> 8));
                if ((head & 0xFF) == SETTINGS && payload.hasRemaining()) {
                    received.add(settings(payload));
                    if (received.size() == 1) {
                        socket.getOutputStream().write(getVersion.getBytes(StandardCharsets.ISO_8859_1));
                    }
                }
            }
        }

        assertThat(received)
                .hasSize(1)
                .allSatisfy(settings ->
                        assertThat(settings).containsEntry(3, STREAMS_MAX).containsEntry(6, 1 << 20));
    }

    private static Map<Integer, Integer> settings(ByteBuffer payload) {
        Map<Integer, Integer> settings = new HashMap<>();
        while (payload.hasRemaining()) {
            settings.put((int) payload.getShort(), payload.getInt());
        }
        return settings;
    }
}
