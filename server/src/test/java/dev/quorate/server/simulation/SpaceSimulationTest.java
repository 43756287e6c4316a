/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.server.simulation.SpaceSimulation.Kind;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Short simulations of space management. {@code dev/test/simulate --profile space} runs more seeds. */
@Tag("simulation")
final class SpaceSimulationTest {
    private static final int SEEDS = 6;

    @Test
    void findsNoViolationWithOneSeed() {
        assertThat(run(TestSeed.VALUE).occurred()).isNotEmpty();
    }

    @Test
    @Tag("slow")
    void findsNoViolationWithEachFaultAndOutcome() {
        Tally.requireEach(Kind.class, SEEDS, 10 * SEEDS, SpaceSimulationTest::run);
    }

    /** Returns the faults and outcomes that occurred. */
    private static Tally<Kind> run(long seed) {
        SpaceSimulation simulation = new SpaceSimulation(seed);
        try {
            simulation.run(20_000);
            return simulation.tally();
        } catch (Violation e) {
            throw new AssertionError("dev/test/simulate --seed " + seed + " --profile space", e);
        }
    }

    @Test
    void rejectsALargeWriteWhileThePendingOnesNeedTheDisk() {
        SpaceMember member = new SpaceMember(new SpaceSimulation(0), 1, true, 128 << 20, 48 << 20);
        member.bootstrap(List.of(member));
        member.start();
        Kv kv = member.member().services().kv();
        PutRequest large = PutRequest.of(Bytes.utf8("key"), Bytes.wrap(new byte[1 << 20]));
        var pending = Stream.generate(() -> kv.put(large)).limit(11).toList();

        assertThat(pending).noneMatch(CompletableFuture::isDone);
        assertThat(kv.put(large)).isCompletedExceptionally();
        pending.get(0).cancel(false);
        assertThat(kv.put(large)).isNotDone();
    }

    @Test
    void isDeterministic() {
        assertThat(new SpaceSimulation(7).run(4_000)).isEqualTo(new SpaceSimulation(7).run(4_000));
    }
}
