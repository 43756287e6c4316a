/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.platform.Metrics;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/**
 * Counts the requests for keys that this member has served, for {@code /v2/stats/store} and as metrics. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code v2store/stats.go}, {@code v2store/metrics.go}.
 */
final class StoreStats {
    private static final String PREFIX = "etcd_debugging_store_";

    /** Kinds of requests, in the order of the response. */
    enum Operation {
        GET("gets", "get"),
        SET("sets", "set"),
        DELETE("delete", "delete"),
        UPDATE("update", "update"),
        CREATE("create", "create"),
        COMPARE_AND_SWAP("compareAndSwap", "compareAndSwap"),
        COMPARE_AND_DELETE("compareAndDelete", "compareAndDelete");

        final String text;
        final String label;

        Operation(String text, String label) {
            this.text = text;
            this.label = label;
        }
    }

    private final LongAdder[] successes = counters();
    private final LongAdder[] failures = counters();
    private final LongAdder expirations = new LongAdder();
    private final AtomicInteger watchers = new AtomicInteger();
    private final Metrics.Counter[] requestMetrics;
    private final Metrics.Counter recursiveReadMetric;
    private final Metrics.Counter expirationMetric;
    private final Metrics.Counter watchMetric;

    StoreStats(Metrics metrics) {
        requestMetrics = Stream.of(Operation.values())
                .map(operation -> requests(metrics, operation == Operation.GET ? "reads" : "writes", operation.label))
                .toArray(Metrics.Counter[]::new);
        recursiveReadMetric = requests(metrics, "reads", "getRecursive");
        expirationMetric = metrics.counter(PREFIX + "expires_total", "Number of expirations sent to v2 watchers.");
        watchMetric = metrics.counter(PREFIX + "watch_requests_total", "Number of v2 watch requests.");
        metrics.gauge(PREFIX + "watchers", "Number of active v2 watchers.", watchers::get);
    }

    private static Metrics.Counter requests(Metrics metrics, String kind, String action) {
        return metrics.counter(
                PREFIX + kind + "_total", "Number of v2 " + kind + " served by this member.", "action", action);
    }

    private static LongAdder[] counters() {
        return Stream.generate(LongAdder::new).limit(Operation.values().length).toArray(LongAdder[]::new);
    }

    void count(Operation operation, boolean recursive, boolean success) {
        (success ? successes : failures)[operation.ordinal()].increment();
        (operation == Operation.GET && recursive ? recursiveReadMetric : requestMetrics[operation.ordinal()]).add(1);
    }

    /** Called when a watcher has received an expiration. */
    void countExpiration() {
        expirations.increment();
        expirationMetric.add(1);
    }

    void watcherAdded() {
        watchers.incrementAndGet();
        watchMetric.add(1);
    }

    void watcherRemoved() {
        watchers.decrementAndGet();
    }

    String json() {
        StringBuilder json = new StringBuilder("{");
        for (Operation operation : Operation.values()) {
            json.append('"').append(operation.text).append("Success\":").append(successes[operation.ordinal()].sum());
            json.append(",\"").append(operation.text).append("Fail\":").append(failures[operation.ordinal()].sum());
            json.append(',');
        }
        return json.append("\"expireCount\":")
                .append(expirations.sum())
                .append(",\"watchers\":")
                .append(watchers.get())
                .append('}')
                .toString();
    }
}
