/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.seed.TestSeed;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PrefixesTest {
    private final Random random = new Random(TestSeed.VALUE);

    private Bytes key() {
        byte[] key = new byte[1 + random.nextInt(4)];
        for (int i = 0; i < key.length; i++) {
            key[i] = new byte[] {0, '/', '0', -1}[random.nextInt(4)];
        }
        return Bytes.wrap(key);
    }

    private KeyRange range() {
        return List.of(KeyRange.single(key()), KeyRange.prefix(key()), new KeyRange(key(), key()))
                .get(random.nextInt(3));
    }

    @Test
    void coversEachWatchedKeyWithinItsBound() {
        for (int round = 0; round < 300; round++) {
            Prefixes prefixes = new Prefixes(3);
            List<KeyRange> ranges =
                    Stream.generate(this::range).limit(1L + round % 6).toList();
            ranges.forEach(prefixes::add);
            assertThat(prefixes.list()).hasSizeLessThanOrEqualTo(3);
            assertThat(Stream.generate(this::key).limit(100).filter(key -> !prefixes.covers(key)))
                    .noneMatch(key -> ranges.stream().anyMatch(range -> range.contains(key)));
        }
    }

    @Test
    void givesTheHoldsOfALockOnePrefix() {
        Prefixes prefixes = new Prefixes(3);
        prefixes.add(KeyRange.single(Bytes.utf8("/lock/1a")));
        prefixes.add(KeyRange.single(Bytes.utf8("/lock/2b")));
        prefixes.add(KeyRange.prefix(Bytes.utf8("/services")));
        assertThat(prefixes.list()).containsExactly(Bytes.utf8("/lock/"), Bytes.utf8("/services"));
    }
}
