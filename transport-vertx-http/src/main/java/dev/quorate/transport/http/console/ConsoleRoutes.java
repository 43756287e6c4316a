/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.console;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.transport.http.route.Handler;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.RouteSet;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/** Serves the files of the console below {@code /console/}. Each is read when it is first requested. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class ConsoleRoutes implements RouteSet {
    private static final int OK = 200;
    private static final int TEMPORARY_REDIRECT = 307;
    private static final int NOT_FOUND = 404;
    private static final int METHOD_NOT_ALLOWED = 405;

    private static final String ROOT = "/console";
    private static final String FOLDER = ROOT + "/";
    private static final Page MISSING = Page.error(NOT_FOUND, "404 page not found");

    /** Matches no other folder and no class. */
    private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9-]{0,40}\\.([a-z]{2,4})");

    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "svg", "image/svg+xml");

    private static final String OWN_FILES = ConsoleRoutes.class.getPackageName().replace('.', '/') + "/";

    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
            + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
            + " require-trusted-types-for 'script'";

    private final Executor pool;
    private final Map<String, Page> loaded = new ConcurrentHashMap<>();

    /**
     * Creates the routes.
     *
     * @param pool runs the tasks that read from the class path
     */
    public ConsoleRoutes(Executor pool) {
        this.pool = pool;
    }

    /**
     * Returns the routes of a server whose console is enabled, but cannot work.
     *
     * @return routes that name the missing setting
     */
    public static RouteSet withoutGateway() {
        Handler hint = request -> CompletableFuture.completedFuture(
                Page.error(
                        NOT_FOUND,
                        "404 page not found\nThe console needs the JSON gateway: start the server with --enable-grpc-gateway."));
        return () -> Map.of(ROOT, hint, FOLDER, hint);
    }

    @Override
    public Map<String, Handler> routes() {
        // The location is relative, so that it keeps the path prefix of a reverse proxy.
        Page toFolder = new Page(TEMPORARY_REDIRECT, Map.of("Location", FOLDER.substring(1)), Bytes.EMPTY);
        return Map.of(ROOT, request -> CompletableFuture.completedFuture(toFolder), FOLDER, this::serve);
    }

    private CompletableFuture<Page> serve(HttpRequest request) {
        if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
            return CompletableFuture.completedFuture(
                    Page.error(METHOD_NOT_ALLOWED, "Method Not Allowed").with("Allow", "GET, HEAD"));
        }
        String name =
                request.path().equals(FOLDER) ? "index.html" : request.path().substring(FOLDER.length());
        Matcher parts = NAME.matcher(name);
        String type = parts.matches() ? TYPES.get(parts.group(1)) : null;
        if (type == null) {
            return CompletableFuture.completedFuture(MISSING);
        }
        Page known = loaded.get(name);
        return known != null
                ? CompletableFuture.completedFuture(known)
                : CompletableFuture.supplyAsync(() -> load(name, type), pool);
    }

    private Page load(String name, String type) {
        try (InputStream file = ConsoleRoutes.class.getClassLoader().getResourceAsStream(OWN_FILES + name)) {
            if (file == null) {
                return MISSING;
            }
            Page page = new Page(OK, Map.of(Page.TYPE, type), Bytes.wrap(file.readAllBytes()))
                    .with("Cache-Control", "no-cache") // a browser must not mix the files of two versions
                    .with("Content-Security-Policy", POLICY)
                    .with("Referrer-Policy", "no-referrer")
                    .with("X-Content-Type-Options", "nosniff")
                    .with("X-Frame-Options", "DENY");
            loaded.put(name, page);
            return page;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
