/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Limits the connections of a metrics port. A new connection replaces the one that has been idle longest, so that idle
 * clients cannot lock probes out. Confined to the event loop.
 */
final class MetricsConnections {
    /** A few probes and scrapers use the port. The limit keeps file descriptors free for clients of the member. */
    static final int CONNECTIONS_MAX = 256;

    /** Latest response of each connection, or null before its first request; the least recently used comes first. */
    private final Map<HttpConnection, @Nullable HttpServerResponse> responses = new LinkedHashMap<>();

    /** Called for a new connection. It is closed itself only if all older ones wait for a response. */
    void opened(HttpConnection connection) {
        responses.put(connection, null);
        connection.closeHandler(closed -> responses.remove(connection));
        if (responses.size() > CONNECTIONS_MAX) {
            HttpConnection idle = responses.entrySet().stream()
                    .filter(entry ->
                            entry.getValue() == null || entry.getValue().ended())
                    .findFirst()
                    .orElseThrow()
                    .getKey();
            responses.remove(idle);
            idle.close();
        }
    }

    /** Called for each request. */
    void used(HttpServerRequest request) {
        if (responses.keySet().remove(request.connection())) {
            responses.put(request.connection(), request.response());
        }
    }
}
