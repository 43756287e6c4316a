/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.seed.Tally;
import dev.quorate.server.simulation.QuotaClients.Check;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulations of three members with {@link QuotaClients}. {@code -Dquota.seeds=N} runs more seeds. */
@Tag("slow")
@Tag("simulation")
final class QuotaSimulationTest {
    @Test
    void keepsThePromisesOfTheManualUnderFaults() {
        int seeds = Integer.getInteger("quota.seeds", 3);
        Tally.requireEach(Check.class, seeds, seeds + 20, seed -> {
            try (ServerSimulation simulation = new ServerSimulation(seed, 3)) {
                QuotaClients clients = simulation.addQuotasAndFaults();
                simulation.run(20_000);
                simulation.pass(10);
                simulation.others(null).forEach(clients::finish);
                clients.tally.countIf(Check.SNAPSHOT, simulation.leases().replacements() > 0);
                clients.tally.countIf(Check.EXPIRY, simulation.leases().expired() > 0);
                return clients.tally;
            }
        });
    }
}
