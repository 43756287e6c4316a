/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A client renews a lease with a TTL of three seconds once per second through a follower, while the disk of the leader
 * hangs and afterwards. {@link HungDisks} checks that the lease does not expire and that the follower serves its
 * clients.
 */
final class HungDisksTest {
    @ParameterizedTest
    @CsvSource({
        "false, 240", // the log, for eight times the TTL
        "true, 240", // the store
        "true, 50" // the store, for longer than the TTL, but too short for a loss of leadership
    })
    @Tag("slow")
    void renewedLeasesDoNotExpireWhileTheDiskOfTheLeaderHangs(boolean store, int tenths) {
        TestSeed.forEach(5, seed -> hang(seed, store, tenths));
    }

    @Test
    void renewedLeasesDoNotExpireWithOneSeed() {
        TestSeed.forEach(1, seed -> hang(seed, true, 50));
    }

    private static void hang(long seed, boolean store, int tenths) {
        try (ServerSimulation simulation = new ServerSimulation(seed, 3)) {
            simulation.hangLeader(store, tenths);
            assertThat(simulation.hungDisks().checked()).isEqualTo(1);
        }
    }
}
