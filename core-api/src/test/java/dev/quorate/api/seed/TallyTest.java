/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.seed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class TallyTest {
    private enum Rule {
        COMMON,
        RARE
    }

    private int runs;

    private void run(int seeds, int seedsMax) {
        Tally.requireEach(Rule.class, seeds, seedsMax, seed -> {
            Tally<Rule> tally = new Tally<>(Rule.class);
            tally.count(Rule.COMMON);
            tally.countIf(Rule.RARE, ++runs == 4);
            return tally;
        });
    }

    @Test
    void continuesUntilEachRuleHasApplied() {
        run(2, 10);
        assertThat(runs).isEqualTo(4);
    }

    @Test
    void runsTheMinimumNumberOfSeeds() {
        run(6, 10);
        assertThat(runs).isEqualTo(6);
    }

    @Test
    void namesARuleThatHasNeverApplied() {
        assertThatThrownBy(() -> run(2, 3)).hasMessage("3 seeds never reached [RARE], but only common 3");
    }
}
