/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.ManualOperator.subjects;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.seed.Tally;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CorruptMembersTest {
    @Test
    @Tag("slow")
    @Tag("simulation")
    void blamesNoGoodCopyAndRestoresTheDataThatWasKept() {
        Tally.requireEach(CorruptMembers.Rule.class, 5, 200, seed -> {
            try (CorruptMembers members = new CorruptMembers(seed)) {
                members.run();
                return members.tally;
            }
        });
    }

    /** Without a verdict, {@code hashes.differ} is the only sign that a snapshot has overwritten good data. */
    @Test
    @Tag("slow")
    @Tag("simulation")
    void aDifferenceWithoutAVerdictOutlastsASnapshotUntilASideIsRemoved() {
        try (ServerSimulation world = new ServerSimulation(1, 3)) {
            ManualOperator operator =
                    new ManualOperator(world, () -> world.others(null).forEach(one -> one.crashIn(0)));
            operator.pass(1_000);
            ServerProcess wrong = world.awaitLeader();
            var _ = wrong.services().kv().put(PutRequest.of(WrongValue.KEY, WrongValue.RIGHT));
            operator.write(400);
            operator.remove(world.anyOther(wrong).host());
            ServerMember good = world.anyOther(wrong).host();
            WrongValue.plant(wrong);
            var _ = wrong.services().kv().put(new PutRequest(WrongValue.KEY, Bytes.EMPTY, 0, false, true, false));
            operator.pass(12_000);
            assertThat(subjects(wrong, ProblemCode.HASHES_DIFFER)).containsExactly(good.id());

            for (ServerProcess one : world.others(null)) {
                assertThatThrownBy(() -> one.services()
                                .cluster()
                                .memberAdd(List.of("http://new:2380"), true)
                                .getNow(null))
                        .hasMessageContaining("differs");
            }
            operator.addUnchecked();
            ServerProcess copy = Objects.requireNonNull(world.members().get(3).life());
            operator.await("the copy leads", () -> {
                var ignored = world.awaitLeader().services().maintenance().moveLeader(copy.memberId());
                operator.pass(1_000);
                return copy.status().isLeader();
            });
            operator.stop(good);
            operator.write(400);
            good.resume();
            world.awaitLeader();
            operator.pass(12_000);
            assertThat(world.others(null))
                    .hasSize(3)
                    .allMatch(one -> WrongValue.of(one).equals(WrongValue.WRONG));
            assertThat(subjects(wrong, ProblemCode.HASHES_DIFFER)).containsExactly(good.id());

            operator.remove(good);
            operator.pass(12_000);
            assertThat(world.others(null))
                    .allMatch(one -> subjects(one, ProblemCode.HASHES_DIFFER).isEmpty());
        }
    }
}
