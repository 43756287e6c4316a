/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Action;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Reason;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Refusal;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Trigger;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The {@link RecoveryDecision} of two instances without a quorum, of which the outvoted one has the newer log. */
class OutvotedSurvivorTest {
    private static final long ODD = 1;
    private static final long GOOD = 2;
    private static final VerdictState VERDICT = new VerdictState(ODD, 1, 4, 5, Long.MAX_VALUE, false, Set.of(GOOD, 3L));

    @Test
    void theGoodOneRecoversIfEitherKnowsTheVerdict() {
        for (RecoveryDecision decision :
                List.of(decide(report(GOOD, VERDICT), report(ODD)), decide(report(GOOD), report(ODD, VERDICT)))) {
            assertThat(decision.whileRunning(false, false).action()).isEqualTo(Action.RESTART);
            assertThat(decision.beforeRaft(null, 5, false, true).action()).isEqualTo(Action.FORCE);
        }
    }

    @Test
    void theNewerLogCountsAgainOnceTheVerdictHasEnded() {
        for (RecoveryDecision decision : List.of(
                decide(report(GOOD, VERDICT.asLifted()), report(ODD, VERDICT)),
                decide(report(GOOD, VERDICT), report(ODD, VERDICT.endedAt(15))))) {
            assertThat(decision.whileRunning(false, false).refusal())
                    .isEqualTo(new Refusal(Reason.OTHER_HAS_NEWER_LOG, "m1"));
        }
    }

    @Test
    void theOutvotedOneIsRefusedEvenAfterItsRemoval() {
        for (RecoveryDecision decision : List.of(
                decide(report(ODD), report(GOOD, VERDICT)),
                decide(report(ODD, VERDICT), report(GOOD, VERDICT.endedAt(9))))) {
            assertThat(decision.beforeRaft(null, 5, false, true).refusal()).isEqualTo(new Refusal(Reason.OUTVOTED, ""));
        }
    }

    private static Report report(long id, VerdictState... verdicts) {
        ComparisonRecord record = new ComparisonRecord();
        record.owner = id;
        List.of(verdicts).forEach(record::learn);
        Member self = new Member(id, "m" + id, List.of(), List.of(), false);
        Lineage log = Lineage.of(7).endingAt(new Position(2, id == ODD ? 20 : 10));
        return new Report(
                new Instance(self, Instance.Stage.MEMBER, log, List.of(self), false, "", false, Repair.NONE),
                new Report.Status(false, false, false, 0, null, record.encode()));
    }

    private static RecoveryDecision decide(Report own, Report other) {
        SortedMap<String, Report> others =
                new TreeMap<>(Map.of(other.instance().name(), Report.decode(other.encode())));
        Survey survey = new Survey(others, new TreeMap<>(), new TreeMap<>());
        Position end = Objects.requireNonNull(own.latestEnd());
        Bytes verdicts = own.status().verdicts();
        return new RecoveryDecision(Trigger.RECOVER, own.instance(), end, false, others, survey, verdicts);
    }
}
