/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.txn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.seed.TestSeed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the intervals with a list of ranges. */
class KeyIntervalsTest {
    static LongStream fiveSeeds() {
        return TestSeed.range(5);
    }

    @ParameterizedTest
    @MethodSource("fiveSeeds")
    void containsExactlyKeysOfAddedRanges(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < 200; round++) {
            KeyIntervals intervals = new KeyIntervals();
            List<KeyRange> ranges = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                KeyRange range = range(random);
                ranges.add(range);
                if (random.nextInt(4) == 0) {
                    KeyIntervals other = new KeyIntervals();
                    other.add(range);
                    intervals = KeyIntervals.union(intervals, other);
                } else {
                    intervals.add(range);
                }
                for (int probe = 0; probe < 20; probe++) {
                    Bytes key = key(random);
                    assertThat(intervals.contains(key))
                            .as("seed %d: %s in %s", seed, key, ranges)
                            .isEqualTo(ranges.stream().anyMatch(one -> one.contains(key)));
                }
            }
        }
    }

    static LongStream threeSeeds() {
        return TestSeed.range(3);
    }

    @ParameterizedTest
    @MethodSource("threeSeeds")
    void findsAnyKeyOfSet(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < 1000; round++) {
            KeyIntervals intervals = new KeyIntervals();
            for (int i = random.nextInt(4); i > 0; i--) {
                intervals.add(range(random));
            }
            TreeSet<Bytes> keys = new TreeSet<>();
            for (int i = random.nextInt(6); i > 0; i--) {
                keys.add(key(random));
            }
            assertThat(intervals.containsAny(keys))
                    .as("seed %d: %s", seed, keys)
                    .isEqualTo(keys.stream().anyMatch(intervals::contains));
        }
    }

    @Test
    void mergesSmallerSetIntoLargerOne() {
        KeyIntervals small = new KeyIntervals();
        small.add(KeyRange.single(Bytes.utf8("a")));
        KeyIntervals large = new KeyIntervals();
        large.add(KeyRange.single(Bytes.utf8("b")));
        large.add(KeyRange.single(Bytes.utf8("c")));
        assertThat(KeyIntervals.union(small, large)).isSameAs(large);
        assertThat(KeyIntervals.union(large, new KeyIntervals())).isSameAs(large);
        assertThat(large.contains(Bytes.utf8("a"))).isTrue();
    }

    private static KeyRange range(Random random) {
        int kind = random.nextInt(20);
        Bytes key = key(random);
        return new KeyRange(key, kind < 8 ? Bytes.EMPTY : kind == 8 ? KeyRange.FROM_KEY : key(random));
    }

    private static Bytes key(Random random) {
        byte[] key = new byte[1 + random.nextInt(2)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) random.nextInt(4);
        }
        return Bytes.wrap(key);
    }
}
