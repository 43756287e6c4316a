/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import static dev.quorate.server.feature.autopilot.decision.IdentityDecision.mayVote;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.membership.Membership;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Lineage;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each source alone must show that an instance may vote, since any of them can lag behind the cluster. */
final class IdentityDecisionTest {
    private static final Member LEARNER = new Member(2, "b", List.of("http://b:2380"), List.of(), true);
    private static final Member VOTER = new Member(2, "b", List.of("http://b:2380"), List.of(), false);
    private static final Instance JOINED = new Instance(
            LEARNER, Stage.MEMBER, Lineage.of(9), List.of(LEARNER), false, "a=http://a:2380", false, Repair.NONE);

    @Test
    void takesAnInstanceForALearnerIfAllSourcesAgree() {
        assertThat(mayVote(JOINED, log(LEARNER, ConfChange.Type.UPDATE_NODE), List.of(LEARNER)))
                .isFalse();
    }

    @Test
    void countsAnUncommittedPromotionButNoUncommittedRemoval() {
        assertThat(mayVote(JOINED, log(LEARNER, ConfChange.Type.ADD_NODE), List.of()))
                .isTrue();
        assertThat(mayVote(JOINED, log(VOTER, ConfChange.Type.REMOVE_NODE), List.of()))
                .isTrue();
    }

    @Test
    void countsAPromotionThatTheLogMayLack() {
        assertThat(mayVote(JOINED, null, List.of(LEARNER, VOTER))).isTrue();
        assertThat(mayVote(JOINED.withAgreedSeeds("a=http://a:2380,b=http://b:2380"), null, List.of()))
                .isTrue();
    }

    @Test
    void countsAFounderThatHasNoLogYet() {
        Instance founder = JOINED.in(Stage.FOUNDING, JOINED.lineage(), List.of(VOTER), true, Repair.NONE);

        assertThat(mayVote(founder.withAgreedSeeds(""), null, List.of())).isTrue();
    }

    private static SurvivorLog log(Member stored, ConfChange.Type uncommitted) {
        Entry change = new Entry(1, 1, EntryType.CONF_CHANGE, new ConfChange(0, uncommitted, 2, Bytes.EMPTY).encode());
        StoredLog log = new StoredLog(new HardState(1, 0, 0), SnapshotMark.NONE, List.of(change));
        return new SurvivorLog(2, 9, log, 0, Membership.of(List.of(stored)));
    }
}
