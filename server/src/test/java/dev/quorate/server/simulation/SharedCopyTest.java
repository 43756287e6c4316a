/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.model.Member;
import dev.quorate.api.seed.TestSeed;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A copy of the database has the rows of the original's instances, but its member list must not lead to them. */
@Tag("simulation")
@Tag("slow")
final class SharedCopyTest {
    @Test
    void listsOnlyItsOwnInstancesAfterAReplayAndAfterASnapshot() {
        Staging staging = new Staging();
        staging.killAll();
        staging.database.switchTo(staging.database.primary.copy());

        SharedInstance first = staging.world.start();
        staging.awaitOnCopy(first, staging.originals, "the first instance serves", first::serves);
        assertThat(staging.world.get(first.listed())).containsExactly(first.id);

        staging.awaitSnapshots(1); // it has the copy's identity, and still the original's instances
        SharedInstance second = staging.world.start();
        staging.awaitOnCopy(second, staging.originals, "the second instance serves", second::serves);
        staging.requireHidden(second);
        staging.awaitOnCopy(
                second,
                staging.originals,
                "the instances of the copy list each other",
                () -> staging.all(staging::listsAll));
    }

    @Test
    void listsOnlyItselfWhenADumpIsRestoredUnderIt() {
        Staging staging = new Staging();
        staging.awaitSnapshots(1);
        var dump = staging.database.primary.backup();
        SharedInstance running = staging.join();
        staging.killAllBut(running);
        staging.database.restore(dump);

        staging.world.await(20, "the reload begins", () -> running.log.status().leaderId() == 0);
        staging.awaitOnCopy(
                running,
                staging.originals,
                "the reload ends",
                () -> running.log.status().leaderId() != 0);
        staging.requireHidden(running);
        assertThat(staging.world.get(running.listed())).containsExactly(running.id);
    }

    private static final class Staging extends SharedScript {
        final List<Long> originals = ids();

        Staging() {
            super(new SharedEpisodes(TestSeed.VALUE).world);
            world.pauseMillis = 10;
            world.pass(SharedSimulation.SECOND);
        }

        void requireHidden(SharedInstance instance) {
            assertThat(instance.member.membership().members()).map(Member::id).containsAll(originals);
            assertThat(world.get(instance.listed())).contains(instance.id).doesNotContainAnyElementsOf(originals);
        }
    }
}
