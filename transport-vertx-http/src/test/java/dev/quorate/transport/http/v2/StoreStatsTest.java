/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.transport.http.PrometheusMetrics;
import org.junit.jupiter.api.Test;

/** Metrics of the v2 API. */
class StoreStatsTest {
    @Test
    void countsWithTheNamesAndLabelsOfEtcd() {
        PrometheusMetrics metrics = new PrometheusMetrics();
        StoreStats stats = new StoreStats(metrics);

        stats.count(StoreStats.Operation.GET, true, true);
        stats.count(StoreStats.Operation.DELETE, true, false);
        stats.watcherAdded();
        stats.watcherAdded();
        stats.countExpiration();
        stats.watcherRemoved();

        assertThat(metrics.text().lines())
                .contains(
                        "etcd_debugging_store_reads_total{action=\"get\"} 0",
                        "etcd_debugging_store_reads_total{action=\"getRecursive\"} 1",
                        "etcd_debugging_store_writes_total{action=\"delete\"} 1",
                        "etcd_debugging_store_expires_total 1",
                        "etcd_debugging_store_watch_requests_total 2",
                        "etcd_debugging_store_watchers 1");
    }
}
