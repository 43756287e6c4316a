/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.platform.Metrics;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.transport.http.status.FakeServices;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class VertxMetricsEndpointTest {
    private static final String PROBE = "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n";

    private final List<AutoCloseable> open = new ArrayList<>();
    private int port;

    @BeforeEach
    void start() throws IOException {
        port = FreePort.next();
        open.add(new VertxMetricsEndpoint()
                .start(List.of("http://127.0.0.1:" + port), null, new FakeServices().services(), Metrics.NONE));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        open.add(0, socket);
        socket.setSoTimeout(30_000);
        return socket;
    }

    /** Returns the response up to the end of a successful probe, or of the connection. */
    private static String send(Socket socket, String request) throws IOException {
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        StringBuilder response = new StringBuilder();
        int next;
        while (response.indexOf("\r\n\r\nok\n") < 0
                && (next = socket.getInputStream().read()) >= 0) {
            response.append((char) next);
        }
        return response.toString();
    }

    @Test
    @Tag("slow")
    void closesTheLongestIdleConnectionForANewOne() throws IOException {
        List<Socket> idle = new ArrayList<>();
        for (int i = 0; i < MetricsConnections.CONNECTIONS_MAX; i++) {
            idle.add(connect());
            send(idle.get(i), PROBE);
        }
        send(idle.get(0), PROBE);

        assertThat(send(connect(), PROBE)).startsWith("HTTP/1.1 200 OK");
        assertThat(idle.get(1).getInputStream().read()).isEqualTo(-1);
        assertThat(send(idle.get(0), PROBE)).startsWith("HTTP/1.1 200 OK");
        assertThat(send(idle.get(2), PROBE)).startsWith("HTTP/1.1 200 OK");
    }

    @Test
    void refusesLongRequestLinesAndHeaders() throws IOException {
        assertThat(send(connect(), "GET /" + "a".repeat(4096) + " HTTP/1.1\r\n\r\n"))
                .contains(" 414 ");
        assertThat(send(connect(), "GET / HTTP/1.1\r\nA: " + "a".repeat(8192) + "\r\n\r\n"))
                .contains(" 431 ");
    }
}
