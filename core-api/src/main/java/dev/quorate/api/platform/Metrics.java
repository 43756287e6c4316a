/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import java.util.function.DoubleSupplier;
import java.util.function.Predicate;
import org.apiguardian.api.API;

/**
 * Registry of metrics. Names, labels and buckets are those of etcd.
 *
 * <p>Registering the same name with the same labels again returns the same instrument. Instruments are thread-safe and
 * cheap enough for the request path.
 */
@API(status = API.Status.STABLE)
public interface Metrics {
    /** Registry that discards all values. */
    @SuppressWarnings("ClassInitializationDeadlock") // no other code refers to NoMetrics
    Metrics NONE = new NoMetrics();

    /** Counter that never decreases. */
    interface Counter {
        /**
         * Increases the counter.
         *
         * @param amount amount, not negative
         */
        void add(double amount);
    }

    /** Distribution of values. */
    interface Histogram {
        /**
         * Records a value.
         *
         * @param value value in the unit that the metric name states
         */
        void observe(double value);
    }

    /**
     * Registers a counter.
     *
     * @param name full name
     * @param help description
     * @param labels label names and values, alternating
     */
    Counter counter(String name, String help, String... labels);

    /**
     * Registers a gauge.
     *
     * @param name full name
     * @param help description
     * @param value returns the current value; called on any thread, must not block
     * @param labels label names and values, alternating
     */
    void gauge(String name, String help, DoubleSupplier value, String... labels);

    /** Removes the gauge with a name and labels. Unless this is overridden, the gauge stays and becomes NaN. */
    default void removeGauge(String name, String help, String... labels) {
        gauge(name, help, () -> Double.NaN, labels);
    }

    /**
     * Removes the counters, gauges and histograms that have a label with certain values, such as the IDs of removed
     * members. Unless this is overridden, they stay.
     *
     * @param label name of the label
     * @param values selects the values; called only during this call
     */
    default void removeSeries(String label, Predicate<String> values) {}

    /**
     * Registers a histogram.
     *
     * @param name full name
     * @param help description
     * @param buckets upper bounds of the buckets, ascending
     * @param labels label names and values, alternating
     */
    Histogram histogram(String name, String help, double[] buckets, String... labels);

    /**
     * Defers the registration of metrics until the registry is first read, which shortens the start. Only for metrics
     * whose values are still zero.
     *
     * @param registration registers the metrics; called once, before the first read or at once
     */
    default void beforeFirstRead(Runnable registration) {
        registration.run();
    }

    /**
     * Returns a registry that records each value in this one and in another.
     *
     * @param other the second receiver
     * @return a registry that a member can show on its metrics page, if it can show this one
     */
    default Metrics and(Metrics other) {
        return new BothMetrics(this, other);
    }

    /**
     * Returns the bucket bounds {@code start * factor^n}.
     *
     * @param start first bound
     * @param factor ratio of consecutive bounds
     */
    static double[] exponentialBuckets(double start, double factor, int count) {
        double[] bounds = new double[count];
        double bound = start;
        for (int i = 0; i < count; i++) {
            bounds[i] = bound;
            bound *= factor;
        }
        return bounds;
    }
}
