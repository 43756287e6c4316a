/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.platform.Metrics;
import dev.quorate.wire.rpc.RpcCounters;
import io.grpc.Metadata;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts calls of one type by the API version of the client. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/v3rpc/interceptor.go}.
 */
final class ClientVersionCounters {
    private static final String UNKNOWN = "unknown";

    /** Clients choose their version freely. Further versions are counted as unknown. */
    private static final int VERSIONS_MAX = 100;

    /** Longer versions are counted as unknown, since a label is kept forever. */
    private static final int VERSION_CHARS_MAX = 64;

    private final Metrics metrics;
    private final String type;
    private final Map<String, Metrics.Counter> counters = new ConcurrentHashMap<>();
    private final Metrics.Counter unknown;

    /** @param type {@code unary} or {@code stream} */
    ClientVersionCounters(Metrics metrics, String type) {
        this.metrics = metrics;
        this.type = type;
        this.unknown = counter(UNKNOWN);
    }

    private Metrics.Counter counter(String version) {
        return RpcCounters.clientRequests(metrics, type, version);
    }

    void count(Metadata headers) {
        ClientVersion version = headers.get(ClientVersion.KEY);
        if (version == null || version.isUtf8()) {
            (version == null ? unknown : of(version.text())).add(1);
        }
    }

    private Metrics.Counter of(String version) {
        Metrics.Counter known = counters.get(version);
        if (known != null) {
            return known;
        }
        return counters.size() < VERSIONS_MAX && version.length() <= VERSION_CHARS_MAX
                ? counters.computeIfAbsent(version, this::counter)
                : unknown;
    }
}
