/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class GatewayRoutesTest {
    private static final int REQUEST_BYTES = 1000;
    private static final String WATCH = "{\"create_request\":{\"key\":\"YQ==\"}}";

    private final FakeMember member = new FakeMember();
    private final GatewayRoutes routes = new GatewayRoutes(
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
                    String name = arguments[0] + " " + labels[5] + (labels.length > 6 ? " " + labels[7] : "");
                    return method.getName().equals("counter")
                            ? (Metrics.Counter) amount -> values.merge(name, amount, Double::sum)
                            : (Metrics.Histogram) value -> values.put(name, 1.0);
                });
        CallMonitoring monitoring = new CallMonitoring(Duration.ofHours(1), true, CallMonitoring.NONE.clock());
        GatewayRoutes measured = new GatewayRoutes(
                member.services(),
                new ListenerSettings(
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
