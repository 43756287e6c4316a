/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.server.feature.backup.ArchiveRules.Check;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@link ArchiveModel}. {@code dev/test/plant} shows that it finds bugs. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ArchiveModelTest {
    @TempDir
    Path work;

    @Test
    void keepsTheRulesWithOneSeed() throws IOException {
        assertThat(new ArchiveModel(TestSeed.VALUE, work).run(40)).contains("bounded");
    }

    @Test
    @Tag("slow")
    void keepsTheRules() {
        Set<String> events = new TreeSet<>();
        Tally.requireEach(Check.class, 16, 200, seed -> {
            ArchiveModel model = new ArchiveModel(seed, work.resolve("seed-" + seed));
            events.addAll(model.run(ArchiveModel.SECONDS));
            return model.tally;
        });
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
                        "ancestor's log deleted");
    }
}
