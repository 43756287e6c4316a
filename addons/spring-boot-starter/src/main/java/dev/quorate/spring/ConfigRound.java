/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Applies as many pending transactions as the application accepts, each completely or not at all. A transaction is
 * known by a number that grows with its revision, so the result does not depend on which of them have arrived together.
 *
 * <p>A key leaves its transaction only when a later write of that key has been applied. A transaction whose keys have
 * all been overwritten in this way is dropped.
 */
final class ConfigRound {
    /** Most rejected transactions of which combinations are tried. */
    private static final int COMBINED_MAX = 6;

    private final SortedSet<Long> pending;
    private final Consumer<Set<Long>> change;
    private final Map<Set<Long>, ConfigRejection> rejected = new HashMap<>(); // by the transactions that were left out

    /** @param change applies some transactions together, or throws {@link ConfigRejection} */
    ConfigRound(Set<Long> revisions, Consumer<Set<Long>> change) {
        this.pending = new TreeSet<>(revisions);
        this.change = change;
    }

    /** Returns the transactions that are held back, each with its reason. */
    SortedMap<Long, ConfigRejection> run() {
        // One transaction may become valid through another, such as a minimum through a higher maximum.
        for (int before = -1; before != pending.size(); ) {
            before = pending.size();
            bisect(List.copyOf(pending));
            if (before == pending.size() && before <= COMBINED_MAX) {
                combine(List.copyOf(pending));
            }
        }
        SortedMap<Long, ConfigRejection> held = new TreeMap<>();
        pending.forEach(revision -> held.put(revision, rejected.get(without(List.of(revision)))));
        return held;
    }

    /** Tries all but one, and then each pair, up to the first success. */
    private void combine(List<Long> revisions) {
        Stream<Set<Long>> pairs = revisions.stream()
                .flatMap(first -> pending.tailSet(first + 1).stream().map(second -> Set.of(first, second)));
        List<Set<Long>> candidates = Stream.concat(revisions.stream().map(left -> without(List.of(left))), pairs)
                .toList();
        var _ = candidates.stream().anyMatch(this::attempt);
    }

    private void bisect(List<Long> revisions) {
        if (!attempt(Set.copyOf(revisions)) && revisions.size() > 1) {
            bisect(revisions.subList(0, revisions.size() / 2));
            bisect(revisions.subList(revisions.size() / 2, revisions.size()));
        }
    }

    private Set<Long> without(Collection<Long> revisions) {
        Set<Long> others = new HashSet<>(pending);
        revisions.forEach(others::remove);
        return others;
    }

    private boolean attempt(Set<Long> revisions) {
        Set<Long> left = without(revisions);
        if (revisions.isEmpty() || rejected.containsKey(left)) {
            return false;
        }
        try {
            change.accept(revisions);
        } catch (ConfigRejection e) {
            rejected.put(left, e);
            return false;
        }
        pending.removeAll(revisions);
        return true;
    }
}
