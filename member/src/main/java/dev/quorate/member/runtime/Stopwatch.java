/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/** Measures the duration of an operation in a histogram, in seconds. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class Stopwatch {
    private static final double NANOS_PER_SECOND = 1e9;

    private final Clock clock;
    private final Metrics.Histogram seconds;

    public Stopwatch(Clock clock, Metrics metrics, String name, String help, double[] buckets) {
        this.clock = clock;
        this.seconds = metrics.histogram(name, help, buckets);
    }

    /** Starts a measurement. Returns the task that ends it. */
    public Runnable start() {
        long start = clock.monotonicNanos();
        return () -> seconds.observe((clock.monotonicNanos() - start) / NANOS_PER_SECOND);
    }

    public <T> T time(Supplier<T> work) {
        long start = clock.monotonicNanos();
        T result = work.get();
        seconds.observe((clock.monotonicNanos() - start) / NANOS_PER_SECOND);
        return result;
    }
}
