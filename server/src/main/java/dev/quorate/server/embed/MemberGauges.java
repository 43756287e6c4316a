/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.api.platform.Metrics;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Tracks the gauges of a member in a registry that outlives it. A gauge with the id of a former member would report it
 * forever, and keep its key index in memory. Thread-safe.
 */
final class MemberGauges implements Metrics {
    private record Series(String name, String help, List<String> labels) {}

    private final Metrics receiver;
    private final Set<Series> gauges = ConcurrentHashMap.newKeySet();

    MemberGauges(Metrics receiver) {
        this.receiver = receiver;
    }

    /** Removes all gauges, and returns this registry for the next member. */
    Metrics cleared() {
        gauges.forEach(each -> removeGauge(each.name, each.help, each.labels.toArray(String[]::new)));
        return this;
    }

    @Override
    public void gauge(String name, String help, DoubleSupplier value, String... labels) {
        gauges.add(new Series(name, help, List.of(labels)));
        receiver.gauge(name, help, value, labels);
    }

    @Override
    public void removeGauge(String name, String help, String... labels) {
        gauges.remove(new Series(name, help, List.of(labels)));
        receiver.removeGauge(name, help, labels);
    }

    @Override
    public void removeSeries(String label, Predicate<String> values) {
        gauges.removeIf(each -> IntStream.range(0, each.labels.size() / 2)
                .anyMatch(i -> each.labels.get(2 * i).equals(label) && values.test(each.labels.get(2 * i + 1))));
        receiver.removeSeries(label, values);
    }

    @Override
    public Counter counter(String name, String help, String... labels) {
        return receiver.counter(name, help, labels);
    }

    @Override
    public Histogram histogram(String name, String help, double[] buckets, String... labels) {
        return receiver.histogram(name, help, buckets, labels);
    }

    @Override
    public void beforeFirstRead(Runnable registration) {
        receiver.beforeFirstRead(registration);
    }
}
