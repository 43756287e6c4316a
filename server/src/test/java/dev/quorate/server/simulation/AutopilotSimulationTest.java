/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.simulation.Violation;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Short simulations of the autopilot. {@code dev/test/simulate --profile autopilot} runs more seeds. */
final class AutopilotSimulationTest {
    private static final int SEEDS = 10;
    private static final int SEEDS_MAX = 300;

    /** Any change of the code changes the history of a seed, so the test goes on until it has seen everything. */
    @Test
    void findsNoViolationWithEachFaultAndOutcome() {
        Set<Kind> missing = EnumSet.allOf(Kind.class);
        for (long seed = 1; seed <= SEEDS || (seed <= SEEDS_MAX && !missing.isEmpty()); seed++) {
            try (AutopilotSimulation simulation = new AutopilotSimulation(seed)) {
                simulation.run(20_000);
                missing.removeAll(simulation.occurred());
            } catch (Violation e) {
                throw new AssertionError("dev/test/simulate --seed " + seed + " --profile autopilot", e);
            }
        }
        assertThat(missing).isEmpty();
    }

    @Test
    void isDeterministic() {
        assertThat(summary(7)).isEqualTo(summary(7)).isNotEqualTo(summary(8));
    }

    private static String summary(long seed) {
        try (AutopilotSimulation simulation = new AutopilotSimulation(seed)) {
            simulation.run(4_000);
            return simulation.summary();
        }
    }
}
