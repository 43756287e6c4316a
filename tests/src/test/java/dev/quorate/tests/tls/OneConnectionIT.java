/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tls;

import static dev.quorate.tests.tls.Http2Client.request;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.tls.Http2Client.Stream;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.WatchCreateRequest;
import dev.quorate.wire.etcdserverpb.WatchRequest;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** gRPC and HTTP pages on one TLS connection with HTTP/2, as reverse proxies send them. */
@Timeout(120)
class OneConnectionIT {
    private static final String HEALTHY = "200 {\"health\":\"true\",\"reason\":\"\"}";

    private static ServerProcess server;
    private static TlsClient tls;
    private Http2Client client;

    @BeforeAll
    static void start(@TempDir Path work) throws Exception {
        TestAuthority authority = TestAuthority.create(work, "authority");
        TestCertificate own =
                authority.issue("server", CertificateSpec.named("server").addresses("127.0.0.1"));
        tls = TlsClient.with(authority.issue("root", CertificateSpec.named("root")));
        int port = Ports.next();
        server = ServerCommand.quorate(work)
                .clients("https://127.0.0.1:" + port, port)
                .flags("--cert-file=" + own.cert(), "--key-file=" + own.key())
                .flags("--trusted-ca-file=" + authority.write("ca.pem"), "--client-cert-auth", "--storage=memory")
                .javaOptions("-Xmx96m")
                .start();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void connect() throws IOException {
        client = new Http2Client(tls, server.port());
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"health put watch", "put health watch", "watch health put", "ping health watch put"})
    void servesCallsAndPagesInAnyOrder(String steps) throws Exception {
        for (String step : (steps + " " + steps).split(" ", -1)) {
            switch (step) {
                case "health" -> assertThat(get("/health")).isEqualTo(HEALTHY);
                case "put" -> put("key", "value");
                case "ping" -> client.ping();
                default -> {
                    WatchRequest create = WatchRequest.newBuilder()
                            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")))
                            .build();
                    Stream watch = client.open(grpc("Watch/Watch"), false).send(framed(create), false);
                    client.await(() -> !watch.body.isEmpty());
                    put("key", steps);
                    watch.awaitText(steps);
                }
            }
        }
    }

    @Test
    void toleratesThePingsOfAClientOfPages() throws Exception {
        assertThat(get("/health")).isEqualTo(HEALTHY);
        for (int i = 0; i < 5; i++) {
            client.ping();
        }
        assertThat(client.open(request("HEAD", "/version"), true).response()).isEqualTo("405 ");
    }

    @Test
    void servesOtherStreamsWhileAWatchOfTheGatewayIsNotRead() throws Exception {
        Stream watch = watchOfGateway("slow");
        watch.awaitText("\"created\":true");
        watch.pause();
        for (int i = 0; i < 10; i++) {
            put("slow", "x".repeat(50_000));
        }
        put("slow", "last");
        client.await(() -> watch.body.length() >= Http2CodecUtil.DEFAULT_WINDOW_SIZE);
        assertThat(get("/health")).isEqualTo(HEALTHY);
        assertThat(watch.body.length()).isLessThan(2 * Http2CodecUtil.DEFAULT_WINDOW_SIZE);

        watch.resume();
        watch.awaitText(base64("last"));
        assertThat(watch.body.toString().lines()).hasSize(12);
    }

    @Test
    void carriesBodiesThatAreLongerThanTheWindows() throws Exception {
        String value = base64("0123456789".repeat(50_000));
        byte[] put = bytes("{\"key\":\"YQ==\",\"value\":\"" + value + "\"}");
        Http2Headers stated = request("POST", "/v3/kv/put").addInt("content-length", put.length);
        for (Http2Headers headers : List.of(stated, request("POST", "/v3/kv/put"))) {
            assertThat(client.open(headers, false).send(put, true).response()).startsWith("200 ");
        }
        assertThat(post("/v3/kv/range", "{\"key\":\"YQ==\"}").response()).contains('"' + value + '"');
    }

    @Test
    void asksForABodyThatWaitsForPermission() throws Exception {
        Stream put = client.open(request("POST", "/v3/kv/put").add("expect", "100-continue"), false);
        assertThat(put.status()).isEqualTo("100");
        assertThat(put.send(bytes("{\"key\":\"Yg==\"}"), true).response()).startsWith("200 ");
    }

    @Test
    void refusesMalformedRequestsAndKeepsTheConnection() throws Exception {
        for (Http2Headers malformed : List.of(
                request("GET", "/health HTTP/1.1"),
                request("GET /", "/health"),
                request("GET", "/health").authority("a\r\nb: c"),
                request("GET", "/health").add("a", "b\r\nc: d"))) {
            assertThat(client.open(malformed, true).response())
                    .as("%s", malformed)
                    .startsWith("400 ");
        }
        Http2Headers chunked = request("GET", "/health").add("transfer-encoding", "chunked");
        assertThat(client.open(chunked, true).response()).isEqualTo("reset");
        Stream tooLong = client.open(request("POST", "/v3/kv/range").addInt("content-length", 2), false);
        assertThat(tooLong.send(bytes("{} and more"), true).response()).isEqualTo("reset");
        assertThat(get("/health")).isEqualTo(HEALTHY);
    }

    @Test
    void refusesPagesBeyondTheShareForConnectionsUntilOthersEnd() throws Exception {
        List<Stream> watches = new ArrayList<>();
        Stream last = watchOfGateway("many");
        for (; last.status().equals("200") && watches.size() < 3000; last = watchOfGateway("many")) {
            watches.add(last);
        }
        assertThat(last.response()).isEqualTo("429 etcdserver: too many requests\n");
        put("key", "value");

        for (Stream watch : watches) {
            watch.cancel();
        }
        Conditions.await(
                "the end of the watches", () -> get("/metrics").contains("\netcd_debugging_mvcc_watch_stream_total 0"));
    }

    @Test
    void endsUnreadWatchesOfTheGatewayAndKeepsTheConnection() throws Exception {
        List<Stream> watches = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            Stream watch = watchOfGateway("unread");
            watch.awaitText("created");
            watch.pause();
            watches.add(watch);
        }
        put("unread", "x".repeat(500_000));
        client.await(() -> watches.stream().anyMatch(watch -> watch.reset));
        assertThat(get("/health")).isEqualTo(HEALTHY);
    }

    @Test
    void returnsTheMemoryOfPagesThatAreCancelledAtOnce() throws Exception {
        for (int i = 0; i < 2000; i++) {
            client.open(request("GET", "/version"), true).cancel();
        }
        Conditions.await("room for a page", () -> get("/health").equals(HEALTHY));
    }

    /** The gateway refuses a certificate that names a user, which shows that it has got the name. */
    @Test
    void knowsTheCertificateInCallsAndPages() throws Exception {
        post("/v3/auth/user/add", "{\"name\":\"root\",\"options\":{\"no_password\":true}}")
                .response();
        post("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}").response();
        assertThat(post("/v3/auth/enable", "{}").response()).startsWith("200 ");
        try {
            put("key", "as root");
            assertThat(post("/v3/kv/range", "{\"key\":\"YQ==\"}").response())
                    .startsWith("400 ")
                    .contains("CommonName");
        } finally {
            call("Auth/AuthDisable", PutRequest.getDefaultInstance()); // an empty message
        }
    }

    private String get(String path) throws Exception {
        return client.open(request("GET", path), true).response();
    }

    private Stream post(String path, String json) throws Exception {
        return client.open(request("POST", path), false).send(bytes(json), true);
    }

    private Stream watchOfGateway(String key) throws Exception {
        return post("/v3/watch", "{\"create_request\":{\"key\":\"" + base64(key) + "\"}}");
    }

    private void put(String key, String value) throws Exception {
        call(
                "KV/Put",
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8(value))
                        .build());
    }

    private void call(String method, MessageLite message) throws Exception {
        Stream call = client.open(grpc(method), false).send(framed(message), true);
        assertThat(call.response()).startsWith("200 ");
        assertThat(call.headers.get("grpc-status")).hasToString("0");
    }

    private static Http2Headers grpc(String method) {
        return request("POST", "/etcdserverpb." + method)
                .add("content-type", "application/grpc")
                .add("te", "trailers");
    }

    private static byte[] framed(MessageLite message) {
        byte[] bytes = message.toByteArray();
        return ByteBuffer.allocate(5 + bytes.length)
                .put((byte) 0)
                .putInt(bytes.length)
                .put(bytes)
                .array();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(bytes(text));
    }
}
