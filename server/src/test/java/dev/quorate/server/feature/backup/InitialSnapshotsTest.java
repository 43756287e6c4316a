/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.server.feature.backup.state.BackupChoice;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.state.KnownSnapshot.Kind;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import dev.quorate.server.feature.backup.store.BackupFolder;
import dev.quorate.server.offline.BackupFetch;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.SeenBackups;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The seeds have the peer URL of member 1. Member 2 belongs to another cluster. */
class InitialSnapshotsTest {
    private static final long OWN = 1;
    private static final long FOREIGN = 2;
    private static final BackupOwner SEEDS = BackupOwner.of("token", List.of(TextSnapshots.peerUrl(OWN)));

    @TempDir
    Path folder;

    private Path backup(int day, long member, long revision, boolean alarm, String end) throws IOException {
        return Files.writeString(
                folder.resolve("backup-2026-05-0" + day + "T06-00-00Z.db"),
                TextSnapshots.rows(List.of(member), List.of(), revision, false, alarm) + end);
    }

    private Path backup(int day, long revision) throws IOException {
        return backup(day, OWN, revision, false, "good");
    }

    private static List<KnownSnapshot> find(Path setting) {
        return new InitialSnapshots(setting, null, Timelines.search(new TextSnapshots(), SEEDS)).find();
    }

    private static KnownSnapshot known(Path file, Kind kind, long revision, Long... members) {
        Set<Long> current = revision == 0 ? Set.of() : Set.of(members[0]);
        Set<Long> all = revision == 0 ? Set.of() : Set.of(members);
        Bytes checksum = revision == 0 ? Bytes.EMPTY : Bytes.utf8("good");
        return new KnownSnapshot(
                file.toString(),
                kind,
                new BackupContent(revision, Position.START, false, all, current, checksum),
                null);
    }

    @Test
    void choosesTheHighestRevisionWhateverItsName() throws IOException {
        backup(1, 5);
        Path latest = backup(2, 9);
        backup(3, 7);
        assertThat(find(folder)).containsExactly(known(latest, Kind.BACKUP, 9, OWN));
    }

    @Test
    void choosesNeitherSideOfASplitBrain() throws IOException {
        Path recovered = Files.writeString(
                folder.resolve("backup-2026-05-01T06-00-00Z.db"),
                TextSnapshots.rows(List.of(OWN), List.of(77L), 1000, false, false) + "good");
        Path kept = Files.writeString(
                folder.resolve("backup-2026-05-02T06-00-00Z.db"),
                TextSnapshots.rows(List.of(OWN), List.of(78L), 9, false, false) + "good");
        assertThat(find(folder))
                .containsExactlyInAnyOrder(
                        known(recovered, Kind.BACKUP, 1000, OWN, 77L), known(kept, Kind.BACKUP, 9, OWN, 78L));
    }

    @Test
    void findsNothingInAnEmptyDirectory() throws IOException {
        Files.createDirectory(folder.resolve("lost+found"));
        assertThat(find(folder)).isEmpty();
    }

    @Test
    void restoresNoOlderBackupBesideTheCopyOfABucket() throws IOException {
        backup(1, 5);
        Path object = Files.createFile(folder.resolve("backup-2026-05-02T06-00-00Z-0123456789abcdef.db.gz.age"));
        assertThatThrownBy(() -> find(folder)).hasMessageContaining(object + " is an object of a bucket");
        assertThatThrownBy(() -> BackupFetch.open(folder.toString(), folder.resolve("key")))
                .hasMessageContaining(object + " is an object of a bucket");
    }

    @Test
    void reportsAMissingPath() {
        Path missing = folder.resolve("missing");
        assertThat(find(missing)).containsExactly(known(missing, Kind.MISSING, 0));
    }

    @Test
    void restoresABackupWithTheAlarmCorruptOnlyIfItIsNamed() throws IOException {
        Path alarmed = backup(2, OWN, 9, true, "good");
        assertThat(find(folder)).containsExactly(known(alarmed, Kind.PROTECTED, 0, OWN));
        assertThat(find(alarmed))
                .singleElement()
                .matches(KnownSnapshot::isRestorable)
                .returns(9L, KnownSnapshot::revision);

        Path sound = backup(1, 5);
        assertThat(find(folder)).containsExactly(known(sound, Kind.BACKUP, 5, OWN));
    }

    @Test
    void restoresAForeignBackupOnlyIfItIsNamed() throws IOException {
        Path foreign = backup(2, FOREIGN, 9, false, "good");
        assertThat(find(folder)).containsExactly(known(foreign, Kind.PROTECTED, 0));
        assertThat(find(foreign)).containsExactly(known(foreign, Kind.NAMED, 9, FOREIGN));

        Path own = backup(1, 5);
        assertThat(find(folder)).containsExactly(known(own, Kind.BACKUP, 5, OWN));
    }

    @ParameterizedTest
    @ValueSource(strings = {"snapshot.db", "etcd-snapshot-1", "backup-2026-05-01T06-00-00Z.db.gz"})
    void protectsASnapshotWithAnotherName(String name) throws IOException {
        Path renamed = Files.move(backup(1, 5), folder.resolve(name));
        assertThat(find(folder)).containsExactly(known(renamed, Kind.PROTECTED, 0));
    }

    @Test
    void failsOnACorruptLatestBackup() throws IOException {
        backup(1, 5);
        Path corrupt = backup(2, OWN, 9, false, "bad");
        assertThatThrownBy(() -> find(folder))
                .isInstanceOf(SnapshotException.class)
                .hasMessageContainingAll(corrupt + " is no intact snapshot", "Move it away");
        assertThatThrownBy(() -> find(corrupt)).hasMessageContaining("Correct initial-snapshot");
    }

    @Test
    void skipsACorruptOlderBackupUntilItIsTheLatest() throws IOException {
        backup(1, 3);
        Path corrupt = backup(2, OWN, 5, false, "bad");
        Path latest = backup(3, 9);
        InitialSnapshots snapshots = new InitialSnapshots(folder, null, Timelines.search(new TextSnapshots(), SEEDS));
        assertThat(snapshots.find()).containsExactly(known(latest, Kind.BACKUP, 9, OWN));

        Files.delete(latest);
        assertThatThrownBy(snapshots::find).hasMessageContaining(corrupt + " is no intact snapshot");
    }

    private Path recorded(int day, long index) throws IOException {
        return recorded(day, index, Timelines.of(7));
    }

    private Path recorded(int day, long index, Timeline history) throws IOException {
        Path file = Files.writeString(
                folder.resolve("backup-2026-05-0" + day + "T06-00-00Z.db"),
                TextSnapshots.rows(Map.of(OWN, "http://old:1"), List.of(), 5, new Position(2, index), false) + index
                        + " good");
        BackupCatalog.beside(file, new TextSnapshots())
                .addRecord(String.valueOf(file.getFileName()), new BackupOrigin(history, SEEDS, 0, true));
        return file;
    }

    @Test
    void ranksByTheLogIfOnlyUsersHaveChanged() throws IOException {
        Path latest = recorded(1, 20);
        recorded(2, 10);
        assertThat(find(folder)).extracting(KnownSnapshot::path).containsExactly(latest.toString());
    }

    @Test
    void prefersALaterHistoryUnlessItBeganEmpty() throws IOException {
        recorded(1, 20);
        Timeline empty = new Timeline(
                new TimelineId(8),
                0,
                Ancestry.NONE.seeing(new SeenBackups(Map.of(new TimelineId(7), new Position(2, 20)), 0)));
        recorded(2, 5, empty);
        assertThat(BackupChoice.among(find(folder), SEEDS, TimelineSelection.NONE)
                        .choices())
                .contains("#timelines=7,-8", "#timelines=8,-7");

        Timeline forced = new Timeline(new TimelineId(9), 0, empty.forkAt(new Position(2, 5)));
        recorded(2, 6, forced);
        assertThat(BackupChoice.among(find(folder), SEEDS, TimelineSelection.NONE)
                        .snapshot())
                .isNull();

        Path restored =
                recorded(2, 5, new Timeline(empty.id(), 0, empty.ancestry().plus(Ancestry.RESTORED)));
        assertThat(BackupChoice.among(find(folder), SEEDS, TimelineSelection.NONE)
                        .snapshot())
                .returns(restored.toString(), KnownSnapshot::path);
    }

    @Test
    void failsOnAFileThatItsRecordDoesNotDescribe() throws IOException {
        Files.move(recorded(1, 10), recorded(2, 20), StandardCopyOption.REPLACE_EXISTING);
        assertThatThrownBy(() -> find(folder)).hasMessageContaining("not the file that its record describes");
    }

    @Test
    void failsOnACorruptRecordUntilItIsDeleted() throws IOException {
        Path older = backup(1, 3);
        Path latest = backup(2, 5);
        Path record = Files.writeString(folder.resolve("." + older.getFileName() + ".record"), "garbage");
        assertThatThrownBy(() -> find(folder)).hasMessageContainingAll(record.toString(), "delete it");
        assertThat(find(older)).containsExactly(known(older, Kind.NAMED, 3, OWN));
        Files.delete(record);
        assertThat(find(folder)).containsExactly(known(latest, Kind.BACKUP, 5, OWN));
    }

    @Test
    void givesANamedCopyTheRecordOfItsOriginal() throws IOException {
        Path copy = Files.copy(recorded(1, 10), folder.resolve("copy.db"));
        List<KnownSnapshot> files = new InitialSnapshots(
                        copy,
                        new BackupFolder(folder, new TextSnapshots()),
                        Timelines.search(new TextSnapshots(), SEEDS))
                .find();
        assertThat(BackupChoice.among(files, SEEDS, TimelineSelection.NONE).snapshot())
                .returns(copy.toString(), KnownSnapshot::path)
                .returns(new TimelineId(7), KnownSnapshot::timelineId);
    }

    @Test
    void protectsTheBackupsOfAMovedClusterBesideAnEmptyLocation(@TempDir Path mistyped) throws IOException {
        recorded(1, 10);
        BackupFolder own = new BackupFolder(folder, new TextSnapshots());
        for (String token : List.of("token", "other")) {
            BackupOwner moved = BackupOwner.of(token, List.of("http://away:2380"));
            assertThat(new InitialSnapshots(mistyped, own, Timelines.search(new TextSnapshots(), moved)).find())
                    .hasSize(token.equals("token") ? 1 : 0);
        }
    }

    @Test
    void reportsAnEmptyLocationUnlessTheOperatorHasChosenToStartEmpty(@TempDir Path empty) throws IOException {
        BackupFolder own = new BackupFolder(folder, new TextSnapshots());
        var search = Timelines.search(
                new TextSnapshots(), SEEDS, TimelineSelection.parse(empty + "#timelines=-7"), RestoreContext.DIRECT);
        InitialSnapshots snapshots = new InitialSnapshots(empty, own, search);
        assertThat(snapshots.report()).extracting(KnownSnapshot::kind).containsExactly(Kind.EMPTY);
        recorded(1, 10);
        assertThat(snapshots.report()).isEmpty();
    }

    @Test
    void protectsABackupThatIsNewerThanTheNamedFile() throws IOException {
        Path named = Files.move(backup(1, 5), folder.resolve("snapshot.db"));
        InitialSnapshots snapshots = new InitialSnapshots(
                named, new BackupFolder(folder, new TextSnapshots()), Timelines.search(new TextSnapshots(), SEEDS));
        backup(2, 5);
        assertThat(snapshots.find()).containsExactly(known(named, Kind.NAMED, 5, OWN));

        Path newer = backup(3, 9);
        assertThat(snapshots.find())
                .containsExactly(known(named, Kind.NAMED, 5, OWN), known(newer, Kind.PROTECTED, 9, OWN));
    }
}
