/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.inbound.Caller;
import dev.quorate.transport.http.console.ConsoleRoutes;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.Router;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConsoleRoutesTest {
    private final List<Runnable> reads = new ArrayList<>();
    private final Router router = new Router(List.of(new ConsoleRoutes(read -> {
        reads.add(read);
        read.run();
    })));

    private Page serve(String method, String target) {
        Caller caller = Caller.client("", "", "127.0.0.1:5000");
        return (Page) router.serve(method, target, Map.of(), Body.EMPTY, caller, new CompletableFuture<>())
                .join();
    }

    @ParameterizedTest
    @CsvSource({
        "'', text/html; charset=utf-8, <title>",
        "app.js?v=1, text/javascript; charset=utf-8, import",
        "style.css, text/css; charset=utf-8, body",
        "icon.svg, image/svg+xml, <svg",
        "diff.js, text/javascript; charset=utf-8, diffArrays",
        "base.js, text/javascript; charset=utf-8, class Diff",
        "js-yaml.js, text/javascript; charset=utf-8, loadAll",
        "prism-core.js, text/javascript; charset=utf-8, tokenize",
        "uplot.js, text/javascript; charset=utf-8, uPlot as default",
        "uplot.css, text/css; charset=utf-8, .uplot"
    })
    void servesFilesUnderAStrictPolicy(String name, String type, String content) {
        Page page = serve("GET", "/console/" + name);

        assertThat(page.status()).isEqualTo(200);
        assertThat(page.body().toUtf8()).contains(content);
        assertThat(page.headers())
                .containsEntry("Content-Type", type)
                .containsEntry("Cache-Control", "no-cache")
                .containsEntry("X-Content-Type-Options", "nosniff")
                .containsEntry("X-Frame-Options", "DENY");
        assertThat(page.headers().get("Content-Security-Policy"))
                .contains("default-src 'none'", "script-src 'self';", "connect-src 'self';", "frame-ancestors 'none'")
                .doesNotContain("unsafe", "*");
    }

    @ParameterizedTest
    @ValueSource(strings = {"diff", "js-yaml", "prismjs", "uplot"})
    void containsTheLicenseOfALibraryButNotItsWebJar(String library) {
        assertThat(ConsoleRoutes.class.getResource("licenses/" + library + "/LICENSE"))
                .isNotNull();
        assertThat(ConsoleRoutes.class.getResource("/META-INF/resources/webjars/" + library))
                .isNull();
    }

    @Test
    void readsAFileOnceAndInThePool() {
        assertThat(serve("HEAD", "/console/index.html")).isEqualTo(serve("GET", "/console/"));
        assertThat(reads).hasSize(1);
    }

    @Test
    void redirectKeepsThePrefixOfAProxy() {
        Page page = serve("GET", "/console");

        assertThat(page.status()).isEqualTo(307);
        assertThat(URI.create("/prefix/console").resolve(page.headers().getOrDefault("Location", "")))
                .hasPath("/prefix/console/");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "missing.js",
                "ConsoleRoutes.class",
                "package-info.class",
                "app.js/",
                "app.js%00",
                "app.js%0a",
                "%2e%2e/console/app.js",
                "..%2fconsole%2fapp.js",
                "..%5cconsole%5capp.js",
                "licenses/uplot/LICENSE"
            })
    void servesNothingElse(String name) {
        assertThat(serve("GET", "/console/" + name)).isEqualTo(Page.error(404, "404 page not found"));
    }

    @Test
    void refusesOtherMethods() {
        Page page = serve("POST", "/console/");

        assertThat(page.status()).isEqualTo(405);
        assertThat(page.headers()).containsEntry("Allow", "GET, HEAD");
    }
}
