/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.mutation.Mutations;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RouterTest {
    private static final Caller CALLER = Caller.client("token", "name", "127.0.0.1:5000");

    /** Handlers that echo their path and the request. */
    private final Router router = new Router(List.of(
            () -> Map.of("/exact", named("/exact"), "/tree/", named("/tree/")),
            () -> Map.of("/tree/below/", named("/tree/below/"), "/upload", RouterTest::upload)));

    private static Handler named(String route) {
        return request -> CompletableFuture.completedFuture(Page.ok(
                Page.TEXT,
                route + " " + request.path() + " "
                        + request.query().values("x").stream().findFirst()));
    }

    private static CompletableFuture<Page> upload(HttpRequest request) {
        return request.body().collect(1000).thenApply(body -> Page.ok(Page.TEXT, "got " + body.length()));
    }

    private Page serve(String method, String target, Body body) {
        return (Page) router.serve(method, target, Map.of(), body, CALLER, new CompletableFuture<>())
                .join();
    }

    private Page get(String target) {
        return serve("GET", target, Body.EMPTY);
    }

    private static String text(Page page) {
        return page.body().toUtf8();
    }

    @ParameterizedTest
    @CsvSource({
        "/exact?x=1&x=2, /exact /exact Optional[1]",
        "/ex%61ct, /exact /exact Optional.empty",
        "/exact?x=%zz, /exact /exact Optional.empty",
        "/tree/, /tree/ /tree/ Optional.empty",
        "/tree/a/b, /tree/ /tree/a/b Optional.empty",
        "/tree/below/a, /tree/below/ /tree/below/a Optional.empty",
        "http://host/exact, /exact /exact Optional.empty",
        "HTTP://host:2379/exact?x=, /exact /exact Optional[]",
        "http:///exact, /exact /exact Optional.empty"
    })
    void findsTheLongestMatchingRoute(String target, String reply) {
        assertThat(text(get(target))).isEqualTo(reply);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/exact/", "/exact/more", "/tre"})
    void returns404WithoutARoute(String target) {
        assertThat(get(target)).isEqualTo(Page.error(404, "404 page not found"));
    }

    @ParameterizedTest
    @CsvSource({"/, 404", "/tree/below/, 200"})
    void routesALongPathInProportionToItsSize(String start, int status) {
        new Mutations(
                        IOException.class,
                        target -> assertThat(get(target).status()).isEqualTo(status))
                .checkLargest(100_000, start, "a/", "a");
    }

    @Test
    void refusesTwoRoutesForOnePath() {
        RouteSet set = () -> Map.of("/a", named("/a"));

        assertThatThrownBy(() -> new Router(List.of(set, set))).hasMessage("two routes for /a");
    }

    @ParameterizedTest
    @ValueSource(strings = {"*", "exact", "host:80", "/exact%"})
    void refusesInvalidTargets(String target) {
        assertThat(get(target).status()).isEqualTo(400);
        assertThat(get(target).headers())
                .isEqualTo(Map.of("Content-Type", "text/plain; charset=utf-8", "Connection", "close"));
        assertThat(text(get(target))).isEqualTo("400 Bad Request");
    }

    @ParameterizedTest
    @CsvSource({
        "//health, /health",
        "/./health, /health",
        "/a/../health?x=1&y, /health?x=1&y",
        "/../livez//, /livez/",
        "http://host, /",
        "http://host?x, /?x",
        "/tree?x=1, /tree/?x=1",
        "/tree/below, /tree/below/"
    })
    void redirectsToTheShortestPath(String target, String location) {
        Page page = get(target);

        assertThat(page.status()).isEqualTo(307);
        assertThat(page.headers()).isEqualTo(Map.of("Content-Type", "text/html; charset=utf-8", "Location", location));
        assertThat(text(page))
                .isEqualTo("<a href=\"" + location.replace("&", "&amp;") + "\">Temporary Redirect</a>.\n\n");
        assertThat(serve("POST", target, Body.EMPTY))
                .isEqualTo(new Page(307, Map.of("Location", location), Bytes.EMPTY));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/exact", "/nope", "*"})
    void repliesToOptionsWithAnEmptyPage(String target) {
        assertThat(serve("OPTIONS", target, Body.EMPTY)).isEqualTo(Page.empty());
    }

    @Test
    void returns404ForConnect() {
        assertThat(serve("CONNECT", "host:80", Body.EMPTY).status()).isEqualTo(404);
    }

    @Test
    void collectsBodiesUpToTheLimitOfTheHandler() {
        assertThat(text(serve("POST", "/upload", body(1, 999)))).isEqualTo("got 1000");
        assertThat(text(serve("POST", "/upload", body()))).isEqualTo("got 0");
        assertThat(serve("POST", "/upload", body(1, 1000))).isEqualTo(Page.error(413, "http: request body too large"));
    }

    @Test
    void collectsMoreCompletePiecesThanTheStackIsDeep() {
        int[] pieces =
                Stream.generate(() -> 1).limit(100_000).mapToInt(one -> one).toArray();

        assertThat(body(pieces).collect(100_000).join().length()).isEqualTo(100_000);
    }

    private static Body body(int... lengths) {
        Queue<Bytes> pieces = new ArrayDeque<>();
        for (int length : lengths) {
            pieces.add(Bytes.wrap(new byte[length]));
        }
        return new Body() {
            @Override
            public CompletableFuture<Bytes> next() {
                return CompletableFuture.completedFuture(pieces.isEmpty() ? Bytes.EMPTY : pieces.remove());
            }

            @Override
            public void close() {
                pieces.clear();
            }
        };
    }
}
