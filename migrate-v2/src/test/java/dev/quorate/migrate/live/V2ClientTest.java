/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.migrate.live.V2Client.Request;
import dev.quorate.migrate.live.V2Client.Response;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sends requests to a server that responds with a description of each. */
@Timeout(60)
final class V2ClientTest {
    private HttpServer server;
    private URI address;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", V2ClientTest::echo);
        server.start();
        address = URI.create("http://u:p%40@127.0.0.1:" + server.getAddress().getPort());
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private static void echo(HttpExchange exchange) throws IOException {
        try (exchange) {
            String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            byte[] body = (exchange.getRequestMethod() + " " + exchange.getRequestURI() + " " + form).getBytes(UTF_8);
            exchange.getResponseHeaders()
                    .add("X-User", exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.sendResponseHeaders(412, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    @Test
    void escapesKeyAndParametersAndReturnsAnError() throws IOException {
        Request request = new Request("PUT", Bytes.utf8("/a b/ä?#%+"))
                .query("prevValue", "x&y=z")
                .form("value", Bytes.wrap(new byte[] {'+', (byte) 0xff}));

        Response response = new V2Client(List.of(address), null, null).send(request);

        assertThat(response.status()).isEqualTo(412);
        assertThat(response.headers().get("x-user")).isEqualTo("Basic dTpwQA==");
        assertThat(response.body().toUtf8())
                .isEqualTo("PUT /v2/keys/a%20b/%C3%A4%3F%23%25%2B?prevValue=x%26y%3Dz value=%2B%FF");
    }

    @ParameterizedTest
    @CsvSource({"'',/", "a,/a", "//a//b,/a/b", "/a/../b,/b", "../../members,/members", "..a,/..a"})
    void staysInTheKeySpace(String key, String path) throws IOException {
        Response response = new V2Client(List.of(address), "a:b", null).send(new Request("DELETE", Bytes.utf8(key)));

        assertThat(response.body().toUtf8()).isEqualTo("DELETE /v2/keys" + path + " ");
    }

    @Test
    void repeatsOnlyAReadAfterATimeout() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            List<URI> endpoints = List.of(URI.create("http://u:secret@127.0.0.1:" + silent.getLocalPort()), address);
            Request write = new Request("POST", Bytes.utf8("a")).limit(Duration.ofMillis(100));
            Request read = new Request("GET", Bytes.utf8("a")).limit(Duration.ofSeconds(1));

            assertThatThrownBy(() -> new V2Client(endpoints, null, null).send(write))
                    .hasMessageStartingWith("cannot write to 127.0.0.1:");
            assertThat(new V2Client(endpoints, null, null).send(read).status()).isEqualTo(412);
        }
    }
}
