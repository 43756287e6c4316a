/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static dev.quorate.tests.datadir.InterruptedRecoveryTest.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.files.DurableFiles;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.DirectoryLock;
import dev.quorate.server.datadir.MemberCheck;
import dev.quorate.server.datadir.RecoverFiles;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.feature.autopilot.AutopilotException;
import dev.quorate.server.feature.autopilot.InstanceFolder;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Position;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The autopilot checks, moves and deletes real files, and is killed before each file operation. */
class InstanceFolderTest {
    private static final String ROW = "Zq7#a row!x9Kw";
    private static final String ENTRY = "an entry";
    private static final String WAL = "wal/0000000000000000-0000000000000000.wal";

    @TempDir
    Path root;

    static InstanceFolder open(Path data, DirectoryLock lock) {
        InstanceFolder.Storage storage = new InstanceFolder.Storage() {
            @Override
            public boolean holdsLog() {
                return Files.exists(data.resolve("member").resolve(WAL));
            }

            @Override
            public boolean holdsStore() {
                return DataDir.storedEngine(data).isPresent();
            }

            @Override
            public <T> T open(BiFunction<StorageEngine, @Nullable SurvivorLog, T> work) {
                throw new UnsupportedOperationException();
            }

            @Override
            public void verify(Path folder) throws IOException {
                SnapshotFormat format =
                        Adapters.INSTALLED.first(SnapshotFormat.class).orElseThrow();
                MemberCheck.verify(folder, StorageEngines::named, format);
            }
        };
        return new InstanceFolder(data, lock, storage, new RecoverFiles(data, System::currentTimeMillis));
    }

    private static void with(Path data, Consumer<InstanceFolder> work) {
        try (DirectoryLock lock = new DirectoryLock()) {
            work.accept(open(data, lock));
        }
    }

    /** Writes a log with entries 1 and 2, and a store that has applied an index. */
    private void createMember(String engine, long applied, Consumer<Wal> more) {
        try (DataDir dir = DataDir.open(ObservedFiles.quick(root), null);
                StorageEngine store = StorageEngines.named(engine).open(dir.store(engine), Buckets.ALL);
                Wal wal = Wal.create(WalOptions.of(dir.wal(), dir.snap(), Bytes.EMPTY), 1, 7)) {
            wal.append(List.of(new Entry(1, 1, EntryType.NORMAL, Bytes.utf8(ENTRY))), new HardState(1, 0, 1));
            wal.append(List.of(new Entry(3, 2, EntryType.NORMAL, Bytes.EMPTY)), new HardState(3, 0, 2));
            more.accept(wal);
            store.write(
                    new WriteBatch()
                            .put(Buckets.KEY, Bytes.utf8("key"), Bytes.utf8(ROW))
                            .put(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(applied)),
                    applied);
            store.flush();
        }
        with(root, folder -> folder.write(record(7)));
    }

    /** Writes a directory whose log and store consist of a text. */
    private Path createFake(String place, String text) throws IOException {
        Path folder = root.resolve(place);
        for (String file : List.of(WAL, "snap/db", "autopilot")) {
            Files.createDirectories(folder.resolve(file).getParent());
            Files.writeString(folder.resolve(file), text);
        }
        return folder;
    }

    /** Returns the texts of the present data and of all listed copies. */
    private static List<String> texts(Path data) throws IOException {
        List<Path> folders = new ArrayList<>(List.of(data.resolve("member")));
        with(data, folder -> folder.readAside().keySet().forEach(place -> folders.add(Path.of(place))));
        List<String> texts = new ArrayList<>();
        for (Path folder : folders) {
            if (Files.exists(folder.resolve(WAL))) {
                texts.add(Files.readString(folder.resolve(WAL)));
                assertThat(Files.readString(folder.resolve("snap/db"))).isEqualTo(texts.getLast());
            }
        }
        return texts;
    }

    /** Inverts the first byte of a text in all files of a directory. */
    private static void corrupt(Path folder, String text) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                byte[] bytes = Files.readAllBytes(file);
                int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(text);
                if (at >= 0) {
                    bytes[at] ^= (byte) 0xFF;
                    Files.write(file, bytes);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"bbolt", "rocksdb", "h2"})
    void verifiesEachRowWithoutAChange(String engine) throws IOException {
        createMember(engine, 2, wal -> {});
        Path copy = root.resolve("member.retained/a");
        try (DirectoryLock lock = new DirectoryLock()) {
            InstanceFolder folder = open(root, lock);
            folder.verify(null);
            assertThat(folder.readEnd(null)).isEqualTo(new Position(3, 2));
            folder.setAside(10, true);
            FileTree before = FileTree.read(copy);

            folder.verify(copy.toString());

            assertThat(folder.readEnd(copy.toString())).isEqualTo(new Position(3, 2));
            assertThat(FileTree.read(copy)).isEqualTo(before);
            assertThat(folder.readEnd(null)).isNull();
            assertThatThrownBy(() -> folder.verify(null)).hasMessageContaining("has no log");
            corrupt(copy, ROW);
            assertThatThrownBy(() -> folder.verify(copy.toString())).matches(ChecksumException::isIn);
        }
    }

    @Test
    void findsADamagedOrShortLogAndALostStore() throws IOException {
        createMember("bbolt", 3, wal -> {});
        try (DirectoryLock lock = new DirectoryLock()) {
            InstanceFolder folder = open(root, lock);
            assertThatThrownBy(() -> folder.verify(null)).hasMessageContaining("the store has applied entry 3");
            Files.delete(root.resolve("member/snap/db"));
            assertThatThrownBy(() -> folder.verify(null)).hasMessageContaining("has no store");
            corrupt(root.resolve("member/wal"), ENTRY);
            assertThatThrownBy(() -> folder.verify(null)).matches(ChecksumException::isIn);
            assertThatThrownBy(() -> folder.readEnd(null)).matches(ChecksumException::isIn);
        }
    }

    @Test
    void acceptsAnInterruptedInstallationOnlyWithItsSnapshot() throws IOException {
        createMember("bbolt", 0, wal -> {
            wal.install(new Snapshot(new SnapshotMark(9, 4, ConfState.of(List.of(1L), List.of())), Bytes.EMPTY));
            wal.append(List.of(), new HardState(4, 0, 9));
        });
        try (DirectoryLock lock = new DirectoryLock()) {
            InstanceFolder folder = open(root, lock);
            assertThat(folder.readEnd(null)).isEqualTo(new Position(4, 9));
            assertThatThrownBy(() -> folder.verify(null)).hasMessageContaining("0000000000000009.snap.db");
            Members.save(root.resolve("member/snap/0000000000000009.snap.db"), new Random(1));
            folder.verify(null);
            corrupt(root.resolve("member/snap/0000000000000009.snap.db"), "key");
            assertThatThrownBy(() -> folder.verify(null)).hasMessageContaining("is damaged");
        }
    }

    @Test
    void setsAsideAndRetainsWithoutOverwriting() throws IOException {
        createFake("member", "new");
        createFake("member.retained/a", "old");
        Interruptions.of(
                        root,
                        data -> with(data, folder -> {
                            folder.setAside(10, false);
                            String kept = folder.retain(
                                    root.resolve("member.removed/a").toString());
                            assertThat(kept)
                                    .isEqualTo(
                                            root.resolve("member.retained/a-2").toString());
                            assertThat(folder.retain(kept)).isEqualTo(kept);
                        }))
                .forEach(data -> assertThat(texts(data)).containsExactlyInAnyOrder("new", "old"));
        assertThat(root.resolve("member.removed")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void bringsACopyBackWithThePendingRequest(boolean present) throws IOException {
        Path copy = createFake("member.retained/1", "old");
        Files.createFile(copy.resolve("recover.result"));
        if (present) {
            createFake("member", "new");
        }
        with(root, folder -> folder.write(record(8)));
        new RecoverFiles(root, () -> 0).submit(Request.RECOVER);

        Interruptions.of(root, data -> with(data, folder -> folder.bringBack(copy.toString(), record(7))))
                .forEach(data -> {
                    assertThat(texts(data)).contains("old").hasSize(present ? 2 : 1);
                    if (!Files.exists(copy)) {
                        with(data, folder -> assertThat(folder.read()).isEqualTo(record(7)));
                        assertThat(new RecoverFiles(data, System::currentTimeMillis).pending())
                                .contains(Request.RECOVER);
                    }
                });

        assertThat(texts(root)).first().isEqualTo("old");
        assertThat(root.resolve("member/recover.result")).doesNotExist();
        assertThat(Files.exists(root.resolve("member.retained"))).isEqualTo(present);
    }

    @Test
    void repeatsAnInterruptedDeletionAndDeletesNoOtherCopy() throws IOException {
        String place = createFake("member.removed/a", "spare").toString();
        createFake("member.removed/b", "needed");
        Interruptions.Step delete = data -> with(data, folder -> folder.deleteAside(place));

        Interruptions.of(root, delete).forEach(data -> {
            if (Files.exists(Path.of(place, "snap")) || Files.exists(Path.of(place, "wal"))) {
                with(data, folder -> assertThat(folder.readAside()).containsKey(place));
            }
            delete.run(data);
            assertThat(texts(data)).containsExactly("needed");
        });

        with(
                root,
                folder -> assertThatThrownBy(
                                () -> folder.deleteAside(root.resolve("member").toString()))
                        .hasMessageContaining("is not a copy"));
    }

    @Test
    void deletesALinkAndNotItsTarget() throws IOException {
        Path target = createFake("elsewhere", "moved");
        Path link = Files.createDirectory(root.resolve("member.retained")).resolve("a");
        Files.createSymbolicLink(link, target);

        with(root, folder -> folder.deleteAside(link.toString()));

        assertThat(target.resolve(WAL)).hasContent("moved");
        assertThat(root.resolve("member.retained")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"member", "member/wal", "member/snap", "member/snap/db", "member.removed"})
    void refusesToMoveALinkUntilItIsReplaced(String name) throws IOException {
        createFake("member", "new");
        String copy = createFake("member.removed/a", "old").toString();
        Path link = root.resolve(name);
        Path disk = Files.move(link, root.resolve("disk"));
        Files.createSymbolicLink(link, disk);
        try (DirectoryLock lock = new DirectoryLock()) {
            InstanceFolder folder = open(root, lock);
            FileTree before = FileTree.read(root);
            for (Runnable step : List.<Runnable>of(
                    folder::checkMovable, () -> folder.setAside(1, true), () -> folder.bringBack(copy, record(7)))) {
                assertThatThrownBy(step::run)
                        .isInstanceOf(AutopilotException.class)
                        .hasMessageContaining("[" + link + "]");
            }
            assertThat(FileTree.read(root)).isEqualTo(before);
        }

        DurableFiles.deleteTree(link);
        Files.move(disk, link);
        with(root, folder -> folder.setAside(1, true));
        assertThat(texts(root)).containsExactly("old", "new");
    }

    @Test
    void hasNoObjectionToALinkWithoutData(@TempDir Path disk) throws IOException {
        Files.createSymbolicLink(Files.createDirectory(root.resolve("member")).resolve("wal"), disk);
        with(root, folder -> {
            folder.checkMovable();
            assertThat(folder.holdsData()).isFalse();
        });
    }
}
