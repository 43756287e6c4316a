/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.seed.Tally;
import dev.quorate.raft.simulation.Violation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few seeds of {@link ShardSimulation}. {@code dev/test/simulate --profile shards} runs more. */
@Tag("simulation")
@Tag("slow")
final class ShardSimulationTest {
    @Test
    void findsNoViolationWithEachFaultAndOutcome() {
        Tally.requireEach(ShardSimulation.Event.class, 4, 40, seed -> {
            try {
                return ShardSimulation.run(seed);
            } catch (Violation e) {
                throw new AssertionError("dev/test/simulate --seed " + seed + " --profile shards", e);
            }
        });
    }
}
