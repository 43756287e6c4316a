/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.node.Invariants.Check;
import dev.quorate.raft.simulation.Violation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs simulations of whole nodes. {@code dev/test/simulate} runs more seeds. */
@Tag("simulation")
final class ClusterSimulationTest {
    private static final int EVENTS = 20_000;
    private static final int SEEDS = 10;

    @ParameterizedTest
    @EnumSource(names = {"ALL", "WAL"})
    void keepsTheInvariantsWithOneSeed(Profile profile) {
        assertThat(run(TestSeed.VALUE, profile).history().answeredWrites()).isPositive();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void keepsTheInvariants(Profile profile) {
        int written = 0;
        int read = 0;
        int torn = 0;
        long served = 0;
        for (long seed : TestSeed.range(SEEDS).toArray()) {
            ClusterSimulation simulation = run(seed, profile);
            written += simulation.history().answeredWrites();
            read += simulation.history().answeredReads();
            torn += simulation.tornTails();
            served += simulation.invariants().servedEntries();
        }
        assertThat(written).isGreaterThan(50 * SEEDS);
        assertThat(read).isGreaterThan(50 * SEEDS);
        if (profile == Profile.WAL) {
            assertThat(torn).isPositive();
            assertThat(served).isPositive();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"ALL", "WAL"})
    void isDeterministic(Profile profile) {
        assertThat(hash(7, profile)).isEqualTo(hash(7, profile)).isNotEqualTo(hash(8, profile));
    }

    @Test
    @Tag("slow")
    void appliesEachConditionalRule() {
        Tally.requireEach(Check.class, 1, SEEDS, seed -> run(seed, Profile.ALL).invariants().tally);
    }

    private static ClusterSimulation run(long seed, Profile profile) {
        ClusterSimulation simulation = new ClusterSimulation(seed, profile);
        try {
            simulation.run(EVENTS);
        } catch (Violation e) {
            throw new AssertionError("dev/test/simulate --seed " + seed + " --profile " + profile.label(), e);
        }
        return simulation;
    }

    private static long hash(long seed, Profile profile) {
        ClusterSimulation simulation = new ClusterSimulation(seed, profile);
        simulation.run(5_000);
        return simulation.hash();
    }
}
