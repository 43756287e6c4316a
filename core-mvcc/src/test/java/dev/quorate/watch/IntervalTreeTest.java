/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.seed.TestSeed;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the tree with a linear search in random ranges. */
class IntervalTreeTest {
    @Test
    @Tag("slow")
    void findsExactlyRangesThatContainKey() {
        TestSeed.forEach(100, IntervalTreeTest::check);
    }

    @Test
    void findsExactlyRangesThatContainKeyWithOneSeed() {
        TestSeed.forEach(1, IntervalTreeTest::check);
    }

    private static void check(long seed) {
        Random random = new Random(seed);
        IntervalTree tree = new IntervalTree();
        Set<KeyRange> ranges = new LinkedHashSet<>();
        for (int step = 0; step < 400; step++) {
            KeyRange range = range(random);
            if (random.nextInt(3) > 0) {
                assertThat(tree.groupOf(range).range).isEqualTo(range);
                ranges.add(range);
            } else {
                KeyRange removed = ranges.isEmpty() || random.nextInt(4) == 0
                        ? range
                        : new ArrayList<>(ranges).get(random.nextInt(ranges.size()));
                tree.remove(removed);
                ranges.remove(removed);
            }
            Bytes key = key(random);
            List<KeyRange> found = new ArrayList<>();
            tree.find(key, group -> found.add(group.range));
            assertThat(new HashSet<>(found))
                    .as("seed %s step %s", seed, step)
                    .hasSize(found.size())
                    .isEqualTo(ranges.stream().filter(r -> r.contains(key)).collect(Collectors.toSet()));
            assertThat(tree.isEmpty()).isEqualTo(ranges.isEmpty());
            assertThat(tree.depth()).isLessThanOrEqualTo(depthMax(ranges.size()));
        }
    }

    private static int depthMax(int size) {
        return (int) (1.45 * Math.log(size + 2) / Math.log(2));
    }

    /** Clients choose the ranges and their order, so no order may degrade the tree. */
    @Test
    void staysBalancedForAnyInsertionOrder() {
        int count = 20_000;
        Comparator<Integer> ascending = Comparator.naturalOrder();
        for (Comparator<Integer> order : List.of(
                ascending,
                ascending.reversed(),
                Comparator.comparingInt((Integer number) -> Math.abs(number - count / 2)),
                Comparator.comparingInt(Integer::reverse))) {
            IntervalTree tree = new IntervalTree();
            List<KeyRange> ranges = IntStream.range(0, count)
                    .boxed()
                    .sorted(order)
                    .map(number -> new KeyRange(Bytes.utf8(String.format("k%08d", number)), KeyRange.FROM_KEY))
                    .toList();
            ranges.forEach(tree::groupOf);
            assertThat(tree.depth()).isLessThanOrEqualTo(depthMax(count));
            ranges.subList(0, count - 100).forEach(tree::remove);
            assertThat(tree.depth()).isLessThanOrEqualTo(depthMax(100));
        }
    }

    @Test
    void returnsSameGroupForSameRange() {
        IntervalTree tree = new IntervalTree();
        KeyRange range = KeyRange.prefix(Bytes.utf8("a"));
        assertThat(tree.groupOf(range)).isSameAs(tree.groupOf(KeyRange.prefix(Bytes.utf8("a"))));
    }

    private static KeyRange range(Random random) {
        while (true) {
            Bytes end = random.nextInt(6) == 0 ? KeyRange.FROM_KEY : key(random);
            KeyRange range = new KeyRange(key(random), end);
            if (!range.isEmpty()) {
                return range;
            }
        }
    }

    private static Bytes key(Random random) {
        byte[] key = new byte[1 + random.nextInt(2)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) (random.nextInt(12) * 20 + 1);
        }
        return Bytes.wrap(key);
    }
}
