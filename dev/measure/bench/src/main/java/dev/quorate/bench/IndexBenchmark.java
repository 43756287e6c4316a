/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.mvcc.index.KeyIndex;
import dev.quorate.mvcc.index.VersionIndex;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** Benchmarks of the key index with a million keys of 51 bytes. Each key has been changed once. */
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(
        value = 1,
        jvmArgsAppend = {"-Xms2g", "-Xmx2g"})
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
public class IndexBenchmark {
    private static final int SCANNED = 1000;

    /** The index and its keys. Benchmarks of writes change it further. */
    @State(Scope.Benchmark)
    public static class Million {
        private final Random random = new Random(1);
        private final Bytes[] keys = new Bytes[IndexKeys.COUNT];
        private final long[] created = new long[IndexKeys.COUNT];
        private final VersionIndex.Version version = new VersionIndex.Version();
        private KeyIndex index = new KeyIndex();
        private VersionIndex.View view = index.publish();
        private long main = 1;
        private long filled;

        /** Creates an empty state. */
        public Million() {}

        /** Puts all keys twice, in random order. */
        @Setup(Level.Trial)
        public void fill() {
            for (int number : IndexKeys.order(random)) {
                keys[number] = IndexKeys.key(number, random);
                created[number] = ++main;
                index.put(keys[number], main, 0, main, 1);
                index.publish();
            }
            filled = main;
            for (int number : IndexKeys.order(random)) {
                put(number);
            }
            index.compact(filled, Integer.MAX_VALUE);
            view = index.publish();
        }

        private void put(int number) {
            main++;
            index.put(keys[number], main, 0, created[number], main);
        }

        private Bytes key() {
            return keys[random.nextInt(IndexKeys.COUNT)];
        }
    }

    /** Parameter: number of counted keys. */
    @State(Scope.Benchmark)
    public static class Prefix {
        /** Number of keys that have the prefix. */
        @Param({"100", "10000", "1000000"})
        public int keys;

        private KeyRange range = KeyRange.single(Bytes.EMPTY);

        /** Creates an unset parameter. */
        public Prefix() {}

        /** Creates the range. */
        @Setup
        public void make() {
            range = KeyRange.prefix(IndexKeys.prefixOf(keys));
        }
    }

    /** Parameter: number of puts that are published together. */
    @State(Scope.Benchmark)
    public static class Batch {
        /** Number of puts. */
        @Param({"1", "100"})
        public int puts;

        private int done;

        /** Creates an unset parameter. */
        public Batch() {}
    }

    /** Creates the benchmark. */
    public IndexBenchmark() {}

    /**
     * Finds the current version of a key.
     *
     * @param million the index
     * @return whether the key exists
     */
    @Benchmark
    public boolean get(Million million) {
        return million.view.find(million.key(), million.main, million.version);
    }

    /**
     * Finds the previous version of a key.
     *
     * @param million the index
     * @return whether the key exists
     */
    @Benchmark
    public boolean getOld(Million million) {
        return million.view.find(million.key(), million.filled, million.version);
    }

    /**
     * Iterates over a thousand keys.
     *
     * @param million the index
     * @return number of visited keys
     */
    @Benchmark
    public int scan1000(Million million) {
        int[] seen = new int[1];
        KeyRange range = new KeyRange(million.key(), KeyRange.FROM_KEY);
        million.view.scan(range, million.main, (key, offset, length, version) -> ++seen[0] < SCANNED);
        return seen[0];
    }

    /**
     * Counts the keys with a prefix.
     *
     * @param million the index
     */
    @Benchmark
    public long count(Million million, Prefix prefix) {
        return million.view.count(prefix.range, million.main);
    }

    /**
     * Changes an existing key, and compacts its old version later.
     *
     * @param batch number of puts that are published together
     * @return the published view
     */
    @Benchmark
    public VersionIndex.View put(Million million, Batch batch) {
        million.put(million.random.nextInt(IndexKeys.COUNT));
        if (++batch.done % batch.puts == 0) {
            million.view = million.index.publish();
        }
        if (batch.done % 100_000 == 0) {
            million.index.compact(million.main, Integer.MAX_VALUE);
        }
        return million.view;
    }
}
