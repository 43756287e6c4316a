/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.platform.Metrics;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;

/**
 * Metrics of the proxy, with the names and types of etcd. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/grpcproxy/metrics.go}.
 */
final class ProxyMetrics {
    private static final String PREFIX = "etcd_grpc_proxy_";

    private final Metrics metrics;
    private final AtomicLong hits = new AtomicLong();
    private final AtomicLong misses = new AtomicLong();
    private final Metrics.Counter sharedEvents;

    ProxyMetrics(Metrics metrics) {
        this.metrics = metrics;
        metrics.gauge(PREFIX + "cache_hits_total", "Total number of cache hits", hits::get);
        metrics.gauge(PREFIX + "cache_misses_total", "Total number of cache misses", misses::get);
        sharedEvents = metrics.counter(PREFIX + "events_coalescing_total", "Total number of events coalescing");
    }

    void watchCache(KvCache cache) {
        metrics.gauge(PREFIX + "cache_keys_total", "Total number of keys/ranges cached", cache::size);
    }

    void watchWatchers(IntSupplier shared) {
        metrics.gauge(
                PREFIX + "watchers_coalescing_total", "Total number of current watchers coalescing", shared::getAsInt);
    }

    void hit() {
        hits.incrementAndGet();
    }

    void miss() {
        misses.incrementAndGet();
    }

    /** Called for each response that several watchers have received, with the number of watchers minus one. */
    void shared(int watchers) {
        sharedEvents.add(watchers);
    }
}
