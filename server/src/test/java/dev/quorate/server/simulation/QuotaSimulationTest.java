/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.simulation.Violation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulations of three members with {@link QuotaClients}. {@code -Dquota.seeds=N} runs more seeds. */
@Tag("slow")
final class QuotaSimulationTest {
    @Test
    void keepsThePromisesOfTheManualUnderFaults() {
        int rejectingMembers = 0;
        int snapshots = 0;
        int expiries = 0;
        for (long seed = TestSeed.VALUE; seed < TestSeed.VALUE + Integer.getInteger("quota.seeds", 3); seed++) {
            try (ServerSimulation simulation = new ServerSimulation(seed, 3)) {
                QuotaClients clients = simulation.addQuotasAndFaults();
                simulation.run(20_000);
                simulation.pass(10);
                simulation.others(null).forEach(clients::finish);
                rejectingMembers = Math.max(rejectingMembers, clients.rejectingMembers());
                snapshots += simulation.leases().replacements();
                expiries += simulation.leases().expired();
            } catch (Violation e) {
                throw new AssertionError("-Dquorate.seed=" + seed, e);
            }
        }
        assertThat(rejectingMembers).isEqualTo(3);
        assertThat(snapshots).isPositive();
        assertThat(expiries).isPositive();
    }
}
