/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.model.Member;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Lineage.Fork;
import dev.quorate.server.timeline.Position;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LineageTest {
    private static final Lineage OLD = Lineage.of(1);

    /** The survivor knew entry 10 as committed, and had entries of term 3 up to 12. */
    private static final Fork FORK = new Fork(1, 10, new Position(3, 12));

    private static final Lineage RECOVERED = new Lineage(2, List.of(FORK), null, 0);

    @ParameterizedTest
    @CsvSource({"2, 10, true", "3, 12, true", "3, 13, false", "2, 11, false", "4, 12, false"})
    void containsOnlyALogThatPrecedesTheFork(long term, long index, boolean contained) {
        Lineage log = OLD.endingAt(new Position(term, index));
        assertThat(RECOVERED.contains(log)).isEqualTo(contained);
        Lineage recoveredAgain = new Lineage(3, List.of(FORK, new Fork(2, 50, new Position(5, 50))), null, 0);
        assertThat(recoveredAgain.contains(log)).isEqualTo(contained);
    }

    @Test
    void containsDataWithAnUnknownEndOnlyWithoutARecoveryInBetween() {
        assertThat(OLD.contains(OLD)).isTrue();
        assertThat(RECOVERED.contains(RECOVERED)).isTrue();
        assertThat(RECOVERED.contains(OLD)).isFalse();
        assertThat(OLD.contains(RECOVERED)).isFalse();
    }

    @Test
    void takesAnEqualClusterIdAsNoProof() {
        Lineage sameId = new Lineage(1, List.of(FORK), null, 0);
        assertThat(sameId.contains(OLD.endingAt(new Position(3, 13)))).isFalse();
        assertThat(OLD.contains(sameId)).isFalse();
    }

    @Test
    void tellsASplitBrainFromAnInstanceThatMayJoin() {
        Lineage sibling = new Lineage(3, List.of(FORK), null, 0);
        Lineage behind = OLD.endingAt(Position.START);
        assertThat(report(RECOVERED, true).isSplitFrom(report(sibling, false))).isTrue();
        assertThat(report(RECOVERED, true).isSplitFrom(report(behind, true))).isTrue();
        assertThat(report(RECOVERED, true).isSplitFrom(report(behind, false))).isFalse();
        assertThat(report(RECOVERED, true).isSplitFrom(report(Lineage.of(9), true)))
                .as("a restore")
                .isTrue();
    }

    @Test
    void survivesEncoding() {
        for (Lineage lineage :
                List.of(OLD, RECOVERED, RECOVERED.endingAt(Position.START).leftBy(7))) {
            Report report = report(lineage, true);
            assertThat(Report.decode(report.encode())).isEqualTo(report);
        }
    }

    private static Report report(Lineage lineage, boolean hasLeader) {
        Member self = new Member(1, "a", List.of("http://a:2380"), List.of(), true);
        Stage stage = lineage.formerId() == 0 ? Stage.MEMBER : Stage.REJOINING;
        return new Report(
                new Instance(self, stage, lineage, List.of(), false, "", true, Repair.NONE),
                new Report.Status(hasLeader, false, true));
    }
}
