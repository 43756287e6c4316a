/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Metrics of the v2 API and the gRPC proxy. As in etcd, every process has them, and they are zero unless it runs that
 * part.
 *
 * <p>Source: etcd v3.7.1, {@code v2store/metrics.go}, {@code grpcproxy/metrics.go}.
 */
final class OptionalParts {
    private static final SortedMap<String, Family.Kind> METRICS = new TreeMap<>(Map.of(
            "etcd_debugging_store_expires_total", Family.Kind.COUNTER,
            "etcd_debugging_store_watch_requests_total", Family.Kind.COUNTER,
            "etcd_debugging_store_watchers", Family.Kind.GAUGE,
            "etcd_grpc_proxy_cache_hits_total", Family.Kind.GAUGE,
            "etcd_grpc_proxy_cache_keys_total", Family.Kind.GAUGE,
            "etcd_grpc_proxy_cache_misses_total", Family.Kind.GAUGE,
            "etcd_grpc_proxy_events_coalescing_total", Family.Kind.COUNTER,
            "etcd_grpc_proxy_watchers_coalescing_total", Family.Kind.GAUGE));

    private OptionalParts() {}

    /** Writes those metrics that are not among the registered ones. */
    static void writeUnused(TextFormat text, Set<String> registered) {
        METRICS.forEach((name, kind) -> {
            if (!registered.contains(name)) {
                text.head(name, "Not in use in this process.", kind.toString());
                text.sample(name, "", 0);
            }
        });
    }
}
