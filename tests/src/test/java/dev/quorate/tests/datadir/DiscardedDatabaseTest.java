/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.schema.Buckets;
import dev.quorate.server.datadir.ConvertedStore;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.FileLocks;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.datadir.StoreFolders;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.StoppedMember;
import dev.quorate.server.offline.StoreConversion;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The deletion of {@code snap/db}, which etcd may have opened or written. {@link EtcdDuringConversionIT} runs etcd. */
@Timeout(120)
@Tag("slow")
@DisabledOnOs(OS.WINDOWS)
class DiscardedDatabaseTest {
    @TempDir
    Path work;

    private Path data;
    private Path member;
    private Path database;
    private String written;

    @BeforeEach
    void create() {
        data = work.resolve("data");
        member = data.resolve("member");
        database = member.resolve("snap/db");
        written = Members.create(data, null, "bbolt", TestSeed.random());
    }

    @Test
    void invalidatesTheFileWhileItAndTheWalAreLocked() throws IOException {
        Path wal = member.resolve("wal/0000000000000000-0000000000000000.wal");
        List<String> seen = new ArrayList<>();
        Path observed = ObservedFiles.of(data, (operation, paths) -> {
            if (operation.equals("truncate") && paths.contains(database)) {
                assertThatThrownBy(() -> openDatabase().close()).hasMessageContaining("in use");
            }
            if (operation.matches("truncate|delete") && paths.toString().matches(".*(snap/db|discard-bbolt)]")) {
                seen.add(operation + " " + member.relativize(paths.get(0)) + " " + FileLocks.isLockedHere(wal));
            }
        });
        try (FileChannel waiting = FileChannel.open(database)) {
            StoreConversion.run(observed, "h2", bytes -> {});
            assertThat(waiting.size()).isOne();
        }
        assertThat(seen).containsExactly("truncate snap/db true", "delete snap/db true", "delete discard-bbolt true");
        assertThat(FileLocks.isLockedHere(wal)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void leavesAFileWithAnotherNameIntact(boolean symbolic) throws IOException {
        Path other = Files.move(database, work.resolve("other"));
        assertThat(symbolic ? Files.createSymbolicLink(database, other) : Files.createLink(database, other))
                .exists();
        byte[] before = Files.readAllBytes(other);

        StoreConversion.run(data, "h2", bytes -> {});

        assertThat(other).hasBinaryContent(before);
        assertThat(StoreFolders.engines(member)).containsExactly("h2");
        assertThat(Members.content(data, null)).isEqualTo(written);
    }

    /** Leaves what a kill at the commit leaves, and lets a member write to the old store, as etcd would. */
    private void killAtTheCommit(boolean writes) throws IOException {
        Path old = Files.copy(database, work.resolve("old"));
        StoreConversion.run(data, "h2", bytes -> {});
        Files.move(old, database);
        if (writes) {
            Path aside = Files.move(member.resolve("store-h2"), work.resolve("aside"));
            try (EmbeddedMember etcd = Members.start(ObservedFiles.quick(data), null, "bbolt")) {
                etcd.kv().put(PutRequest.of(Bytes.utf8("late"), Bytes.EMPTY)).join();
                written = Members.content(etcd);
            }
            Files.move(aside, member.resolve("store-h2"));
        }
        Files.createFile(member.resolve("discard-bbolt"));
    }

    @Test
    void countsAndKeepsAFileThatIsNewer() throws IOException {
        killAtTheCommit(true);

        assertThat(DataDir.storedEngines(data)).containsExactly("bbolt", "h2");
        DataDir.open(data, null).close();
        assertThatThrownBy(() -> Members.start(data, null, "h2").close()).hasMessageContaining("storage convert");
        assertThat(StoreConversion.run(data, null, "", "h2", bytes -> {})).hasSize(1);
        assertThat(Members.content(data, null)).isEqualTo(written);
    }

    @Test
    void keepsANewerFileWhenItCompletesTheConversionOfAnEarlierRelease() throws IOException {
        killAtTheCommit(true);
        Files.delete(member.resolve("discard-bbolt"));
        Files.move(member.resolve("store-h2"), member.resolve("converted-h2"));

        DataDir.open(data, null).close();

        assertThat(DataDir.storedEngines(data)).containsExactly("bbolt", "h2");
    }

    @Test
    void deletesAFileThatIsNotNewerOnlyUnderItsLock() throws IOException {
        killAtTheCommit(false);

        try (StorageEngine etcd = openDatabase()) {
            assertThatThrownBy(() -> ConvertedStore.cleanUp(member)).hasMessageContainingAll("in use", "Stop etcd");
            assertThat(Files.size(database)).isGreaterThanOrEqualTo(etcd.sizeInUse());
        }
        try (FileChannel waiting = FileChannel.open(database)) {
            assertThat(Members.content(data, null)).isEqualTo(written);
            assertThat(waiting.size()).isOne();
        }
        assertThat(database).doesNotExist();
    }

    @Test
    void doesNotReplaceAFileThatEtcdCreatesAtTheLastMoment() throws IOException {
        StoreConversion.run(data, "h2", bytes -> {});
        List<StorageEngine> etcd = new ArrayList<>();
        Path observed = ObservedFiles.of(data, (operation, paths) -> {
            if (etcd.isEmpty() && operation.equals("move") && paths.contains(database)) {
                etcd.add(openDatabase());
            }
        });
        try {
            assertThatThrownBy(() -> StoreConversion.run(observed, "bbolt", bytes -> {}))
                    .hasMessageContaining("stop etcd, and try again");
            assertThat(Files.size(database)).isGreaterThan(1);
        } finally {
            etcd.forEach(StorageEngine::close);
        }
        StoreConversion.run(data, "bbolt", bytes -> {});
        assertThat(Members.content(data, null)).isEqualTo(written);
    }

    @Test
    void keepsTheFileAndAdvisesNoDeletionIfTheNewStoreIsDamaged() throws IOException {
        killAtTheCommit(false);
        byte[] before = Files.readAllBytes(database);
        for (String name : StoreFolders.suffixes(member.resolve("store-h2"), "")) {
            Files.writeString(member.resolve("store-h2").resolve(name), "damaged ".repeat(10_000));
        }

        assertThatThrownBy(() -> ConvertedStore.cleanUp(member))
                .hasMessageContaining("move that file")
                .hasMessageNotContaining("delete that file");
        assertThat(database).hasBinaryContent(before);
    }

    @Test
    void defragmentationInvalidatesTheOldFile() throws IOException {
        try (FileChannel waiting = FileChannel.open(database);
                StoppedMember stopped = StoppedMember.open(data)) {
            stopped.defragment();
            assertThat(waiting.size()).isOne();
        }
        assertThat(member.resolve("snap/converting.tmp")).doesNotExist();
        assertThat(Members.content(data, null)).isEqualTo(written);
    }

    @Test
    void defragmentationLeavesAFileIntactThatIsLinkedMeanwhile() throws IOException {
        Path backup = work.resolve("backup");
        Path observed = ObservedFiles.withLinks(data, (operation, paths) -> {
            if (operation.equals("move") && paths.contains(database)) {
                Files.createLink(backup, database);
            }
        });
        try (StoppedMember stopped = StoppedMember.open(observed)) {
            stopped.defragment();
        }

        Files.move(backup, database, StandardCopyOption.REPLACE_EXISTING);
        assertThat(Members.content(data, null)).isEqualTo(written);
    }

    private StorageEngine openDatabase() {
        return StorageEngines.named("bbolt").open(member.resolve("snap"), Buckets.ALL);
    }
}
