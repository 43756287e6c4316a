/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.server.timeline.Position;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The order of snapshot files that have no records. */
final class BackupContentTest {
    private static final Set<Long> ALL = Set.of(1L, 2L, 3L);

    private static BackupContent file(long revision, Set<Long> current) {
        return new BackupContent(revision, new Position(1, revision), false, ALL, current, Bytes.EMPTY);
    }

    @Test
    void ordersNeitherSideOfASplitBrainBeforeItAdmitsAMember() {
        BackupContent one = file(20, Set.of(1L));
        BackupContent other = file(30, Set.of(2L));

        assertThat(other.supersedes(one)).isFalse();
        assertThat(other.reaches(one)).isFalse();
        assertThat(one.supersedes(other)).isFalse();
    }

    @Test
    void ordersARecoveredClusterAfterItsOriginOnly() {
        BackupContent recovered = file(20, Set.of(1L));

        assertThat(recovered.supersedes(file(10, ALL))).isTrue();
        assertThat(file(30, ALL).supersedes(recovered)).isFalse();
    }

    @Test
    void ordersAReportWithoutCurrentMembersByItsRevision() {
        BackupContent reported = new BackupContent(10, Position.START, false, ALL, Set.of(), Bytes.EMPTY);

        assertThat(file(20, ALL).supersedes(reported)).isTrue();
        assertThat(file(10, ALL).isSameFileAs(reported)).isTrue();
    }
}
