/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.platform.Metrics;
import dev.quorate.transport.http.metrics.MetricRegistry;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;
import org.apiguardian.api.API;

/** Metrics in the text format of Prometheus, with exactly the names of their registration. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class PrometheusMetrics implements Metrics {
    private final MetricRegistry registry;
    private final Metrics receiver;

    /** Creates a registry with the metrics of the process. */
    public PrometheusMetrics() {
        registry = new MetricRegistry();
        receiver = registry;
    }

    private PrometheusMetrics(MetricRegistry registry, Metrics receiver) {
        this.registry = registry;
        this.receiver = receiver;
    }

    @Override
    public Metrics and(Metrics other) {
        return new PrometheusMetrics(registry, receiver.and(other));
    }

    @Override
    public Counter counter(String name, String help, String... labels) {
        return receiver.counter(name, help, labels);
    }

    @Override
    public void gauge(String name, String help, DoubleSupplier value, String... labels) {
        receiver.gauge(name, help, value, labels);
    }

    @Override
    public void removeGauge(String name, String help, String... labels) {
        receiver.removeGauge(name, help, labels);
    }

    @Override
    public void removeSeries(String label, Predicate<String> values) {
        receiver.removeSeries(label, values);
    }

    @Override
    public Histogram histogram(String name, String help, double[] buckets, String... labels) {
        return receiver.histogram(name, help, buckets, labels);
    }

    @Override
    public void beforeFirstRead(Runnable registration) {
        receiver.beforeFirstRead(registration);
    }

    /**
     * Returns all metrics in Prometheus' text format.
     *
     * @return metric families sorted by name, followed by those of the process
     */
    public String text() {
        return registry.text();
    }
}
