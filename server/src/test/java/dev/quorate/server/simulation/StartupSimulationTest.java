/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.server.simulation.StartupRules.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Short simulations of the startup. {@code dev/test/simulate --profile startup} runs more seeds. */
@Tag("simulation")
final class StartupSimulationTest {
    private static final int SEEDS = 10;
    private static final int SEEDS_MAX = 300;

    @Test
    void findsNoViolationWithOneSeed() {
        assertThat(run(TestSeed.VALUE + 1).occurred()).contains(Kind.WRITE);
    }

    @Test
    @Tag("slow")
    void findsNoViolationWithEachRefusalAndRule() {
        Tally.requireEach(Kind.class, SEEDS, SEEDS_MAX, StartupSimulationTest::run);
    }

    @Test
    void isDeterministic() {
        assertThat(summary(2)).isEqualTo(summary(2)).isNotEqualTo(summary(3));
    }

    private static Tally<Kind> run(long seed) {
        try (StartupSimulation simulation = new StartupSimulation(seed)) {
            simulation.run(20_000);
            return simulation.tally();
        } catch (Violation e) {
            throw new AssertionError("dev/test/simulate --seed " + seed + " --profile startup", e);
        }
    }

    private static String summary(long seed) {
        try (StartupSimulation simulation = new StartupSimulation(seed)) {
            return simulation.run(4_000);
        }
    }
}
