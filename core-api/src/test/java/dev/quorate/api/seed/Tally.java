/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.seed;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Counts how often a random test has applied each conditional rule, or has seen each fault and outcome. A rule whose
 * condition never holds checks nothing, so the long run of a test fails at zero. Not thread-safe.
 */
public final class Tally<K extends Enum<K>> {
    /** One run of a random test. */
    @FunctionalInterface
    public interface Run<K extends Enum<K>> {
        /** Runs the test with a seed, and returns its counts. */
        Tally<K> with(long seed) throws Exception;
    }

    private final Class<K> kinds;
    private final Map<K, Long> counts;

    public Tally(Class<K> kinds) {
        this.kinds = kinds;
        counts = new EnumMap<>(kinds);
    }

    /**
     * Runs at least {@code seeds} seeds, and fails if a count is still zero after {@code seedsMax}. Any change of the
     * code changes the history of a seed, so no fixed list of seeds stays sufficient.
     */
    public static <K extends Enum<K>> void requireEach(Class<K> kinds, int seeds, int seedsMax, Run<K> run) {
        Tally<K> total = new Tally<>(kinds);
        TestSeed.forEach(seedsMax, seed -> {
            if (seed - TestSeed.VALUE < seeds || !total.missing().isEmpty()) {
                run.with(seed).counts.forEach((kind, count) -> total.counts.merge(kind, count, Long::sum));
            }
        });
        if (!total.missing().isEmpty()) {
            throw new AssertionError(seedsMax + " seeds never reached " + total.missing() + ", but only " + total);
        }
    }

    public void count(K kind) {
        counts.merge(kind, 1L, Long::sum);
    }

    public void countIf(K kind, boolean condition) {
        if (condition) {
            count(kind);
        }
    }

    /** Returns the condition of a rule, and counts the rule if the condition holds. */
    public boolean applies(K rule, boolean condition) {
        countIf(rule, condition);
        return condition;
    }

    public long of(K kind) {
        return counts.getOrDefault(kind, 0L);
    }

    public Set<K> occurred() {
        return counts.keySet();
    }

    private Set<K> missing() {
        Set<K> missing = EnumSet.allOf(kinds);
        missing.removeAll(occurred());
        return missing;
    }

    @Override
    public String toString() {
        return counts.entrySet().stream()
                .map(count -> count.getKey().name().toLowerCase(Locale.ROOT).replace('_', '-') + " " + count.getValue())
                .collect(Collectors.joining(", "));
    }
}
