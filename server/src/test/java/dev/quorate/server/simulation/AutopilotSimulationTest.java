/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Short simulations of the autopilot. {@code dev/test/simulate --profile autopilot} runs more seeds. */
@Tag("simulation")
final class AutopilotSimulationTest {
    private static final int SEEDS = 10;
    private static final int SEEDS_MAX = 300;

    @Test
    void findsNoViolationWithOneSeed() {
        assertThat(run(TestSeed.VALUE).occurred()).isNotEmpty();
    }

    @Test
    @Tag("slow")
    void findsNoViolationWithEachFaultAndOutcome() {
        Tally.requireEach(Kind.class, SEEDS, SEEDS_MAX, AutopilotSimulationTest::run);
    }

    /** Few of the random runs get this far, and only some of them lose the seed at the worst moment. */
    @Test
    @Tag("slow")
    void bootstrapsNoClusterBesideFormerSeeds() {
        withThreeSeeds(AutopilotChanges::loseOnlySeedOfThree);
    }

    @Test
    @Tag("slow")
    void keepsTheIdsOfVotersThatAreNotListed() {
        withThreeSeeds(AutopilotChanges::dropVotersFromList);
    }

    @Test
    @Tag("slow")
    void forcesNoRecoveryBesideFormerSeeds() {
        withThreeSeeds(AutopilotChanges::forceOnlySeedOfThree);
    }

    @Test
    @Tag("slow")
    void takesNoIdBackBesideVotersThatAreNotListed() {
        withThreeSeeds(AutopilotChanges::passReadFaultOfOnlySeed);
    }

    @Test
    @Tag("slow")
    void namedStoresOfEmbeddedInstancesDoNotServeUnderOneList() {
        embedded(AutopilotGrowth::giveNamedStoresOneList);
    }

    @Test
    @Tag("slow")
    void anEarlierCopyOfAnEmbeddedSeedDoesNotServe() {
        embedded(AutopilotGrowth::startCopyOfTheOnlySeed);
    }

    private static void embedded(Consumer<AutopilotGrowth> scenario) {
        for (int i = 0; i < SEEDS; i++) {
            try (AutopilotSimulation simulation = new AutopilotSimulation(TestSeed.VALUE + i)) {
                assertThatCode(() -> simulation.runEmbedded(scenario))
                        .as("seed %d", TestSeed.VALUE + i)
                        .doesNotThrowAnyException();
            }
        }
    }

    private static void withThreeSeeds(Consumer<AutopilotChanges> scenario) {
        for (int i = 0; i < SEEDS; i++) {
            try (AutopilotSimulation simulation = new AutopilotSimulation(TestSeed.VALUE + i)) {
                simulation.endFaults();
                AutopilotChanges changes = new AutopilotChanges(simulation);
                assertThatCode(() -> {
                            changes.resize(3);
                            scenario.accept(changes);
                        })
                        .as("seed %d", TestSeed.VALUE + i)
                        .doesNotThrowAnyException();
            }
        }
    }

    @Test
    @Tag("slow")
    void keepsTheRecordOfARemovedLearnerWhoseFlagIsRefusedAfterADryRun() {
        try (AutopilotSimulation simulation = new AutopilotSimulation(TestSeed.VALUE)) {
            simulation.endFaults();
            Pod learner = simulation.addPod("learner", "http://learner:2380");
            simulation.network.route(learner);
            simulation.awaitUnderLoad("a learner joins", simulation::isWhole);
            long id = learner.directory.memberId();
            ClusterHistory cluster = simulation.rules.cluster(learner.directory.clusterId());
            simulation.stop(learner);
            simulation.awaitUnderLoad(
                    "an absent learner is removed", () -> !cluster.members().containsKey(id));
            simulation.pause(1);

            learner.force = true;
            learner.directory.submit(Request.CHECK);
            learner.startMillis = simulation.millis();
            simulation.awaitUnderLoad(
                    "the flag is refused", () -> simulation.tally().of(Kind.FORCE_REFUSED) > 0);

            assertThat(learner.directory.request).isNull();
            assertThat(learner.directory.memberId()).isEqualTo(id);
            simulation.awaitUnderLoad("the learner joins again without the flag", simulation::isWhole);
        }
    }

    /** Returns the faults and outcomes that occurred. */
    private static Tally<Kind> run(long seed) {
        try (AutopilotSimulation simulation = new AutopilotSimulation(seed)) {
            simulation.run(20_000);
            return simulation.tally();
        } catch (Violation e) {
            throw new AssertionError("dev/test/simulate --seed " + seed + " --profile autopilot", e);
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
