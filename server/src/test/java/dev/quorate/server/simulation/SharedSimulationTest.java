/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("simulation")
final class SharedSimulationTest {
    @Test
    void findsNoViolationWithOneSeed() {
        SharedEpisodes episodes = new SharedEpisodes(TestSeed.VALUE);
        episodes.play(SharedEpisodes.Episode.INTERRUPTED_WAIT);
        assertThat(episodes.world.tally.occurred()).contains(SharedEvent.WRITE, SharedEvent.JUMP);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void keepsThePromiseIn(SharedEpisodes.Episode episode) {
        SharedEpisodes episodes = new SharedEpisodes(TestSeed.VALUE);
        episodes.play(episode);
        assertThat(episodes.world.tally.occurred()).contains(SharedEvent.WRITE);
    }

    @Test
    @Tag("slow")
    void findsNoViolationWithEachFaultAndOutcome() {
        Tally.requireEach(SharedEvent.class, 1, 100, seed -> {
            SharedEpisodes episodes = new SharedEpisodes(seed);
            episodes.play(SharedEpisodes.Episode.DEPOSED_PRIMARY);
            episodes.play(SharedEpisodes.Episode.TURMOIL_WITH_LOSSES);
            episodes.play(SharedEpisodes.Episode.RELOADS);
            return episodes.world.tally;
        });
    }

    @Test
    @Tag("slow")
    void isDeterministic() {
        assertThat(new SharedEpisodes(7).run(3000, "")).isEqualTo(new SharedEpisodes(7).run(3000, ""));
    }
}
