/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.metrics;

import dev.quorate.api.platform.Metrics;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** All samples of one metric name. Thread-safe. */
final class Family {
    /** Type of a metric. */
    enum Kind {
        COUNTER,
        GAUGE,
        HISTOGRAM;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** One line of output or, for a histogram, several. */
    private interface Sample {
        void write(TextFormat text, String name, String labels);
    }

    private final String name;
    private final String help;
    private final Kind kind;
    private final ConcurrentSkipListMap<String, Sample> samples = new ConcurrentSkipListMap<>();
    private @Nullable List<String> labelNames;

    Family(String name, String help, Kind kind) {
        this.name = name;
        this.help = help;
        this.kind = kind;
    }

    Kind kind() {
        return kind;
    }

    Metrics.Counter counter(Labels labels) {
        check(labels);
        return (CounterSample) samples.computeIfAbsent(labels.text(), none -> new CounterSample(new DoubleAdder()));
    }

    void gauge(Labels labels, DoubleSupplier value) {
        check(labels);
        samples.put(labels.text(), (text, shown, with) -> text.sample(shown, with, value.getAsDouble()));
    }

    void remove(Labels labels) {
        samples.remove(labels.text());
    }

    void removeIf(Predicate<String> labelsText) {
        samples.keySet().removeIf(labelsText);
    }

    Metrics.Histogram histogram(Labels labels, double[] buckets) {
        check(labels);
        return (HistogramSample) samples.computeIfAbsent(labels.text(), none -> new HistogramSample(buckets));
    }

    private synchronized void check(Labels labels) {
        List<String> known = labelNames;
        if (known == null) {
            labelNames = labels.names();
        } else if (!known.equals(labels.names())) {
            throw new IllegalArgumentException(name + " has the labels " + known + ", not " + labels.names());
        }
    }

    void write(TextFormat text) {
        if (samples.isEmpty()) {
            return;
        }
        text.head(name, help, kind.toString());
        samples.forEach((labels, sample) -> sample.write(text, name, labels));
    }

    /**
     * A member registers hundreds of counters at start-up, so they have to be cheaper than those of the Prometheus
     * library.
     */
    private record CounterSample(DoubleAdder sum) implements Sample, Metrics.Counter {
        @Override
        public void add(double amount) {
            sum.add(amount);
        }

        @Override
        public void write(TextFormat text, String name, String labels) {
            text.sample(name, labels, sum.sum());
        }
    }

    /** Cheaper than that of the Prometheus library, because each request updates several. */
    private static final class HistogramSample implements Sample, Metrics.Histogram {
        private final double[] bounds;
        private final LongAdder[] counts; // the last one is for values above all bounds
        private final DoubleAdder sum = new DoubleAdder();

        HistogramSample(double[] bounds) {
            this.bounds = bounds.clone();
            this.counts = new LongAdder[bounds.length + 1];
            Arrays.setAll(counts, bucket -> new LongAdder());
        }

        @Override
        public void observe(double value) {
            int bucket = 0;
            while (bucket < bounds.length && value > bounds[bucket]) {
                bucket++;
            }
            counts[bucket].increment();
            sum.add(value);
        }

        @Override
        public void write(TextFormat text, String name, String labels) {
            String others = labels.isEmpty() ? "" : labels + ",";
            long below = 0;
            for (int i = 0; i < counts.length; i++) {
                below += counts[i].sum();
                String bound = TextFormat.number(i < bounds.length ? bounds[i] : Double.POSITIVE_INFINITY);
                text.count(name + "_bucket", others + "le=\"" + bound + '"', below);
            }
            text.sample(name + "_sum", labels, sum.sum());
            text.count(name + "_count", labels, below);
        }
    }
}
