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
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.function.DoubleSupplier;
import java.util.stream.DoubleStream;

/**
 * The metrics of a member as meters, with etcd's names. Registries are bound later, so that the store does not depend
 * on them and a meter of the application may depend on the store. Counters include what came before; histograms do not.
 */
final class MicrometerMetrics implements Metrics, MeterBinder {
    private record Series(String name, Tags tags) {}

    private final CompositeMeterRegistry meters = new CompositeMeterRegistry();

    // Micrometer refers to the sources of values only weakly, and warns if one is registered twice.
    private final Map<Series, DoubleAdder> counters = new ConcurrentHashMap<>();
    private final Map<Series, DoubleSupplier> gauges = new ConcurrentHashMap<>();

    @Override
    public void bindTo(MeterRegistry registry) {
        meters.add(registry);
    }

    @Override
    public Counter counter(String name, String help, String... labels) {
        DoubleAdder sum = counters.computeIfAbsent(new Series(name, Tags.of(labels)), series -> {
            DoubleAdder first = new DoubleAdder();
            FunctionCounter.builder(name, first, DoubleAdder::sum)
                    .description(help)
                    .tags(labels)
                    .register(meters);
            return first;
        });
        return sum::add;
    }

    @Override
    public void gauge(String name, String help, DoubleSupplier value, String... labels) {
        Series series = new Series(name, Tags.of(labels));
        if (gauges.put(series, value) == null) {
            Gauge.builder(
                            name,
                            gauges,
                            latest -> latest.getOrDefault(series, value).getAsDouble())
                    .description(help)
                    .tags(labels)
                    .register(meters);
        }
    }

    @Override
    public Histogram histogram(String name, String help, double[] buckets, String... labels) {
        DoubleStream bounds = Arrays.stream(buckets).filter(bound -> bound > 0);
        if (name.endsWith("_seconds")) { // a summary would round each value up to a whole second
            Timer timer = Timer.builder(name)
                    .description(help)
                    .tags(labels)
                    .serviceLevelObjectives(bounds.mapToObj(bound -> Duration.ofNanos(nanos(bound)))
                            .toArray(Duration[]::new))
                    .register(meters);
            return seconds -> timer.record(nanos(seconds), TimeUnit.NANOSECONDS);
        }
        return DistributionSummary.builder(name)
                .description(help)
                .tags(labels)
                .serviceLevelObjectives(bounds.toArray())
                .register(meters)::record;
    }

    private static long nanos(double seconds) {
        return Math.round(seconds * 1e9);
    }
}
