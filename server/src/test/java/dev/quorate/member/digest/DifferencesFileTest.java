/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.server.datadir.DifferencesFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens the stored formats of a {@link ComparisonRecord}. It is in this package to see the record's fields. */
class DifferencesFileTest {
    @Test
    void opensTheFirstFormatOfTheFile(@TempDir Path member) throws IOException {
        Files.write(member.resolve("differences"), HexFormat.of().parseHex("0a0c080210041805200628033001a4f26143"));
        assertThat(ComparisonRecord.decode(new DifferencesFile(member).read())
                        .differences
                        .values())
                .containsExactly(new Difference(2, 4, 5, 6, Set.of(3L), true));
    }

    @Test
    void opensTheFilesWithVerdicts(@TempDir Path member) throws IOException {
        Files.write(
                member.resolve("differences"),
                HexFormat.of()
                        .parseHex("0a0c080210041805200628033001121608021004180520ffffffffff"
                                + "ffffff7f2801280338072204080210032a04080910031801c93788b4"));
        Files.write(
                member.resolve("lifted-verdicts"),
                HexFormat.of().parseHex("121008021004180520062801280330013807797a37c8"));
        DifferencesFile file = new DifferencesFile(member);
        ComparisonRecord record = ComparisonRecord.decode(file.read());
        assertThat(record.verdicts.values())
                .containsExactly(new VerdictState(2, 7, 4, 5, Long.MAX_VALUE, false, Set.of(1L, 3L)));
        assertThat(List.of(record.owner, record.snapshotIndex, record.snapshotSender))
                .containsExactly(1L, 2L, 3L);
        assertThat(record.pendingSnapshots).isEqualTo(Map.of(9L, 3L));
        assertThat(record.encode()).isEqualTo(file.read());
        assertThat(record.lifting(2)).isEqualTo(file.readLifts());
        assertThat(ComparisonRecord.decode(file.readForRecovery()).verdicts.values())
                .containsExactly(new VerdictState(2, 7, 4, 5, 6, true, Set.of(1L, 3L)));
    }
}
