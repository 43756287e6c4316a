/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.metrics;

import com.sun.management.GarbageCollectorMXBean;
import com.sun.management.GcInfo;
import com.sun.management.ThreadMXBean;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.List;

/**
 * Memory, threads and garbage collections of the JVM under the names of the Go runtime ({@code go_*}), which dashboards
 * and alert rules for etcd use. A quantity that the JVM does not have or does not report is left out. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code tests/e2e/metrics_test.go}.
 */
final class GoRuntimeText {
    private static final double MILLIS_PER_SECOND = 1000;

    void write(TextFormat text) {
        text.head("go_info", "Version of the JVM.", "gauge");
        text.sample("go_info", Labels.of("version", "java" + Runtime.version()).text(), 1);
        int threads = ManagementFactory.getThreadMXBean().getThreadCount();
        gauge(text, "go_goroutines", "Number of Java threads.", threads);
        gauge(text, "go_threads", "Number of Java threads.", threads);
        gauge(
                text,
                "go_sched_gomaxprocs_threads",
                "Number of processors that the JVM may use.",
                Runtime.getRuntime().availableProcessors());
        writeMemory(text);
        writeCollections(text);
        if (ManagementFactory.getThreadMXBean() instanceof ThreadMXBean counting
                && counting.isThreadAllocatedMemorySupported()) {
            String name = "go_memstats_alloc_bytes_total";
            text.head(name, "Bytes allocated on the heap, including freed ones.", "counter");
            text.sample(name, "", (double) counting.getTotalThreadAllocatedBytes());
        }
    }

    private static void writeMemory(TextFormat text) {
        MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
        double used = (double) heap.getUsed();
        double committed = (double) heap.getCommitted();
        double other = (double)
                ManagementFactory.getMemoryMXBean().getNonHeapMemoryUsage().getCommitted();
        for (BufferPoolMXBean pool : ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class)) {
            if (pool.getName().equals("direct")) {
                other += (double) pool.getMemoryUsed();
            }
        }
        for (String name :
                List.of("go_memstats_alloc_bytes", "go_memstats_heap_alloc_bytes", "go_memstats_heap_inuse_bytes")) {
            gauge(text, name, "Used bytes of the heap.", used);
        }
        gauge(text, "go_memstats_heap_idle_bytes", "Committed but unused bytes of the heap.", committed - used);
        gauge(text, "go_memstats_heap_sys_bytes", "Committed bytes of the heap.", committed);
        gauge(text, "go_memstats_other_sys_bytes", "Bytes for classes, compiled code and direct buffers.", other);
        gauge(
                text,
                "go_memstats_sys_bytes",
                "Bytes for the heap, classes, compiled code and direct buffers.",
                committed + other);
        gauge(text, "go_gc_gomemlimit_bytes", "Maximum size of the heap.", (double)
                Runtime.getRuntime().maxMemory());
    }

    private static void writeCollections(TextFormat text) {
        long count = 0;
        long millis = 0;
        long lastMillis = 0;
        for (GarbageCollectorMXBean collector : ManagementFactory.getPlatformMXBeans(GarbageCollectorMXBean.class)) {
            count += Math.max(0, collector.getCollectionCount());
            millis += Math.max(0, collector.getCollectionTime());
            GcInfo last = collector.getLastGcInfo();
            if (last != null) {
                lastMillis = Math.max(
                        lastMillis, ManagementFactory.getRuntimeMXBean().getStartTime() + last.getEndTime());
            }
        }
        text.head("go_gc_duration_seconds", "Duration of garbage collections.", "summary");
        text.sample("go_gc_duration_seconds_sum", "", millis / MILLIS_PER_SECOND);
        text.count("go_gc_duration_seconds_count", "", count);
        gauge(
                text,
                "go_memstats_last_gc_time_seconds",
                "End of the last garbage collection, in seconds since 1970.",
                lastMillis / MILLIS_PER_SECOND);
    }

    private static void gauge(TextFormat text, String name, String help, double value) {
        text.head(name, help, "gauge");
        text.sample(name, "", value);
    }
}
