/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Short simulations of the autopilot. {@code dev/test/simulate --profile autopilot} runs more seeds. */
final class AutopilotSimulationTest {
    private static final int SEEDS = 10;
    private static final int SEEDS_MAX = 300;
    private static final int SHORT_SEEDS = 30;
    private static final int EVENTS = 20_000;

    @Test
    void findsNoViolationWithOneSeed() {
        assertThat(run(TestSeed.VALUE, EVENTS)).isNotEmpty();
    }

    /** Any change of the code changes the history of a seed, so the test goes on until it has seen everything. */
    @Test
    @Tag("slow")
    void findsNoViolationWithEachFaultAndOutcome() {
        Set<Kind> missing = EnumSet.allOf(Kind.class);
        for (int i = 0; i < SEEDS || (i < SEEDS_MAX && !missing.isEmpty()); i++) {
            missing.removeAll(run(TestSeed.VALUE + i, EVENTS));
        }
        assertThat(missing).isEmpty();
    }

    /** Without the long phase of faults, many more runs reach the changes of seeds and URLs that follow it. */
    @Test
    @Tag("slow")
    void findsNoViolationInChangesOfAHealthyCluster() {
        Set<Kind> occurred = EnumSet.noneOf(Kind.class);
        for (int i = 0; i < SHORT_SEEDS; i++) {
            occurred.addAll(run(TestSeed.VALUE + i, 1));
        }
        assertThat(occurred).contains(Kind.FOUNDED);
    }

    /** Returns the faults and outcomes that occurred. */
    private static Set<Kind> run(long seed, int events) {
        try (AutopilotSimulation simulation = new AutopilotSimulation(seed)) {
            simulation.run(events);
            return simulation.occurred();
        } catch (Violation e) {
            throw new AssertionError(
                    "dev/test/simulate --seed " + seed + " --events " + events + " --profile autopilot", e);
        }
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
