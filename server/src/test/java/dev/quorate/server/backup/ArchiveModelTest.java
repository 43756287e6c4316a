/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@link ArchiveModel}. {@code dev/test/plant} shows that it finds bugs. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ArchiveModelTest {
    /** Seeds that have found faults. */
    private static final long[] REGRESSIONS = {2, 5, 8, 12, 16, 28, 41, 43, 148, 204, 229, 281, 1278};

    @TempDir
    Path work;

    @Test
    void keepsTheRulesWithOneSeed() throws IOException {
        assertThat(new ArchiveModel(TestSeed.VALUE, work).run(40)).contains("bounded");
    }

    @Test
    @Tag("slow")
    void keepsTheRules() throws IOException {
        Set<String> events = new TreeSet<>();
        for (long seed : LongStream.concat(LongStream.of(REGRESSIONS), TestSeed.range(3))
                .distinct()
                .toArray()) {
            events.addAll(new ArchiveModel(seed, work.resolve("seed-" + seed)).run(ArchiveModel.SECONDS));
        }
        assertThat(events)
                .contains(
                        "replayed",
                        "hung",
                        "late",
                        "deposed",
                        "recovered",
                        "restored",
                        "remedy followed",
                        "moved away",
                        "timeline chosen",
                        "alarm",
                        "ancestor's log deleted");
    }
}
