/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.transport.HttpEndpoint;
import dev.quorate.api.transport.HttpSettings;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.Handler;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.Reply;
import dev.quorate.transport.http.route.ReplyStream;
import dev.quorate.transport.http.route.Router;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Streams, slow clients and disconnects, over HTTP/1.1 and HTTP/2. */
abstract class HttpExchangeContract {
    static @Nullable Vertx clients;
    private static final String ADDRESS = "exchanges-under-test";
    static final int PIECE_BYTES = 16 << 10;

    private final HttpVersion version;
    private final HttpClient client;
    final HttpClient otherClient;
    private final MemoryBudget memory = MemoryBudget.ofJvm();
    private final VertxHttpEndpoint endpoint = new VertxHttpEndpoint();
    final Pieces pieces = new Pieces();
    final CompletableFuture<HttpRequest> received = new CompletableFuture<>();
    final CompletableFuture<Reply> reply = new CompletableFuture<>();

    /** A stream that always has a next piece until its limit, and counts them. */
    static final class Pieces implements Body {
        final AtomicInteger sent = new AtomicInteger();
        final CompletableFuture<Void> closed = new CompletableFuture<>();
        volatile int countMax = Integer.MAX_VALUE;

        @Override
        public CompletableFuture<Bytes> next() {
            return CompletableFuture.completedFuture(
                    sent.get() == countMax || sent.incrementAndGet() < 0
                            ? Bytes.EMPTY
                            : Bytes.wrap(new byte[PIECE_BYTES]));
        }

        @Override
        public void close() {
            assertThat(closed.complete(null)).as("closed once").isTrue();
        }
    }

    HttpExchangeContract(HttpVersion version) {
        this.version = version;
        HttpClientOptions options =
                new HttpClientOptions().setProtocolVersion(version).setHttp2ClearTextUpgrade(false);
        client = vertx().createHttpClient(options);
        otherClient = vertx().createHttpClient(options);
    }

    @BeforeEach
    void start() {
        Map<String, Handler> routes = Map.of(
                "/ping", request -> CompletableFuture.completedFuture(Page.ok(Page.TEXT, "pong")),
                "/stream",
                        request -> CompletableFuture.completedFuture(
                                new ReplyStream(200, Map.of("Content-Type", "application/json"), pieces)),
                "/throw",
                        request -> {
                            throw new IllegalStateException("test");
                        },
                "/test",
                        request -> {
                            received.complete(request);
                            return reply;
                        });
        endpoint.start(
                ADDRESS,
                AccessRules.of(HttpSettings.DEFAULTS, List.of()),
                true,
                memory,
                vertx -> new Router(List.of(() -> routes)));
    }

    @AfterEach
    void stop() {
        await(client.close());
        await(otherClient.close());
        for (MemoryBudget.Use use : MemoryBudget.Use.values()) { // each way out of a request returns its memory
            Conditions.await("the release of " + use, () -> memory.share(use).usedBytes() == 0);
        }
        endpoint.stop();
    }

    @BeforeAll
    static void startClients() {
        clients = Vertx.builder()
                .with(new VertxOptions().setEventLoopPoolSize(1))
                .withTransport(new LocalTransport(MemoryBudget.ofJvm()))
                .build();
    }

    static Vertx vertx() {
        return Objects.requireNonNull(clients);
    }

    @AfterAll
    static void stopClients() {
        vertx().close(); // never completes, because the DNS resolver of Vert.x does not support local channels
    }

    static <T> T await(Future<T> future) {
        return await(future.toCompletionStage().toCompletableFuture());
    }

    static <T> T await(CompletableFuture<T> future) {
        return future.orTimeout(30, TimeUnit.SECONDS).join();
    }

    HttpClientRequest request(String path) {
        return request(client, path);
    }

    HttpClientRequest request(HttpClient from, String path) {
        String address = version == HttpVersion.HTTP_2 ? ADDRESS + HttpEndpoint.HTTP2_SUFFIX : ADDRESS;
        return await(from.request(new RequestOptions()
                .setMethod(HttpMethod.POST)
                .setServer(SocketAddress.domainSocketAddress(address))
                .setHost("x")
                .setURI(path)));
    }

    /** Sends a request without reading the body of the response. */
    HttpClientResponse open(String path) {
        HttpClientRequest request = request(path);
        Future<HttpClientResponse> response = request.response().map(HttpClientResponse::pause);
        request.end();
        return await(response);
    }

    /** Returns the body of the response; called before the request ends, so that nothing is missed. */
    static Future<Buffer> body(HttpClientRequest request) {
        return request.response().compose(HttpClientResponse::body);
    }

    @Test
    void closesAStreamWhenItsClientDisconnects() {
        HttpClientResponse response = open("/stream");

        response.request().connection().close();

        await(pieces.closed);
    }

    @Test
    void closesAStreamWhoseClientDisconnectedBeforeItBegan() {
        HttpClientRequest request = request("/test");
        request.send();
        HttpRequest waiting = await(received);

        request.connection().close();
        await(waiting.disconnected());
        reply.complete(new ReplyStream(200, Map.of(), pieces));

        await(pieces.closed);
        assertThat(pieces.sent).hasValue(0);
    }

    @Test
    void cutsOffAResponseWhoseStreamFails() {
        pieces.countMax = 0;
        HttpClientRequest request = request("/test");
        Future<Buffer> body = body(request);
        request.end();
        reply.complete(new ReplyStream(200, Map.of(), new Body() {
            @Override
            public CompletableFuture<Bytes> next() {
                return CompletableFuture.failedFuture(new IllegalStateException("test"));
            }

            @Override
            public void close() {
                pieces.close();
            }
        }));

        assertThat(body.toCompletionStage().toCompletableFuture()).failsWithin(30, TimeUnit.SECONDS);
        await(pieces.closed);
    }

    /** Returns the status of the response to a request for {@code /test}. */
    private int status() {
        return await(request("/test").send()).statusCode();
    }

    @Test
    void returns500IfAPageCannotBeWritten() {
        reply.complete(Page.empty().with("Location", "/a\nb"));

        assertThat(status()).isEqualTo(500);
    }

    @Test
    void returns500AndClosesAStreamWhoseHeadCannotBeWritten() {
        reply.complete(new ReplyStream(200, Map.of("Location", "/a\nb"), pieces));

        assertThat(status()).isEqualTo(500);
        await(pieces.closed);
    }

    @Test
    void returns500IfAHandlerThrows() {
        assertThat(await(request("/throw").send()).statusCode()).isEqualTo(500);
    }

    @Test
    void cutsOffAResponseWhoseStreamThrows() {
        HttpClientRequest request = request("/test");
        Future<Buffer> body = body(request);
        request.end();
        reply.complete(new ReplyStream(200, Map.of(), new Body() {
            @Override
            public CompletableFuture<Bytes> next() {
                if (pieces.sent.get() > 0) {
                    throw new IllegalStateException("test");
                }
                return pieces.next();
            }

            @Override
            public void close() {
                pieces.close();
            }
        }));

        await(pieces.closed);
        assertThat(await(body.map(false).otherwise(true))).as("cut off").isTrue();
    }

    @Test
    void passesHostAndPortAsAHeader() {
        request("/test").authority(HostAndPort.create("[::1]", 2379)).send();

        assertThat(await(received).header("Host")).contains("[::1]:2379");
    }

    @Test
    void failsABodyWhoseClientDisconnects() {
        HttpClientRequest request = request("/test").setChunked(true);
        request.write("part");
        HttpRequest uploading = await(received);
        assertThat(await(uploading.body().next()).toUtf8()).isEqualTo("part");
        CompletableFuture<Bytes> next = uploading.body().next();

        request.connection().close();

        assertThat(next).failsWithin(30, TimeUnit.SECONDS);
        await(uploading.disconnected());
    }

    @Test
    void passesHeadersAndTokenToTheHandler() {
        HttpClientRequest request = request("/test?a=b");
        request.putHeader("Authorization", "token");
        request.headers().add("Some", "1").add("Some", "2");
        request.send();
        HttpRequest passed = await(received);

        assertThat(passed.caller()).isEqualTo(Caller.client("token", "", ""));
        assertThat(passed.headers().get("some")).containsExactly("1", "2");
        assertThat(passed.query().values("a")).containsExactly("b");
    }
}
