/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClockRevisionsTest {
    private static final long NOW = 1_800_000_000_000L;

    @ParameterizedTest
    @CsvSource({
        "1, 22216320000000, false",
        "22216319999998, 22216320000000, false",
        "22216319999999, 22217319999999, true",
        "999999999999999, 1000000999999999, true",
        "1000000000000000, 1800000000000000, false",
        "1800000000000000, 1800001000000000, true"
    })
    void risesToTheClockOrByOneBillion(long revision, long next, boolean warns) {
        assertThat(ClockRevisions.next(revision, NOW)).isEqualTo(next);
        assertThat(ClockRevisions.isClockBehind(revision, NOW)).isEqualTo(warns);
    }

    @Test
    void risesWithAClockThatWasNeverSet() {
        assertThat(ClockRevisions.next(7, 0)).isEqualTo(1_000_000_007);
    }

    @ParameterizedTest
    @CsvSource({"1", "1790000000000000"})
    void repeatsNoRevisionWhicheverBackupIsRestored(long first) {
        Random random = TestSeed.random();
        List<Long> backups = new ArrayList<>(List.of(first));
        long served = first;
        long millis = NOW;
        for (int restore = 0; restore < 1000; restore++) {
            long revision = ClockRevisions.next(backups.get(random.nextInt(backups.size())), millis);
            assertThat(revision).as("seed %d", TestSeed.VALUE).isGreaterThan(served + 1);
            long elapsed = 1 + random.nextLong(1L << random.nextInt(28));
            served = revision + random.nextLong(90 * elapsed);
            backups.add(random.nextLong(revision, served + 1));
            millis += elapsed;
        }
    }
}
