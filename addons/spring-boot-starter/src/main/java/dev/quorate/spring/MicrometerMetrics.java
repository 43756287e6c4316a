/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.api.platform.Metrics;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;

/**
 * The metrics of a member as meters, with etcd's names. Registries are bound later, so that the store does not depend
 * on them and a meter of the application may depend on the store. Counters include earlier values; histograms do not.
 */
final class MicrometerMetrics implements Metrics, MeterBinder {
    private record Series(String name, Tags tags) {}

    // Not a CompositeMeterRegistry, which warns if it gets a registry after its meters.
    private final List<MeterRegistry> registries = new ArrayList<>();
    private final Map<Series, MeterBinder> meters = new LinkedHashMap<>();

    // Micrometer refers to the sources of values only weakly, and warns if one is registered twice.
    private final Map<Series, DoubleAdder> counters = new ConcurrentHashMap<>();
    private final Map<Series, DoubleSupplier> gauges = new ConcurrentHashMap<>();
    private final Map<Series, Histogram> histograms = new ConcurrentHashMap<>();

    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        if (!registries.contains(registry)) {
            registries.add(registry);
            meters.values().forEach(meter -> meter.bindTo(registry));
        }
    }

    private synchronized void add(Series series, MeterBinder meter) {
        meters.put(series, meter);
        registries.forEach(meter::bindTo);
    }

    @Override
    public Counter counter(String name, String help, String... labels) {
        DoubleAdder sum = counters.computeIfAbsent(new Series(name, Tags.of(labels)), series -> {
            DoubleAdder first = new DoubleAdder();
            add(
                    series,
                    FunctionCounter.builder(name, first, DoubleAdder::sum)
                            .description(help)
                            .tags(series.tags())::register);
            return first;
        });
        return sum::add;
    }

    @Override
    public void gauge(String name, String help, DoubleSupplier value, String... labels) {
        Series series = new Series(name, Tags.of(labels));
        if (gauges.put(series, value) == null) {
            add(
                    series,
                    Gauge.builder(
                                    name,
                                    gauges,
                                    latest -> latest.getOrDefault(series, value).getAsDouble())
                            .description(help)
                            .tags(series.tags())::register);
        }
    }

    @Override
    public void removeGauge(String name, String help, String... labels) {
        remove(gauges, new Series(name, Tags.of(labels)));
    }

    @Override
    public void removeSeries(String label, Predicate<String> values) {
        for (Map<Series, ?> kind : List.of(counters, gauges, histograms)) {
            kind.keySet().stream()
                    .filter(series -> series.tags().stream()
                            .anyMatch(tag -> tag.getKey().equals(label) && values.test(tag.getValue())))
                    .forEach(series -> remove(kind, series));
        }
    }

    private void remove(Map<Series, ?> kind, Series series) {
        kind.remove(series); // outside the monitor, which a registration acquires while it locks the map
        synchronized (this) {
            meters.remove(series);
            registries.forEach(registry ->
                    registry.find(series.name()).tags(series.tags()).meters().forEach(registry::remove));
        }
    }

    @Override
    public Histogram histogram(String name, String help, double[] buckets, String... labels) {
        return histograms.computeIfAbsent(new Series(name, Tags.of(labels)), series -> {
            double[] bounds = Arrays.stream(buckets).filter(bound -> bound > 0).toArray();
            List<Histogram> copies = new CopyOnWriteArrayList<>();
            add(series, registry -> copies.add(register(series, help, bounds, registry)));
            return value -> copies.forEach(copy -> copy.observe(value));
        });
    }

    private static Histogram register(Series series, String help, double[] bounds, MeterRegistry registry) {
        if (series.name().endsWith("_seconds")) { // a summary would round each value up to a whole second
            Timer timer = Timer.builder(series.name())
                    .description(help)
                    .tags(series.tags())
                    .serviceLevelObjectives(Arrays.stream(bounds)
                            .mapToObj(bound -> Duration.ofNanos(nanos(bound)))
                            .toArray(Duration[]::new))
                    .register(registry);
            return seconds -> timer.record(nanos(seconds), TimeUnit.NANOSECONDS);
        }
        return DistributionSummary.builder(series.name())
                .description(help)
                .tags(series.tags())
                .serviceLevelObjectives(bounds)
                .register(registry)::record;
    }

    private static long nanos(double seconds) {
        return Math.round(seconds * 1e9);
    }
}
