/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the effect of {@code --cors}, {@code --host-whitelist} and {@code --enable-grpc-gateway} with real etcd. */
class HttpAccessIT {
    private static final List<String> REQUESTS = List.of(
            "GET /health HTTP/1.1|Host: a.com",
            "GET /health HTTP/1.1|Host: a.com:2379|Origin: http://b.com:80",
            "OPTIONS /v3/kv/range HTTP/1.1|Host: a.com|Origin: http://b.com:80",
            "GET /health HTTP/1.1|Host: b.com",
            "POST /v3/kv/range HTTP/1.1|Host: b.com:80|Content-Length: 0",
            "POST /v3/kv/range HTTP/1.1|Host: a.com|Content-Length: 0",
            "POST /v3beta/kv/range HTTP/1.1|Host: a.com|Content-Length: 0");

    @TempDir
    Path work;

    private List<String> responses(Path program, String name, String... flags)
            throws IOException, InterruptedException {
        int port = Ports.next();
        List<String> all = new ArrayList<>(List.of(flags));
        all.add("--listen-client-http-urls=http://127.0.0.1:" + port);
        List<String> responses = new ArrayList<>();
        try (ServerProcess server = ServerProcess.start(program, Files.createDirectories(work.resolve(name)), all)) {
            for (String request : REQUESTS) {
                responses.add(request + "\n" + exchange(port, request));
            }
            server.stop();
        }
        return responses;
    }

    /** Returns the response with its headers in alphabetical order, without the date. */
    private static String exchange(int port, String request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(60_000);
            String lines = request.replace("|", "\r\n") + "\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(lines.getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            int body = response.indexOf("\r\n\r\n");
            List<String> head = response.substring(0, body)
                    .lines()
                    .map(line -> line.toLowerCase(Locale.ROOT))
                    .filter(line -> !line.startsWith("date: ") && !line.startsWith("content-length: "))
                    .sorted()
                    .toList();
            return String.join("\n", head) + response.substring(body).replace(", ", ",");
        }
    }

    @Test
    void restrictsRequestsLikeRealEtcd() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        String[] rules = {"--cors=http://b.com:80", "--host-whitelist=a.com"};
        assertThat(responses(TestPrograms.quorate(), "quorate", rules)).isEqualTo(responses(etcd, "etcd", rules));
        String[] disabled = {"--enable-grpc-gateway=false", "--cors=*", "--host-whitelist=*"};
        assertThat(responses(TestPrograms.quorate(), "quorate2", disabled))
                .isEqualTo(responses(etcd, "etcd2", disabled));
    }
}
