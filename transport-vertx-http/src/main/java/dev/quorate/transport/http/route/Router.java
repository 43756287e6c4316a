/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.text.FailureText;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Finds the handler of a request. Paths that are not in their shortest form are redirected, as by Go's
 * {@code ServeMux}. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Router {
    private static final int NOT_FOUND = 404;
    private static final int CONTENT_TOO_LARGE = 413;

    private final Map<String, Handler> routes = new HashMap<>();
    private final int routeLengthMax;

    /**
     * Creates a router.
     *
     * @param sets served APIs
     * @throws IllegalArgumentException if two of them have the same path
     */
    public Router(List<RouteSet> sets) {
        for (RouteSet set : sets) {
            set.routes().forEach((path, handler) -> {
                if (routes.put(path, handler) != null) {
                    throw new IllegalArgumentException("two routes for " + path);
                }
            });
        }
        routeLengthMax = routes.keySet().stream().mapToInt(String::length).max().orElse(0);
    }

    /**
     * Answers a request.
     *
     * @param method such as {@code GET}
     * @param target target of the request line, as the client sent it
     * @param headers values by name
     * @param body not read yet
     * @param caller identity of the client
     * @param disconnected completes if the client disconnects before it has the whole reply
     * @return the reply. Fails only on unexpected errors, never because of an invalid request
     */
    public CompletableFuture<? extends Reply> serve(
            String method,
            String target,
            Map<String, List<String>> headers,
            Body body,
            Caller caller,
            CompletableFuture<Void> disconnected) {
        if (method.equals("OPTIONS")) {
            return completed(Page.empty());
        }
        if (method.equals("CONNECT")) { // the target is a host and not a path
            return completed(notFound());
        }
        Target parsed;
        try {
            parsed = Target.of(target);
        } catch (IllegalArgumentException e) {
            return completed(Page.badRequest("400 Bad Request"));
        }
        String redirect = parsed.redirect();
        if (redirect != null) {
            return completed(Page.redirect(redirect, hasBody(method)));
        }
        if (!routes.containsKey(parsed.path()) && routes.containsKey(parsed.path() + "/")) {
            return completed(Page.redirect(Target.location(parsed.path() + "/", target), hasBody(method)));
        }
        Handler handler = find(parsed.path());
        if (handler == null) {
            return completed(notFound());
        }
        HttpRequest request =
                new HttpRequest(method, parsed.path(), parsed.query(), headers, body, caller, disconnected);
        return handler.handle(request).<Reply>thenApply(reply -> reply).exceptionally(Router::replyTo);
    }

    /** Returns whether a redirect links to its target in the body. */
    private static boolean hasBody(String method) {
        return method.equals("GET") || method.equals("HEAD");
    }

    /** Returns the handler of the longest matching route. Looks no further into the path than a route can reach. */
    private @Nullable Handler find(String path) {
        Handler exact = routes.get(path);
        if (exact != null) {
            return exact;
        }
        Handler above = null;
        for (int slash = 0;
                slash >= 0 && slash < Math.min(routeLengthMax, path.length());
                slash = path.indexOf('/', slash + 1)) {
            above = routes.getOrDefault(path.substring(0, slash + 1), above);
        }
        return above;
    }

    private static Reply replyTo(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof BodyTooLargeException tooLarge) {
            return Page.error(CONTENT_TOO_LARGE, FailureText.of(tooLarge));
        }
        throw failure instanceof CompletionException known ? known : new CompletionException(failure);
    }

    public static Page notFound() {
        return Page.error(NOT_FOUND, "404 page not found");
    }

    private static CompletableFuture<Page> completed(Page page) {
        return CompletableFuture.completedFuture(page);
    }
}
