/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.seed;

import java.util.Random;
import java.util.stream.LongStream;

/**
 * The seed of all random tests: the system property {@code quorate.seed}, by default 1. A test with several seeds
 * counts up from it, so a failed seed runs first when the property names it.
 */
public final class TestSeed {
    /** One run of a random test. */
    @FunctionalInterface
    public interface Run {
        /** Runs the test with inputs that depend only on the seed. */
        void with(long seed) throws Exception;
    }

    /** The first seed. */
    public static final long VALUE = Long.parseLong(System.getProperty("quorate.seed", "1"));

    private TestSeed() {}

    /** Returns a new generator with the first seed. */
    public static Random random() {
        return new Random(VALUE);
    }

    /** Returns the first {@code count} seeds. */
    public static LongStream range(long count) {
        return LongStream.range(0, count).map(i -> VALUE + i);
    }

    /** Runs a test with each of the first {@code count} seeds. A failure names its seed. */
    public static void forEach(long count, Run run) {
        for (long i = 0; i < count; i++) {
            try {
                run.with(VALUE + i);
            } catch (Exception | AssertionError e) {
                throw new AssertionError(option(VALUE + i) + ": " + e.getMessage(), e);
            }
        }
    }

    /** Returns the Maven option that makes a seed the first one. */
    public static String option(long seed) {
        return "-Dquorate.seed=" + seed;
    }
}
