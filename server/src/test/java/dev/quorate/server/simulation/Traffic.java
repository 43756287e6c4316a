/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.rpc.Method;
import java.util.Map;
import java.util.TreeMap;

/** The requests of a client, including those on streams, and the bytes of its requests and responses. */
final class Traffic {
    private final Map<String, Long> requests = new TreeMap<>(); // by method
    private long bytes;

    void countRequest(Method<?, ?> method, Bytes request) {
        requests.merge(method.name().substring(method.name().indexOf('/') + 1), 1L, Long::sum);
        bytes += request.length();
    }

    void countResponse(Bytes response) {
        bytes += response.length();
    }

    long requests() {
        return requests.values().stream().mapToLong(Long::longValue).sum();
    }

    long bytes() {
        return bytes;
    }

    Traffic copy() {
        Traffic copy = new Traffic();
        copy.requests.putAll(requests);
        copy.bytes = bytes;
        return copy;
    }

    @Override
    public String toString() {
        return bytes + " bytes, " + requests() + " requests " + requests;
    }
}
