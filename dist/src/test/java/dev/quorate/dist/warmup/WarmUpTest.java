/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The temporary member answers the requests of the warm-up. */
class WarmUpTest {
    @Test
    @Tag("slow")
    void isAnsweredAndLeavesNoFile() {
        assertThat(WarmUp.run(1)).isPositive();
        assertThat(Files.exists(Path.of("unused-by-warm-up-0"))).isFalse();
    }

    @Test
    void canBeTurnedOff() {
        assertThat(WarmUp.run(0)).isZero();
    }
}
