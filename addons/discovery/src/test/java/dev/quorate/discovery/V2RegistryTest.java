/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.discovery;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.discovery.DiscoverySettings;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.connect.HttpCaller;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs against a service that sends one given response. */
@Timeout(60)
class V2RegistryTest {
    private static final String WITHOUT_BODY = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    private static final Duration SHORT = Duration.ofMillis(500);
    private static final Duration LONG = Duration.ofMinutes(5);

    private ServerSocket service;

    @BeforeEach
    void listen() throws IOException {
        service = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        service.setSoTimeout(60_000);
    }

    @AfterEach
    void close() throws IOException {
        service.close();
    }

    private V2Registry open(String response, Duration requestTimeout, Duration waitTimeout) {
        Thread server = new Thread(
                new FutureTask<>(() -> {
                    try (Socket client = service.accept()) {
                        client.setSoTimeout(60_000);
                        int first = client.getInputStream().read();
                        client.getOutputStream().write(response.getBytes(StandardCharsets.US_ASCII));
                        return first + client.getInputStream().readAllBytes().length; // keeps the connection open
                    }
                }),
                "discovery-service");
        server.setDaemon(true);
        server.start();
        String url = "http://127.0.0.1:" + service.getLocalPort() + "/token";
        return V2Registry.open(
                new DiscoverySettings(url, "", List.of(), "", DiscoverySettings.NONE.client(), "", ""),
                requestTimeout,
                waitTimeout);
    }

    @Test
    void givesUpOnAResponseWithoutItsBody() {
        assertThatThrownBy(open(WITHOUT_BODY, SHORT, LONG)::size).isInstanceOf(UnavailableException.class);
    }

    @Test
    void endsASilentWatchWithoutAnError() {
        assertThatCode(open(WITHOUT_BODY, LONG, SHORT)::awaitChange).doesNotThrowAnyException();
    }

    @Test
    void reportsARefusedWatch() {
        String body = "{\"message\":\"Insufficient credentials\"}";
        String response = "HTTP/1.1 401 Unauthorized\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;

        assertThatThrownBy(open(response, LONG, LONG)::awaitChange)
                .isInstanceOf(UnavailableException.class)
                .hasMessage("the watch was refused: Insufficient credentials");
    }

    @Test
    void refusesAnEntryThatIsNoObject() {
        String body = "{\"node\":{\"nodes\":[1]}}";
        String response = "HTTP/1.1 200 OK\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        assertThatThrownBy(open(response, LONG, LONG)::entries)
                .isExactlyInstanceOf(IOException.class)
                .hasMessage("discovery: bad discovery endpoint");
    }

    @Test
    void readsOrRefusesMutatedReplies() {
        new Mutations(IOException.class, body -> {
                    Map<?, ?> answer = V2Registry.answerOf(new HttpCaller.Response(200, Map.of(), body));
                    V2Registry.entriesOf(answer);
                    V2Registry.sizeOf(answer);
                })
                .checkMutationsOf(
                        "{\"errorCode\":0,\"message\":\"\\u00e9\",\"node\":{\"value\":\"3\",\"ttl\":1.5}}",
                        "{\"node\":{\"value\":1,\"dir\":true,\"nodes\":[{\"key\":\"/t/_config\",\"nodes\":[]},"
                                + "{\"key\":\"/t/1\",\"value\":\"a=http://a:1\",\"createdIndex\":7},{}]}}");
    }
}
