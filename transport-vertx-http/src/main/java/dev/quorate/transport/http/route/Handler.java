/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** Answers the requests for a path. Thread-safe. */
@FunctionalInterface
@API(status = API.Status.INTERNAL)
public interface Handler {
    /**
     * Answers a request. Must not block the calling thread, which is an event loop.
     *
     * @return the reply. If it fails, the client gets status 500
     */
    CompletableFuture<? extends Reply> handle(HttpRequest request);

    /**
     * Returns a handler that accepts only one method and answers requests with others with status 405.
     *
     * @param method such as {@code GET}
     */
    static Handler only(String method, Handler handler) {
        return request -> request.method().equals(method)
                ? handler.handle(request)
                : CompletableFuture.completedFuture(Page.methodNotAllowed(method));
    }
}
