/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@link BackupModel}. {@code dev/test/plant} shows that it finds a bug for each rule. */
@Timeout(300)
class BackupModelTest {
    @TempDir
    Path work;

    @Test
    void keepsTheRulesWithOneSeed() throws IOException {
        assertThat(new BackupModel(TestSeed.VALUE, work).run(10)).contains("backup");
    }

    @Test
    @Tag("slow")
    void keepsTheRules() {
        Set<String> events = new TreeSet<>();
        Tally.requireEach(BackupRules.Check.class, 10, 100, seed -> {
            BackupModel model = new BackupModel(seed, work.resolve("seed-" + seed));
            events.addAll(model.run(BackupModel.ROUNDS));
            return model.rules.tally;
        });
        assertThat(events)
                .contains(
                        "own deleted",
                        "ancestor deleted",
                        "unrecorded deleted",
                        "restored",
                        "waited",
                        "full",
                        "rolled back");
    }
}
