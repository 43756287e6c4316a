/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@link OutvotedModel}. {@code dev/test/plant} shows that it finds bugs. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OutvotedModelTest {
    @TempDir
    Path work;

    @Test
    void keepsTheRulesWithOneSeed() throws IOException {
        assertThat(new OutvotedModel(TestSeed.VALUE, work).run().occurred()).isNotEmpty();
    }

    @Test
    @Tag("slow")
    void keepsAndAppliesEachRule() {
        Tally.requireEach(
                OutvotedModel.Rule.class, 30, 300, seed -> new OutvotedModel(seed, work.resolve("seed-" + seed)).run());
    }
}
