/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.WatchCancelRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.transport.CallMonitoring;
import dev.quorate.api.transport.HttpSettings;
import dev.quorate.api.transport.KeepAlive;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.Query;
import dev.quorate.transport.http.route.Reply;
import dev.quorate.transport.http.route.ReplyStream;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class GatewayRoutesTest {
    private static final int REQUEST_BYTES = 1000;
    private static final String WATCH = "{\"create_request\":{\"key\":\"YQ==\"}}";

    private final FakeMember member = new FakeMember();
    private GatewayRoutes routes = new GatewayRoutes(
            member.services(),
            new ListenerSettings(List.of(), HttpSettings.DEFAULTS, null, true, REQUEST_BYTES, 2, KeepAlive.DEFAULTS),
            Metrics.NONE,
            Runnable::run,
            Runnable::run);

    /** Body whose pieces are sent by the test. */
    private static final class SentBody implements Body {
        private final Queue<CompletableFuture<Bytes>> pieces = new ArrayDeque<>();
        private @Nullable CompletableFuture<Bytes> requested;

        void send(String text) {
            CompletableFuture<Bytes> waiting = requested;
            requested = null;
            if (waiting == null) {
                pieces.add(CompletableFuture.completedFuture(Bytes.utf8(text)));
            } else {
                waiting.complete(Bytes.utf8(text));
            }
        }

        @Override
        public CompletableFuture<Bytes> next() {
            CompletableFuture<Bytes> known = pieces.poll();
            if (known != null) {
                return known;
            }
            CompletableFuture<Bytes> piece = new CompletableFuture<>();
            requested = piece;
            return piece;
        }

        @Override
        public void close() {}
    }

    private static HttpRequest request(String path, Body body, Map<String, List<String>> headers, Caller caller) {
        return new HttpRequest("POST", path, Query.EMPTY, headers, body, caller, new CompletableFuture<>());
    }

    private static HttpRequest request(String path, String... pieces) {
        SentBody body = new SentBody();
        List.of(pieces).forEach(body::send);
        body.send("");
        return request(path, body, Map.of(), Caller.client("", "", "client"));
    }

    private CompletableFuture<? extends Reply> serve(HttpRequest request) {
        return Objects.requireNonNull(routes.routes().get("/v3/")).handle(request);
    }

    private String textOf(HttpRequest request) {
        Page page = (Page) serve(request).join();
        return page.status() + " " + page.body().toUtf8();
    }

    @Test
    void convertsARequestAndItsResponse() {
        member.put = CompletableFuture.completedFuture(new PutResponse(FakeMember.HEADER, null));

        assertThat(textOf(request("/v3/kv/put", "{\"key\":\"", "YQ==\",\"lease\":\"7\"}")))
                .isEqualTo("200 {\"header\":{\"revision\":\"5\"}}");
        assertThat(member.received)
                .containsExactly(new PutRequest(Bytes.utf8("a"), Bytes.EMPTY, 7, false, false, false));
    }

    @Test
    void countsAndMeasuresCallsAsThoseOfGrpc() {
        Map<String, Double> values = new TreeMap<>();
        Metrics metrics = (Metrics) Proxy.newProxyInstance(
                Metrics.class.getClassLoader(), new Class<?>[] {Metrics.class}, (proxy, method, arguments) -> {
                    String[] labels = (String[]) arguments[arguments.length - 1];
                    String name = arguments[0]
                            + (labels.length > 4 ? " " + labels[5] : "")
                            + (labels.length > 6 ? " " + labels[7] : "");
                    return method.getName().equals("counter")
                            ? (Metrics.Counter) amount -> values.merge(name, amount, Double::sum)
                            : (Metrics.Histogram) value -> values.put(name, 1.0);
                });
        CallMonitoring monitoring = new CallMonitoring(Duration.ofHours(1), true, CallMonitoring.NONE.clock());
        GatewayRoutes measured = new GatewayRoutes(
                member.services(),
                new ListenerSettings(
                        List.of(),
                        List.of(),
                        HttpSettings.DEFAULTS,
                        null,
                        false,
                        REQUEST_BYTES,
                        2,
                        KeepAlive.DEFAULTS,
                        monitoring,
                        false),
                metrics,
                Runnable::run,
                Runnable::run);
        member.put = CompletableFuture.completedFuture(new PutResponse(FakeMember.HEADER, null));

        Objects.requireNonNull(measured.routes().get("/v3/"))
                .handle(request("/v3/kv/put", "{}"))
                .join();

        assertThat(values)
                .containsOnlyKeys(
                        "etcd_network_client_grpc_received_bytes_total",
                        "etcd_network_client_grpc_sent_bytes_total",
                        "etcd_server_client_requests_total",
                        "grpc_server_handled_total Put OK",
                        "grpc_server_handling_seconds Put",
                        "grpc_server_msg_received_total Put",
                        "grpc_server_msg_sent_total Put",
                        "grpc_server_started_total Put");
    }

    @Test
    void usesTheTokenAndNotTheCertificateOfTheClient() {
        Caller caller = Caller.client("", "certificate", "client");
        for (String header : new String[] {"Authorization", "Grpc-Metadata-Token"}) {
            serve(request("/v3/kv/put", new SentBody(), Map.of(header, List.of("Bearer t")), caller));
        }
        member.authEnabled = true;
        Reply refused =
                serve(request("/v3/kv/put", new SentBody(), Map.of(), caller)).join();
        assertThat(refused.status()).isEqualTo(400);

        assertThat(textOf(request("/v3/kv/put", "{\"key\":\"YQ==\"}"))).startsWith("500 ");
        assertThat(member.callers).contains(Caller.client("", "", "client"));
    }

    @Test
    void refusesRequestsAboveTheLimit() {
        String value = "A".repeat(4 * (REQUEST_BYTES + (512 << 10)) / 3 + 4);
        assertThat(textOf(request("/v3/kv/put", "{\"value\":\"" + value + "\"}")))
                .startsWith("429 {\"code\":8,\"message\":\"grpc: received message larger than max (");
        assertThat(textOf(request("/v3/kv/put", "{\"value\":\"", value, value, value, value)))
                .startsWith("429 {\"code\":8,\"message\":\"grpc: received message larger than max (");
    }

    /** Returns the share for requests, which has room for large values of this length together. */
    private MemoryShare limit(long bytesMax, Duration timeMax, Executor loop, Executor pool) {
        MemoryBudget memory = new MemoryBudget(100 * bytesMax);
        member.put = CompletableFuture.completedFuture(new PutResponse(FakeMember.HEADER, null));
        routes = new GatewayRoutes(
                member.services(),
                new ListenerSettings(
                        List.of(), HttpSettings.DEFAULTS, null, true, REQUEST_BYTES, 0, KeepAlive.DEFAULTS),
                Metrics.NONE,
                loop,
                pool,
                new RequestBudget(memory, timeMax));
        return memory.share(MemoryBudget.Use.REQUESTS);
    }

    /** Returns a request that stops in the middle of a string. */
    private static HttpRequest unfinished(String path, int bytes) {
        SentBody body = new SentBody();
        body.send("{\"key\":\"" + "A".repeat(bytes));
        return request(path, body, Map.of(), Caller.client("", "", "client"));
    }

    private String putInPieces(int bytes) {
        return textOf(request("/v3/kv/put", "{\"key\":\"", "A".repeat(bytes), "\"}"));
    }

    @Test
    void isUnavailableToAClientWithACertificateWhileAReloadIsStuck() {
        member.reload = CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());

        assertThat(textOf(request("/v3/kv/put", new SentBody(), Map.of(), Caller.client("", "certificate", "client"))))
                .startsWith("503 ");
        assertThat(member.callers).containsExactly(Caller.client("", "", "client"));
    }

    @Test
    void startsNoCallAfterTheCheckOfItsCallerHasTimedOut() {
        member.callerCheck = CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());

        assertThat(textOf(request("/v3/kv/put", "{\"key\":\"YQ==\"}"))).startsWith("503 ");
        assertThat(member.received).isEmpty();
    }

    @Test
    void identifiesTheCallerBeforeItReadsTheBody() {
        limit(4_000_000, Duration.ofHours(1), Runnable::run, Runnable::run);
        member.callerCheck = new CompletableFuture<>();
        HttpRequest request = unfinished("/v3/kv/put", 70_000);
        SentBody body = (SentBody) request.body();
        body.send("AAAA");
        CompletableFuture<? extends Reply> reply = serve(request);
        assertThat(body.pieces).hasSize(2);

        member.callerCheck.completeExceptionally(EtcdError.INVALID_AUTH_TOKEN.exception());

        assertThat(reply.join().status()).isEqualTo(401);
        assertThat(body.pieces).hasSize(1);
        assertThat(textOf(unfinished("/v3/watch", 70_000))).startsWith("401 {\"error\":{\"code\":16,");
        assertThat(member.received).isEmpty();
        assertThat(putInPieces(1000))
                .as("the service decides about short requests")
                .startsWith("200 ");
    }

    @Test
    void unfinishedRequestsShareOneLimit() {
        limit(340_000, Duration.ofHours(1), Runnable::run, Runnable::run);
        HttpRequest first = unfinished("/v3/kv/put", 140_000);
        assertThat(serve(first)).isNotDone();
        assertThat(serve(unfinished("/v3/watch", 140_000))).isNotDone();

        assertThat(putInPieces(100_000)).isEqualTo("429 {\"code\":8,\"message\":\"etcdserver: too many requests\"}");
        assertThat(textOf(unfinished("/v3/watch", 100_000))).startsWith("429 ");
        assertThat(textOf(unfinished("/v3/lease/keepalive", 100_000))).startsWith("429 ");
        assertThat(putInPieces(30_000)).as("short requests have a reserve").startsWith("200 ");

        first.disconnected().complete(null);
        for (int i = 0; i < 5; i++) {
            assertThat(textOf(request("/v3/kv/put", "{\"key\":\"", "A".repeat(100_000), "\"x")))
                    .startsWith("400 ");
            assertThat(putInPieces(100_000)).startsWith("200 ");
        }
        assertThat(serve(unfinished("/v3/watch", 140_000))).isNotDone();
        member.callerCheck = CompletableFuture.failedFuture(EtcdError.USER_EMPTY.exception());
        assertThat(putInPieces(1000)).as("users have a reserve").startsWith("429 ");
    }

    @Test
    void countsAMessageUntilItsAnswerAndLetsABodyOfKnownLengthWait() {
        MemoryShare share = limit(200_000, Duration.ofHours(1), Runnable::run, Runnable::run);
        member.put = new CompletableFuture<>();
        serve(request("/v3/kv/put", "{\"key\":\"", "A".repeat(160_000), "\"}"));
        assertThat(share.usedBytes()).isBetween(120_000L, 121_000L);
        SentBody body = new SentBody();
        List.of("{\"key\":\"", "A".repeat(180_000), "\"}").forEach(body::send);
        CompletableFuture<? extends Reply> waiting = serve(request(
                "/v3/kv/put", body, Map.of("Content-Length", List.of("180010")), Caller.client("", "", "client")));
        assertThat(body.pieces).hasSize(2);

        member.put.complete(new PutResponse(FakeMember.HEADER, null));

        assertThat(waiting.join().status()).isEqualTo(200);
        assertThat(share.usedBytes()).isZero();
    }

    @Test
    void endsAnUnfinishedRequestAfterTheTimeLimit() throws InterruptedException {
        BlockingQueue<Runnable> loop = new LinkedBlockingQueue<>();
        limit(200_000, Duration.ofMillis(1), loop::add, Runnable::run);
        for (String path : List.of("/v3/kv/put", "/v3/watch", "/v3/lease/keepalive")) { // each needs the whole budget
            CompletableFuture<? extends Reply> reply = serve(unfinished(path, 140_000));
            while (!reply.isDone()) {
                loop.take().run();
            }
            assertThat(reply.join().status()).as(path).isEqualTo(504);
        }
    }

    @Test
    void decodesLongMessagesOfAStreamOnThePool() {
        List<Runnable> pool = new ArrayList<>();
        limit(200_000, Duration.ofHours(1), Runnable::run, pool::add);
        serve(request("/v3/watch", "{\"create_request\":{\"key\":\"" + "A".repeat(100_000), "\"}}"));
        assertThat(member.received).isEmpty();
        assertThat(putInPieces(100_000)).as("the message keeps its share").startsWith("429 ");

        pool.remove(0).run();

        assertThat(member.received).hasExactlyElementsOfTypes(WatchCreateRequest.class);
    }

    @Test
    void cancelsTheCallOfADisconnectedClient() {
        HttpRequest request = request("/v3/kv/put", "{\"key\":\"YQ==\"}");
        member.put = new CompletableFuture<>();
        serve(request);
        assertThat(member.put).isNotDone();

        request.disconnected().complete(null);

        assertThat(member.put).isCancelled();
    }

    @Test
    void readsRequestsOfAWatchOnlyWhileTheClientReadsResponses() {
        SentBody body = new SentBody();
        body.send(WATCH + "{\"cancel_request\":{\"watch_id\":3}}");
        CompletableFuture<? extends Reply> reply =
                serve(request("/v3/watch", body, Map.of(), Caller.client("", "", "client")));
        assertThat(reply).as("waits for the first response").isNotDone();
        assertThat(member.received).hasExactlyElementsOfTypes(WatchCreateRequest.class, WatchCancelRequest.class);

        member.respond(1);
        member.respond(2);
        body.send(WATCH);
        assertThat(member.received).hasSize(3); // the request for it was pending
        body.send(WATCH);
        assertThat(member.received).hasSize(3);

        Body lines = ((ReplyStream) reply.join()).body();
        assertThat(lines.next().join().toUtf8())
                .isEqualTo("{\"result\":{\"header\":{\"revision\":\"5\"},\"watch_id\":\"1\",\"created\":true}}\n");
        assertThat(lines.next().join().toUtf8()).contains("\"watch_id\":\"2\"");
        assertThat(lines.next()).isNotDone();
        assertThat(member.received).hasSize(4);

        lines.close();
        assertThat(member.watchesClosed).isOne();
    }

    @Test
    void closesTheWatchOfAClientThatDisconnectsBeforeTheFirstResponse() {
        HttpRequest request = request("/v3/watch", WATCH);
        serve(request);
        assertThat(member.watchesClosed).isZero();

        request.disconnected().complete(null);

        assertThat(member.watchesClosed).isOne();
    }

    @Test
    void releasesTheMessageOfAClientThatDisconnectsBeforeTheFirstResponse() {
        MemoryShare share = limit(200_000, Duration.ofHours(1), Runnable::run, Runnable::run);
        HttpRequest request = request("/v3/election/observe", "{\"name\":\"YQ==\"}");
        serve(request);
        assertThat(share.usedBytes()).isPositive();

        request.disconnected().complete(null);

        assertThat(share.usedBytes()).isZero();
    }

    private CompletableFuture<? extends Reply> serveRequiringLeader(String path) {
        Map<String, List<String>> headers = Map.of("Grpc-Metadata-Hasleader", List.of("true"));
        return serve(request(path, new SentBody(), headers, Caller.client("", "", "client")));
    }

    @Test
    void endsOnlyTheStreamsThatRequireALeaderWhenItIsLost() {
        CompletableFuture<? extends Reply> plain = serve(request("/v3/watch", WATCH));
        for (String path : List.of("/v3/watch", "/v3/lease/keepalive")) {
            CompletableFuture<? extends Reply> reply = serveRequiringLeader(path);
            assertThat(reply).isNotDone();

            List.copyOf(member.onLeaderLost).forEach(Runnable::run);

            assertThat(reply).as(path).isDone();
            assertThat(reply.join().status()).isEqualTo(503);
            assertThat(member.onLeaderLost).isEmpty();
        }
        assertThat(plain).isNotDone();
    }

    @Test
    void reportsALostLeaderAfterTheResponseThatTheClientIsStillReading() {
        CompletableFuture<? extends Reply> reply = serveRequiringLeader("/v3/watch");
        member.respond(1);
        Body lines = ((ReplyStream) reply.join()).body();

        List.copyOf(member.onLeaderLost).forEach(Runnable::run);

        assertThat(member.watchesClosed).isOne();
        assertThat(lines.next().join().toUtf8()).contains("\"created\":true");
        assertThat(lines.next().join().toUtf8()).contains("etcdserver: no leader");
        assertThat(lines.next().join()).isEqualTo(Bytes.EMPTY);
        lines.close();
        assertThat(member.onLeaderLost).isEmpty();
    }

    @Test
    void callsWaitForAFreeStream() {
        member.put = CompletableFuture.completedFuture(new PutResponse(FakeMember.HEADER, null));
        HttpRequest first = request("/v3/watch", WATCH);
        serve(first);
        serve(request("/v3/watch", WATCH));
        HttpRequest given = request("/v3/kv/put", "{\"key\":\"YQ==\"}");
        serve(given);
        CompletableFuture<? extends Reply> waiting = serve(request("/v3/kv/put", "{\"key\":\"YQ==\"}"));
        assertThat(waiting).isNotDone();

        given.disconnected().complete(null);
        assertThat(waiting).isNotDone();
        first.disconnected().complete(null);

        assertThat(waiting).isCompleted();
        assertThat(serve(request("/v3/kv/put", "{\"key\":\"YQ==\"}"))).isCompleted();
    }
}
