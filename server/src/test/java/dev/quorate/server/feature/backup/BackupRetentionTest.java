/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static dev.quorate.server.feature.backup.RetentionVerdict.FOREIGN;
import static dev.quorate.server.feature.backup.RetentionVerdict.LAST_GOOD;
import static dev.quorate.server.feature.backup.RetentionVerdict.NEEDED;
import static dev.quorate.server.feature.backup.RetentionVerdict.NO_ROOM;
import static dev.quorate.server.feature.backup.RetentionVerdict.OUTVOTED;
import static dev.quorate.server.feature.backup.RetentionVerdict.RECENT;
import static dev.quorate.server.feature.backup.RetentionVerdict.REPLACED;
import static dev.quorate.server.feature.backup.RetentionVerdict.UNKNOWN;
import static dev.quorate.server.feature.backup.RetentionVerdict.UNSCHEDULED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The reason of each verdict. The model tests check that the deletions are safe. */
class BackupRetentionTest {
    private static final String CONTENT = TextSnapshots.rows(List.of(1L, 2L, 3L), List.of(), 5, false, false) + "good";
    private static final BackupOwner OWNER = BackupOwner.of("token", List.of(TextSnapshots.peerUrl(1)));
    private static final Timeline OWN = Timelines.of(7);
    private static final BackupRetention TWO_AT_NOON = new BackupRetention(
            2,
            6,
            Duration.ofHours(6),
            OWN,
            OWNER,
            Instant.parse("2026-05-01T12:00:00Z").toEpochMilli(),
            new Lineage(9, List.of(), null, 0));

    @TempDir
    Path folder;

    private static String name(String hour) {
        return "backup-2026-05-01T" + hour + "-00-00Z.db";
    }

    private BackupCatalog catalog() throws IOException {
        return BackupCatalog.beside(folder.resolve(name("12")), new TextSnapshots());
    }

    private void add(Timeline writer, boolean scheduled, String... hours) throws IOException {
        for (String hour : hours) {
            Files.writeString(folder.resolve(name(hour)), CONTENT);
            catalog()
                    .addRecord(name(hour), new BackupOrigin(writer, OWNER, BackupName.millisOf(name(hour)), scheduled));
        }
    }

    private List<RetentionVerdict> latestFirst(BackupRetention retention) throws IOException {
        var all = catalog().list();
        return all.stream().map(retention.plan(all)::of).toList();
    }

    @Test
    void keepsFurtherBackupsForTheRecentPastWhileThereIsRoom() throws IOException {
        add(OWN, true, "12", "11", "10", "06", "05");

        assertThat(latestFirst(TWO_AT_NOON)).containsExactly(RECENT, RECENT, NEEDED, NEEDED, REPLACED);
        assertThat(latestFirst(TWO_AT_NOON.withoutExtras()))
                .containsExactly(RECENT, RECENT, NO_ROOM, NO_ROOM, REPLACED);
    }

    @Test
    void letsNoBackupOfASlowClockCoverThePast() throws IOException {
        add(OWN.withSerial(1), true, "01");
        add(OWN.withSerial(2), true, "08");
        add(OWN.withSerial(3), true, "02");
        add(OWN.withSerial(4), true, "12");

        assertThat(latestFirst(TWO_AT_NOON)).containsExactly(RECENT, NEEDED, RECENT, NEEDED);
    }

    @Test
    void deletesAnOutvotedBackupInsteadOfTheLastGoodOne() throws IOException {
        add(OWN, true, "12", "06", "02", "01");
        Files.createFile(folder.resolve(BackupName.markerOf(name("12"))));
        Files.createFile(folder.resolve(BackupName.markerOf(name("06"))));

        assertThat(latestFirst(TWO_AT_NOON)).containsExactly(RECENT, OUTVOTED, LAST_GOOD, REPLACED);
    }

    @Test
    void tellsWhyABackupIsNotItsOwn() throws IOException {
        add(OWN, true, "12", "06");
        add(OWN, false, "03");
        add(Timelines.of(8), true, "02");
        Files.writeString(folder.resolve(name("01")), "no snapshot");

        assertThat(latestFirst(TWO_AT_NOON)).containsExactly(RECENT, RECENT, UNSCHEDULED, FOREIGN, UNKNOWN);
    }
}
