/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.seed.TestSeed;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RecordCacheTest {
    private static final int BYTES = 1 << 20;

    private final MemoryShare share = new MemoryShare(BYTES);
    private final RecordCache cache = new RecordCache(BYTES, share.reservation());

    @Test
    void keepsACopyOfARecordFromItsSecondRead() {
        byte[] buffer = {1};
        cache.offer(5, 1, Bytes.wrap(buffer));
        assertThat(cache.get(5, 1)).isNull();

        cache.offer(5, 1, Bytes.wrap(buffer));
        buffer[0] = 2;

        assertThat(cache.get(5, 1)).isEqualTo(Bytes.wrap(new byte[] {1}));
        assertThat(cache.get(5, 0)).isNull();
    }

    @Test
    void keepsNothingOfARepeatedRangeThatIsMuchLarger() {
        for (int read = 0; read < 60_000; read++) {
            cache.offer(1 + read % 20_000, 0, Bytes.utf8("record"));
        }

        assertThat(IntStream.rangeClosed(1, 20_000).mapToObj(main -> cache.get(main, 0)))
                .containsOnlyNulls();
    }

    @Test
    void staysWithinItsMemoryAndNeverConfusesRevisions() {
        Random random = TestSeed.random();
        for (int i = 0; i < 20_000; i++) {
            int main = 1 + random.nextInt(3000);
            cache.offer(main, main % 3, record(main));
        }

        assertThat(IntStream.rangeClosed(1, 3000)
                        .filter(main -> cache.get(main, main % 3) != null)
                        .map(main -> {
                            assertThat(cache.get(main, main % 3)).isEqualTo(record(main));
                            return Objects.requireNonNull(cache.get(main, main % 3))
                                    .length();
                        })
                        .sum())
                .isBetween(BYTES / 2, (int) share.usedBytes());
        assertThat(share.usedBytes()).isLessThanOrEqualTo(BYTES);
    }

    @Test
    void growsWithItsRecordsAndLosesNone() {
        MemoryShare large = new MemoryShare(1L << 30);
        RecordCache growing = new RecordCache(large.limitBytes(), large.reservation());
        assertThat(large.usedBytes()).isLessThan(1 << 20);

        int records = 100_000;
        for (int read = 0; read < 2 * records; read++) {
            growing.offer(1 + read / 2, 0, Bytes.utf8("v" + (1 + read / 2)));
        }

        assertThat(IntStream.rangeClosed(1, records)
                        .filter(main -> !Bytes.utf8("v" + main).equals(growing.get(main, 0))))
                .isEmpty();
        assertThat(large.usedBytes()).as("records and slots").isBetween(20L << 20, 40L << 20);
    }

    private static Bytes record(int main) {
        return Bytes.utf8(main + "v".repeat(main));
    }
}
