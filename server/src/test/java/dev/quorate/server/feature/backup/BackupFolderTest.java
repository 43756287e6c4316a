/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.testing.FileTrace;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.feature.backup.store.BackupFolder;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.feature.backup.store.BackupStore.FullException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupFolderTest extends BackupStoreContract {
    @TempDir
    Path work;

    private long reserveBytes;

    @Override
    BackupStore store(long memberId) {
        return new BackupFolder(work.resolve("backups"), new TextSnapshots(), memberId, () -> reserveBytes);
    }

    @Override
    void disconnect() throws IOException {
        DurableFiles.deleteTree(work.resolve("backups"));
        Files.createSymbolicLink(work.resolve("backups"), work.resolve("unmounted"));
    }

    @Test
    void refusesADamagedBackup() throws IOException {
        assertThatThrownBy(() -> put(store(1), ROWS + "evil")).hasMessageContaining("damaged");
        assertThat(store(1).list()).isEmpty();
    }

    @Test
    void leavesTheDiskReserveFreeAlsoIfTheStoreGrowsMeanwhile() throws IOException {
        BackupStore store = store(1);
        store.prepare();
        store.requireSpace(1);
        reserveBytes = DurableFiles.totalBytes(work);
        assertThatThrownBy(() -> store.requireSpace(1)).isInstanceOf(FullException.class);
        assertThatThrownBy(() -> store.put(BackupName.from(0), out -> out.write(new byte[8 << 20])))
                .isInstanceOf(FullException.class);
        assertThat(work.resolve("backups")).isEmptyDirectory();
    }

    @Test
    void syncsABackupBeforeItGetsItsName() throws IOException {
        FileTrace trace = new FileTrace(work);
        String name = put(new BackupFolder(trace.root(), new TextSnapshots(), 1, () -> 0), ROWS + "good");

        assertThat(trace.take())
                .map(operation -> operation.replaceAll(Pattern.quote(name) + "\\S+", "part"))
                .endsWith("write part", "sync part", "move part " + name, "sync .");
    }
}
