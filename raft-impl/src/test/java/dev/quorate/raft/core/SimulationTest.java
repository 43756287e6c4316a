/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.core.Invariants.Check;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs simulations of cores. {@code dev/test/simulate} runs more seeds. */
@Tag("simulation")
final class SimulationTest {
    private static final int EVENTS = 20_000;

    @Test
    void keepsTheInvariantsOfRaftWithOneSeed() {
        run(TestSeed.VALUE);
    }

    @Test
    @Tag("slow")
    void keepsTheInvariantsOfRaft() {
        Tally.requireEach(Check.class, 20, 60, SimulationTest::run);
    }

    private static Tally<Check> run(long seed) {
        Simulation simulation = new Simulation(seed);
        simulation.run(EVENTS);
        assertThat(simulation.invariants().committed()).as("seed %d", seed).isGreaterThan(50);
        assertThat(simulation.invariants().leaders()).as("seed %d", seed).isPositive();
        return simulation.invariants().tally;
    }

    @Test
    void isDeterministic() {
        Simulation one = new Simulation(7);
        Simulation other = new Simulation(7);
        one.run(5_000);
        other.run(5_000);
        assertThat(one.hash()).isEqualTo(other.hash());
        assertThat(new Simulation(8).hash()).isNotEqualTo(one.hash());
    }
}
