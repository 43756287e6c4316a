/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks the headers and path prefixes through which etcd's gateway is reached. */
@Timeout(120)
class GatewayEntriesTest {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static EmbeddedMember member;
    private static int port;

    @BeforeAll
    static void start() throws IOException {
        port = FreePort.next();
        member = EmbeddedMember.inMemory().listen("http://127.0.0.1:" + port).start();
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    private static String post(String path, String body, String header, String token)
            throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v3/" + path))
                .header(header, token)
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }

    private static String post(String path, String body) throws IOException, InterruptedException {
        return post(path, body, "Accept", "*/*");
    }

    private static String statusLine(String head) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write((head + "Host: 127.0.0.1\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
            return new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))
                    .readLine();
        }
    }

    @Test
    void acceptsTheTokenInEachHeader() throws IOException, InterruptedException {
        String root = "{\"name\":\"root\",\"password\":\"r\"}";
        post("auth/user/add", root);
        post("auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
        post("auth/enable", "{}");
        String token = post("auth/authenticate", root).replaceAll(".*\"token\":\"([^\"]+)\".*", "$1");
        try {
            assertThat(post("kv/range", "{\"key\":\"YQ==\"}")).contains("user name is empty");
            for (String header : List.of("Authorization", "Grpc-Metadata-Authorization", "Grpc-Metadata-Token")) {
                for (String value : List.of(token, "Bearer " + token)) {
                    assertThat(post("kv/range", "{\"key\":\"YQ==\"}", header, value))
                            .as(header)
                            .startsWith("{\"header\"");
                }
            }
        } finally {
            post("auth/disable", "{}", "Authorization", token);
        }
    }

    @Test
    void acceptsEachPrefixForRequestsAndWebSockets() throws IOException {
        String host = "http://127.0.0.1:" + port;
        for (String prefix : List.of("/v3/", "/v3beta/", host + "/v3/", host + "/v3beta/")) {
            assertThat(statusLine("POST " + prefix + "auth/status HTTP/1.1\r\nContent-Length: 0\r\n"))
                    .as(prefix)
                    .startsWith("HTTP/1.1 200");
            assertThat(statusLine("GET " + prefix + "watch HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                            + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"))
                    .as(prefix)
                    .startsWith("HTTP/1.1 101");
        }
    }
}
