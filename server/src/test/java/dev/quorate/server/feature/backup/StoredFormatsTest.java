/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.server.feature.backup.segment.LogLink;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.Segment;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.state.KnownSnapshot.Kind;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.SeenBackups;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Format 1 of a backup's record, of a segment of the log, and of {@code member/history}. These bytes must stay
 * readable.
 */
class StoredFormatsTest {
    private static final BackupOwner OWNER = BackupOwner.of("token", List.of("http://a:2380"));
    private static final Timeline HISTORY = new Timeline(
            new TimelineId(3),
            4,
            new Ancestry(
                    Ancestry.Root.EMPTY,
                    Map.of(new TimelineId(1), new Position(6, 7)),
                    new SeenBackups(Map.of(new TimelineId(2), new Position(8, 9)), 5)));

    static final Segment SEGMENT = new Segment(
            HISTORY.id(),
            new LogLink(12, 11, 16),
            List.of(new LogMark(12, 10, 15), new LogMark(15, 11, 17)),
            List.of(
                    new Entry(12, 13, EntryType.NORMAL, Bytes.EMPTY),
                    new Entry(12, 14, EntryType.NORMAL, Bytes.utf8("put")),
                    new Entry(12, 15, EntryType.CONF_CHANGE, Bytes.utf8("add"))),
            /* writer= */ 0,
            /* sparse= */ false);

    @TempDir
    Path folder;

    @Test
    void readsARecord() throws IOException {
        Path backup = Files.createFile(folder.resolve("backup-2026-05-01T06-00-00Z.db"));
        Files.write(
                folder.resolve(".backup-2026-05-01T06-00-00Z.db.record"),
                Base64.getDecoder()
                        .decode(
                                "EAIYCiANIA4oDTALOAxAAUoEaGFzaFI2ChYIAxAFKAQaBggBEAYYByIGCAIQCBgJEJDKobntgN7L7gEgDygBGg1odHRwOi8vYToyMzgwfKguEg=="));
        BackupContent content =
                new BackupContent(10, new Position(11, 12), true, Set.of(13L, 14L), Set.of(13L), Bytes.utf8("hash"));
        assertThat(BackupCatalog.records(
                        BackupCatalog.beside(backup, new TextSnapshots()).list()))
                .containsExactly(new KnownSnapshot(
                        backup.toString(), Kind.BACKUP, content, new BackupOrigin(HISTORY, OWNER, 15, true)));
    }

    @Test
    void readsASegmentThatContinuesARecordWithTheHashOfItsEntry() throws IOException {
        Path backup = Files.createFile(folder.resolve("backup-2026-05-01T06-00-00Z.db"));
        Files.write(
                folder.resolve(".backup-2026-05-01T06-00-00Z.db.record"),
                Base64.getDecoder()
                        .decode(
                                "EAIYCiANIA4oDTALOAxAAUoEaGFzaFI4ChYIAxAFKAQaBggBEAYYByIGCAIQCBgJEJDKobntgN7L7gEgDygBMBAaDWh0dHA6Ly9hOjIzODA41lwu"));
        String name = "archive/0000000000000003-000000000000000015-13-12-11-17.log";
        Files.createDirectory(folder.resolve("archive"));
        Files.write(
                folder.resolve(name),
                Base64.getDecoder().decode("CAEQAxgMIAsoEDIGCAwQChgPMgYIDxALGBE6AggMOgcIDBoDcHV0OgkIDBABGgNhZGRs6X7P"));
        BackupCatalog catalog = BackupCatalog.beside(backup, new TextSnapshots());
        SegmentName parsed = new SegmentName(name, HISTORY.id(), 15, 13, 12, 11, 17);
        assertThat(catalog.log(HISTORY.id(), 12)).containsExactly(parsed);
        assertThat(catalog.read(parsed)).isEqualTo(SEGMENT);
        assertThat(catalog.list().get(0).link()).isEqualTo(SEGMENT.previous());
        assertThat(SEGMENT.link(14).hash()).isEqualTo(0x373cb2c6d4fe2778L);
    }

    @Test
    void keepsTheIdOfAHistoryFile() throws IOException {
        Files.write(
                folder.resolve("history"),
                Base64.getDecoder()
                        .decode(
                                "ChYIAxAFKAQaBggBEAYYByIGCAIQCBgJEBAaHy0xMjU0NDAyMDAwNDI0NTA4MTQ0IFsvL2E6MjM4MF1cV/sI"));
        TimelineFile file = new TimelineFile(folder);
        file.open(16, "token", List.of("http://a:2380"), Position.START);
        assertThat(file.get()).isEqualTo(HISTORY);
        assertThat(file.firstSerial()).isZero();
    }

    @Test
    void keepsTheFirstSerialOfADataDirectory() {
        new TimelineFile(folder).set(HISTORY);
        assertThat(new TimelineFile(folder).firstSerial()).isEqualTo(Long.MAX_VALUE);
        new TimelineFile(folder).set(HISTORY, 4);
        TimelineFile file = new TimelineFile(folder);
        file.open(16, "token", List.of("http://a:2380"), Position.START);
        file.set(HISTORY.withSerial(5));
        assertThat(new TimelineFile(folder).firstSerial()).isEqualTo(4);
    }

    @Test
    void readsTheWritersAndTheMarkersOfAnOutvotedMember() throws IOException {
        Path backup = Files.createFile(folder.resolve("backup-2026-05-01T06-00-00Z.db"));
        Files.write(
                folder.resolve(".backup-2026-05-01T06-00-00Z.db.record"),
                Base64.getDecoder()
                        .decode(
                                "EAIYCiANIA4oDTALOAxAAUoEaGFzaFI8ChYIAxAFKAQaBggBEAYYByIGCAIQCBgJEJDKobntgN7L7gEgDygBMBA4DUAJGg1odHRwOi8vYToyMzgwPatg9Q=="));
        Files.createDirectory(folder.resolve("archive"));
        Files.write(
                folder.resolve("archive/0000000000000003-000000000000000015-13-12-11-17.log"),
                Base64.getDecoder()
                        .decode("CAEQAxgMIAsoEDIGCAwQChgPMgYIDxALGBE6AggMOgcIDBoDcHV0OgkIDBABGgNhZGRADY8TTMY="));
        Files.createFile(folder.resolve(".outvoted-backup-2026-05-01T06-00-00Z.db"));
        Files.createFile(folder.resolve(".outvoted-0000000000000003-000000000000000d"));
        BackupCatalog catalog = BackupCatalog.beside(backup, new TextSnapshots());
        assertThat(catalog.list().get(0).origin())
                .isEqualTo(
                        new BackupOrigin(HISTORY, OWNER, 15, true, 16, new BackupOrigin.Writer(13, 9, true, Set.of())));
        assertThat(catalog.read(catalog.log(HISTORY.id(), 12).get(0)).writer()).isEqualTo(13);
        assertThat(catalog.markersOf(HISTORY.id(), 13)).hasSize(1);
        assertThat(catalog.markersOf(HISTORY.id(), 14)).isEmpty();
    }
}
