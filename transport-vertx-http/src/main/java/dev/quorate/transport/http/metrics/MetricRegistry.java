/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.metrics;

import dev.quorate.api.platform.Metrics;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;
import org.apiguardian.api.API;

/**
 * Metrics in the text format of Prometheus, with exactly the names of their registration.
 *
 * <p>The Prometheus library appends {@code _total} to all counters, but etcd has counters without it. This class
 * therefore keeps the counters and writes their text itself. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class MetricRegistry implements Metrics {
    private final ConcurrentSkipListMap<String, Family> families = new ConcurrentSkipListMap<>();
    private final Queue<Runnable> pending = new ConcurrentLinkedQueue<>();
    private final AtomicInteger scraping = new AtomicInteger();
    private final ProcessMetricsText process = new ProcessMetricsText();
    private final GoRuntimeText runtime = new GoRuntimeText();

    /** Creates a registry with the metrics of the process. */
    public MetricRegistry() {
        beforeFirstRead(() -> FileDescriptors.register(this));
        gauge("promhttp_metric_handler_requests_in_flight", "Current number of scrapes being served.", scraping::get);
        for (String code : List.of("200", "500", "503")) {
            scrapes(code);
        }
    }

    private Counter scrapes(String code) {
        return counter(
                "promhttp_metric_handler_requests_total", "Total number of scrapes by HTTP status code.", "code", code);
    }

    @Override
    public Counter counter(String name, String help, String... labels) {
        return family(name, help, Family.Kind.COUNTER).counter(Labels.of(labels));
    }

    @Override
    public void gauge(String name, String help, DoubleSupplier value, String... labels) {
        family(name, help, Family.Kind.GAUGE).gauge(Labels.of(labels), value);
    }

    @Override
    public void removeGauge(String name, String help, String... labels) {
        family(name, help, Family.Kind.GAUGE).remove(Labels.of(labels));
    }

    @Override
    public void removeSeries(String label, Predicate<String> values) {
        Predicate<String> selected = Labels.having(label, values);
        families.values().forEach(family -> family.removeIf(selected));
    }

    @Override
    public Histogram histogram(String name, String help, double[] buckets, String... labels) {
        return family(name, help, Family.Kind.HISTOGRAM).histogram(Labels.of(labels), buckets);
    }

    @Override
    public void beforeFirstRead(Runnable registration) {
        pending.add(registration);
    }

    private Family family(String name, String help, Family.Kind kind) {
        Family family = families.computeIfAbsent(name, unknown -> new Family(name, help, kind));
        if (family.kind() != kind) {
            throw new IllegalArgumentException(name + " is a " + family.kind() + " already, not a " + kind);
        }
        return family;
    }

    /** Holds the lock until all metrics are registered, because no concurrent reader may miss a metric. */
    private synchronized void register() {
        for (Runnable next = pending.poll(); next != null; next = pending.poll()) {
            next.run();
        }
    }

    /**
     * Returns all metrics in Prometheus' text format.
     *
     * @return metric families sorted by name, followed by those of the process
     */
    public String text() {
        scraping.incrementAndGet();
        try {
            register();
            TextFormat text = new TextFormat();
            families.values().forEach(family -> family.write(text));
            runtime.write(text);
            String all = text + process.text() + LinuxProcessText.text();
            scrapes("200").add(1);
            return all;
        } finally {
            scraping.decrementAndGet();
        }
    }
}
