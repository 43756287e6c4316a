/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.Checksums;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.server.feature.backup.segment.LogLink;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.Segment;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Locations that are written by hand. Times are seconds, and each entry raises the revision, so it equals the index.
 */
class RestoreByTimeTest {
    private static final long START = 1_800_000_000_000L;
    private static final long UNDATED = -START / 1000;
    private static final long DAY = 86_400;
    private static final Timeline TIMELINE = Timelines.of(7);
    private static final BackupOwner OWNER = BackupOwner.of("token", List.of(TextSnapshots.peerUrl(1)));

    @TempDir
    Path folder;

    private LogMark last = new LogMark(10, 10, START);
    private long term = 2;

    private static long millis(long seconds) {
        return START + 1000 * seconds;
    }

    private BackupCatalog catalog() {
        return BackupCatalog.beside(folder.resolve("any"), new TextSnapshots());
    }

    private void backup(long index, long seconds) throws IOException {
        backup(index, index, seconds);
    }

    private void backup(long index, long revision, long seconds) throws IOException {
        String name = BackupName.from(millis(seconds)).next();
        Files.createFile(folder.resolve(name));
        BackupContent content =
                new BackupContent(revision, new Position(term, index), false, Set.of(), Set.of(), Bytes.EMPTY);
        catalog().addRecord(name, content, new BackupOrigin(TIMELINE, OWNER, millis(seconds), true));
    }

    /** Archives one write for each proposal time, with a last mark. */
    private void segment(boolean sparse, long newTerm, long markSeconds, long... proposed) throws IOException {
        List<Entry> entries = new ArrayList<>();
        for (long seconds : proposed) {
            Bytes data = Commands.encode(
                    CommandHeader.of(1), new Command.Put(PutRequest.of(Bytes.utf8("k"), Bytes.EMPTY)), millis(seconds));
            entries.add(new Entry(newTerm, last.index() + entries.size() + 1, EntryType.NORMAL, data));
        }
        LogMark end = new LogMark(entries.getLast().index(), entries.getLast().index(), millis(markSeconds));
        Segment segment =
                new Segment(TIMELINE.id(), new LogLink(last.index(), term, 0), List.of(last, end), entries, 1, sparse);
        catalog().store.put(List.of(segment.name()).iterator(), Checksums.append(segment.encode())::writeTo);
        last = end;
        term = newTerm;
    }

    private long indexAt(long seconds) throws IOException {
        RestorePoint point = new BackupTimelines(catalog().store).atTime(null, millis(seconds));
        return point.start().index() + point.entriesMax();
    }

    private void assertRefuses(long seconds, String... texts) {
        assertThatThrownBy(() -> indexAt(seconds))
                .isInstanceOf(SnapshotException.class)
                .hasMessageContainingAll(texts);
    }

    @ParameterizedTest
    @CsvSource({"0, 10", "20, 10", "21, 11", "35, 12", "60, 13", "100, 13", "101, 14", "600, 14"})
    void stopsBeforeTheFirstLaterProposalThoughAnotherLeaderHasArchivedIt(long seconds, long index) throws IOException {
        backup(10, 0);
        segment(true, 3, 600, 20, 30, 40, 100);
        assertThat(indexAt(seconds)).isEqualTo(index);
    }

    @Test
    void refusesATimeAfterTheLastMarkUnlessAnIdleBackupFollows() throws IOException {
        backup(10, 0);
        segment(true, 2, 21, 21);
        assertThat(indexAt(21)).isEqualTo(11);
        assertRefuses(22, "revision 11", "--timeline=7 and without --time");
        backup(11, 500);
        assertThat(indexAt(22)).isEqualTo(11);
    }

    @Test
    void placesOnlyTheTimesOfTheBackupsWithoutALogArchive() throws IOException {
        backup(10, 0);
        backup(20, 100);
        assertThat(indexAt(0)).isEqualTo(10);
        assertThat(indexAt(100)).isEqualTo(20);
        assertRefuses(50, "--rev=10", "--rev=20");
    }

    @ParameterizedTest
    @CsvSource({"false, 2, true", "false, 3, false", "true, 2, false"})
    void placesUndatedWritesOnlyIfOneLeaderHasNotedEachSecond(boolean sparse, long newTerm, boolean placed)
            throws IOException {
        backup(10, 0);
        segment(sparse, newTerm, 100, UNDATED, UNDATED);
        assertThat(indexAt(0)).isEqualTo(10);
        assertThat(indexAt(100)).isEqualTo(12);
        if (placed) {
            assertThat(indexAt(50)).isEqualTo(10);
        } else {
            assertRefuses(50, "--rev=10", "--rev=12");
        }
    }

    @Test
    void refusesABackupOfASlowClockAlsoBeforeARightOne() throws IOException {
        backup(10, 0);
        backup(20, -30 * DAY);
        assertRefuses(50, "a clock was wrong", "--rev=10", "--rev=20");
        backup(20, 100);
        assertRefuses(50, "a clock was wrong");
        assertThat(new BackupTimelines(catalog().store)
                        .atRevision(null, 10)
                        .start()
                        .index())
                .isEqualTo(10);
    }

    @Test
    void namesBothPlacesAtWhichAFastClockPassesTheTime() throws IOException {
        backup(10, 0);
        segment(true, 2, 11, 10);
        segment(true, 2, DAY, DAY);
        segment(true, 2, 31, 30);
        segment(true, 2, 61, 60);
        assertRefuses(40, "a clock was wrong", "--rev=11", "--rev=13");
        assertThat(indexAt(5)).isEqualTo(10);
    }

    @ParameterizedTest
    @CsvSource({"86400, 30", "30, -86400"})
    void refusesAFollowersWrongClockThatNoNameShows(long first, long second) throws IOException {
        backup(10, 0);
        segment(true, 2, 61, first, second, 60);
        assertRefuses(40, "a clock was wrong");
    }

    @Test
    void ordersWritesThatRaiseNoRevisionByTheirIndex() throws IOException {
        backup(10, 10, 0);
        backup(11, 10, 100);
        assertRefuses(50, "--time=2027-01-15T08:00:00Z", "--time=2027-01-15T08:01:40Z");
        backup(12, 10, -30 * DAY);
        assertRefuses(50, "a clock was wrong");
    }

    @Test
    void placesTheMarkThatFollowsABackupOfTheSameEntry() throws IOException {
        backup(10, 0);
        segment(true, 2, 22, 20);
        backup(11, 21);
        assertThat(indexAt(22)).isEqualTo(11);
    }

    @Test
    void namesAGap() throws IOException {
        backup(10, 0);
        last = new LogMark(15, 15, millis(10));
        segment(true, 2, 21, 20);
        assertRefuses(21, "gap", "--rev=10");
    }
}
