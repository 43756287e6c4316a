/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.server.backup.KnownSnapshot.Kind;
import dev.quorate.server.node.Position;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Format 1 of a backup's record and of {@code member/history}. These bytes must stay readable. */
class StoredFormatsTest {
    private static final BackupOwner OWNER = BackupOwner.of("token", List.of("http://a:2380"));
    private static final BackupHistory HISTORY =
            new BackupHistory(3, 4, 5, Map.of(1L, new Position(6, 7)), Map.of(2L, new Position(8, 9)));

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
    void keepsTheIdOfAHistoryFile() throws IOException {
        Files.write(
                folder.resolve("history"),
                Base64.getDecoder()
                        .decode(
                                "ChYIAxAFKAQaBggBEAYYByIGCAIQCBgJEBAaHy0xMjU0NDAyMDAwNDI0NTA4MTQ0IFsvL2E6MjM4MF1cV/sI"));
        HistoryFile file = new HistoryFile(folder);
        file.start(16, OWNER, Position.START);
        assertThat(file.get()).isEqualTo(HISTORY);
    }
}
