/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.server.simulation.ServerRules.Check;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Short simulations of complete members. {@code dev/test/simulate --profile server} runs more seeds, and each of them
 * twice.
 */
@Tag("simulation")
final class ServerSimulationTest {
    private static final int EVENTS = 20_000;

    @Test
    void findsNoViolationWithOneSeed() {
        run(TestSeed.VALUE);
    }

    @Test
    @Tag("slow")
    void findsNoViolation() {
        Tally.requireEach(Check.class, 6, 60, ServerSimulationTest::run);
    }

    private static Tally<Check> run(long seed) {
        try (ServerSimulation simulation = new ServerSimulation(seed)) {
            simulation.run(EVENTS);
            assertThat(simulation.kv().acknowledged()).isGreaterThan(20);
            assertThat(simulation.watches().received()).isGreaterThan(20);
            return simulation.rules().tally;
        } catch (Violation e) {
            throw new AssertionError("dev/test/simulate --seed " + seed + " --profile server", e);
        }
    }

    @Test
    @Tag("slow")
    void aPlannedChangeFailsNoRequest() {
        Tally.requireEach(PlannedChanges.Check.class, 6, 60, ServerSimulationTest::runPlanned);
    }

    private static Tally<PlannedChanges.Check> runPlanned(long seed) {
        try (ServerSimulation simulation = ServerSimulation.withPlannedChanges(seed)) {
            simulation.run(EVENTS);
            assertThat(simulation.planned().changes()).isGreaterThan(2);
            return simulation.planned().tally;
        } catch (Violation e) {
            throw new AssertionError("dev/test/simulate --seed " + seed + " --profile planned", e);
        }
    }

    @Test
    @Tag("slow")
    void overlappingMembershipChangesKeepTheQuorum() {
        Tally.requireEach(OverlappingChanges.Check.class, 6, 60, ServerSimulationTest::runOverlap);
    }

    private static Tally<OverlappingChanges.Check> runOverlap(long seed) {
        try (OverlappingChanges changes = new OverlappingChanges(seed)) {
            changes.run(EVENTS / 4);
            assertThat(changes.accepted()).isPositive();
            return changes.tally;
        } catch (Violation e) {
            throw new AssertionError("dev/test/simulate --seed " + seed + " --events 5000 --profile overlap", e);
        }
    }

    @Test
    @Tag("slow")
    void onlyAStoreThatIsFullInThePresentRaisesTheAlarm() {
        Tally.requireEach(FullStores.Check.class, 6, 60, ServerSimulationTest::runNoSpace);
    }

    private static Tally<FullStores.Check> runNoSpace(long seed) {
        try (FullStores stores = new FullStores(seed)) {
            stores.run(EVENTS / 2);
            assertThat(stores.alarms()).isPositive();
            return stores.tally;
        } catch (Violation e) {
            throw new AssertionError("dev/test/simulate --seed " + seed + " --events 10000 --profile nospace", e);
        }
    }

    @Test
    void aFormerLeaderDoesNotDenyALeaseOfItsSuccessor() {
        try (ServerSimulation simulation = ServerSimulation.withPlannedChanges(1)) {
            simulation.pass(3_000);
            ServerProcess former = simulation.awaitLeader();
            ServerProcess next = simulation.anyOther(former);
            simulation.members().forEach(member -> simulation.network().cut(member.id(), former.memberId()));
            former.services().maintenance().moveLeader(next.memberId());
            simulation.pass(50);
            var grant = next.services().leases().grant(new LeaseGrantRequest(60, 7));
            simulation.pass(50);
            assertThat(grant).isCompleted();
            assertThat(former.status().isLeader()).isTrue();

            var renewal = former.services().leases().keepAlive(7);
            simulation.pass(50);
            simulation.network().heal();
            simulation.pass(1_000);
            assertThat(renewal).isCompletedWithValueMatching(renewed -> renewed.ttlSeconds() == 60);
        }
    }

    @Test
    void isDeterministic() {
        assertThat(hash(7)).isEqualTo(hash(7));
        assertThat(hash(8)).isNotEqualTo(hash(7));
    }

    private static long hash(long seed) {
        try (ServerSimulation simulation = new ServerSimulation(seed)) {
            simulation.run(3_000);
            return simulation.hash();
        }
    }
}
