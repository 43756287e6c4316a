/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;

/** Records each value in two registries. */
record BothMetrics(Metrics first, Metrics second) implements Metrics {
    @Override
    public Counter counter(String name, String help, String... labels) {
        Counter one = first.counter(name, help, labels);
        Counter other = second.counter(name, help, labels);
        return amount -> {
            one.add(amount);
            other.add(amount);
        };
    }

    @Override
    public void gauge(String name, String help, DoubleSupplier value, String... labels) {
        first.gauge(name, help, value, labels);
        second.gauge(name, help, value, labels);
    }

    @Override
    public void removeGauge(String name, String help, String... labels) {
        first.removeGauge(name, help, labels);
        second.removeGauge(name, help, labels);
    }

    @Override
    public void removeSeries(String label, Predicate<String> values) {
        first.removeSeries(label, values);
        second.removeSeries(label, values);
    }

    @Override
    public Histogram histogram(String name, String help, double[] buckets, String... labels) {
        Histogram one = first.histogram(name, help, buckets, labels);
        Histogram other = second.histogram(name, help, buckets, labels);
        return value -> {
            one.observe(value);
            other.observe(value);
        };
    }

    @Override
    public void beforeFirstRead(Runnable registration) {
        AtomicBoolean begun = new AtomicBoolean();
        Runnable once = () -> {
            if (!begun.getAndSet(true)) {
                registration.run();
            }
        };
        first.beforeFirstRead(once);
        second.beforeFirstRead(once);
    }
}
