/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.simulation.Violation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Short simulations of the library's recipes. {@code dev/test/simulate --profile recipes} runs more seeds. */
@Tag("simulation")
final class RecipesSimulationTest {
    private static final int SEEDS = 6;
    private static final int SEEDS_MAX = 60;

    @Test
    void findsNoViolationWithOneSeed() {
        assertThat(run(TestSeed.VALUE).occurred()).isNotEmpty();
    }

    @Test
    @Tag("slow")
    void findsNoViolationWithEachFaultAndOutcome() {
        Tally.requireEach(RecipeEvent.class, SEEDS, SEEDS_MAX, RecipesSimulationTest::run);
    }

    /** Returns the faults and outcomes that occurred. */
    private static Tally<RecipeEvent> run(long seed) {
        try (ServerSimulation simulation = ServerSimulation.withRecipes(seed)) {
            simulation.run(20_000);
            return simulation.tally();
        } catch (Violation e) {
            throw new AssertionError("dev/test/simulate --seed " + seed + " --profile recipes", e);
        }
    }

    @Test
    @Tag("slow")
    void isDeterministic() {
        assertThat(summary(7)).isEqualTo(summary(7)).isNotEqualTo(summary(8));
    }

    private static String summary(long seed) {
        try (ServerSimulation simulation = ServerSimulation.withRecipes(seed)) {
            simulation.run(8_000);
            return simulation.summary();
        }
    }
}
