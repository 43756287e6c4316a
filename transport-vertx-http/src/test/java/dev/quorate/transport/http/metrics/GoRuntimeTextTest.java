/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class GoRuntimeTextTest {
    private final MetricRegistry metrics = new MetricRegistry();

    /** Fails if a series appears twice. */
    private Map<String, Double> scrape() {
        return metrics.text()
                .lines()
                .filter(line -> line.startsWith("go_") || line.startsWith("etcd_"))
                .map(line -> line.split(" "))
                .collect(Collectors.toMap(words -> words[0], words -> Double.parseDouble(words[1])));
    }

    private double value(String name) {
        return Objects.requireNonNull(scrape().get(name), name);
    }

    @Test
    void keepsTheAllocationsOfAThreadThatHasEnded() throws InterruptedException {
        int size = 64 << 20;
        double before = value("go_memstats_alloc_bytes_total");
        List<byte[]> kept = new ArrayList<>();
        Thread thread = new Thread(() -> {
            kept.add(new byte[size]);
            scrape();
        });
        thread.start();
        thread.join();

        assertThat(value("go_memstats_alloc_bytes_total")).isGreaterThan(before + size);
        assertThat(value("go_memstats_heap_inuse_bytes")).isGreaterThan(kept.get(0).length);
    }

    @Test
    void countsCollections() {
        double before = value("go_gc_duration_seconds_count");

        ManagementFactory.getMemoryMXBean().gc();

        assertThat(value("go_gc_duration_seconds_count")).isGreaterThan(before);
        assertThat(value("go_memstats_last_gc_time_seconds"))
                .isGreaterThan(ManagementFactory.getRuntimeMXBean().getStartTime() / 1000.0);
    }

    @Test
    void showsOnlyMeasuredValues() {
        assertThat(scrape()).doesNotContainKey("etcd_debugging_store_watchers").doesNotContainValue(Double.NaN);

        metrics.gauge("etcd_debugging_store_watchers", "Watchers.", () -> 3);

        assertThat(value("etcd_debugging_store_watchers")).isEqualTo(3);
    }
}
