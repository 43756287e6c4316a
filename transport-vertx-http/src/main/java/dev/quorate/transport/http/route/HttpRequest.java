/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import dev.quorate.api.inbound.Caller;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * Request of a client.
 *
 * @param method such as {@code GET}
 * @param path decoded by {@link dev.quorate.api.bytes.LosslessUtf8}; outside the v2 API, a path with an encoded slash
 *     stays encoded
 * @param query parameters of the URL
 * @param headers values by name, without regard to the case of the name
 * @param body not read yet. The server closes it after the reply; a handler that streams a reply can read it meanwhile
 * @param caller identity of the client, for {@code Services.as}
 * @param disconnected completes if the client disconnects before it has the whole reply. Handlers that wait for
 *     something use it to stop waiting
 */
@API(status = API.Status.INTERNAL)
public record HttpRequest(
        String method,
        String path,
        Query query,
        Map<String, List<String>> headers,
        Body body,
        Caller caller,
        CompletableFuture<Void> disconnected) {
    /** Copies the headers into a map that ignores the case of names. */
    public HttpRequest {
        Map<String, List<String>> anyCase = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        anyCase.putAll(headers);
        headers = Collections.unmodifiableMap(anyCase);
    }

    /**
     * Returns a header.
     *
     * @param name of any case
     * @return its first value
     */
    public Optional<String> header(String name) {
        return headers.getOrDefault(name, List.of()).stream().findFirst();
    }
}
