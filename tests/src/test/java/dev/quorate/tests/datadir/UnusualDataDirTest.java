/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.schema.Buckets;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.StoreConversion;
import dev.quorate.tests.harness.CommandLines;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Offline commands on unusual directories: other disks and owners, two stores, a missing log. */
@Timeout(300)
@Tag("slow")
class UnusualDataDirTest {
    private final Random random = TestSeed.random();
    private final CommandLines lines = new CommandLines(() -> {});

    @TempDir
    Path work;

    private Path data;
    private Path wal;
    private Path snapshot;

    @BeforeEach
    void name() {
        data = work.resolve("data");
        wal = work.resolve("wal");
        snapshot = work.resolve("saved.db");
    }

    private String run(String line) {
        return lines.run(line, work);
    }

    private String content() {
        return Members.content(ObservedFiles.quick(data), Files.exists(wal) ? ObservedFiles.quick(wal) : null);
    }

    private static void flipByte(Path file, int position) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[Math.floorMod(position, bytes.length)] ^= 1;
        Files.write(file, bytes);
    }

    @Test
    void checksASeparateLogAndReportsAMissingOne() throws IOException {
        Members.create(data, wal, "h2", random);
        for (String line : List.of("check DIR/data", "convert DIR/data --to bbolt --dry-run")) {
            assertThat(run("quoratectl storage " + line)).startsWith("1 ").contains("no log in", "--wal-dir");
        }
        assertThat(run("etcdutl defrag --data-dir DIR/data --wal-dir DIR/typo")).contains("no log in");
        assertThat(run("quoratectl storage convert DIR/data --to bbolt")).startsWith("0 "); // reads no log
        assertThat(data.resolve("member/wal")).doesNotExist();
        assertThat(run("quoratectl storage check DIR/data --wal-dir DIR/wal")).startsWith("0 no damage");

        Path log = wal.resolve("0000000000000000-0000000000000000.wal");
        flipByte(log, Files.readString(log, StandardCharsets.ISO_8859_1).indexOf("key"));
        assertThat(run("quoratectl storage check DIR/data --wal-dir DIR/wal"))
                .startsWith("1 ")
                .contains(".wal");
    }

    @Test
    void reportsATornLogAndRefusesOneThatWasCutShort() throws IOException {
        String written = Members.create(data, null, "h2", random);
        Path log = data.resolve("member/wal/0000000000000000-0000000000000000.wal");
        byte[] whole = Files.readAllBytes(log);

        Files.write(log, Arrays.copyOf(whole, 20_000));
        assertThat(run("quoratectl storage check DIR/data")).startsWith("1 ").contains("cut short", "Replace this");
        assertThatThrownBy(this::content).hasStackTraceContaining("cut short");
        assertThat(run("quoratectl storage convert DIR/data --to bbolt"))
                .startsWith("0 ")
                .contains("converted", "Warning: the store has the writes up to entry", "cut short");

        Files.write(log, Arrays.copyOf(Arrays.copyOf(whole, 3 * 4096), whole.length));
        assertThat(run("quoratectl storage check DIR/data")).contains("the end of the log is missing");
        assertThatThrownBy(this::content).hasStackTraceContaining("the end of the log is missing");

        Files.write(log, Arrays.copyOf(whole, 8 << 20));
        flipByte(log, -1);
        assertThat(run("quoratectl storage check DIR/data"))
                .startsWith("0 the log ends with an incomplete write")
                .contains("bytes at offset", "after entry", "no other damage");
        assertThat(content()).isEqualTo(written);
        assertThat(run("quoratectl storage check DIR/data")).startsWith("0 no damage");
    }

    /** Returns the data directory on a file system on which some of its directories are mount points. */
    private Path withMounts(String... names) {
        return ObservedFiles.of(data, (operation, paths) -> {
            for (String name : names) {
                Path mount = data.resolve(name);
                if (operation.matches("delete|move") && paths.contains(mount)) {
                    throw new FileSystemException(mount.toString(), null, "Device or resource busy");
                }
                if (operation.equals("move")
                        && paths.get(0).startsWith(mount) != paths.get(1).startsWith(mount)) {
                    throw new AtomicMoveNotSupportedException(mount.toString(), null, "Invalid cross-device link");
                }
            }
        });
    }

    @Test
    void convertsStoresOnOtherFileSystems() throws IOException {
        String written = Members.create(data, null, "h2", random);
        Files.createDirectory(data.resolve("member/store-h2/lost+found"));
        Path mounted = withMounts("member/snap", "member/store-h2");
        for (String engine : List.of("bbolt", "h2")) {
            StoreConversion.run(mounted, engine, bytes -> {});
            assertThat(DataDir.storedEngines(data)).containsExactly(engine);
            assertThat(Members.content(mounted, null)).isEqualTo(written);
        }
    }

    @Test
    void convertsIntoTheLinkThatWasPreparedForRocksDb() throws IOException {
        String written = Members.create(data, null, "h2", random);
        for (String store : List.of("store-rocksdb", "store-rocksdb2")) {
            Path disk = Files.createDirectory(work.resolve(store));
            Files.createSymbolicLink(data.resolve("member").resolve(store), disk);
            StoreConversion.run(data, "rocksdb", bytes -> {});
            assertThat(content()).isEqualTo(written);
            assertThat(disk).isNotEmptyDirectory();
        }
        assertThat(work.resolve("store-rocksdb")).isEmptyDirectory();
    }

    /** Creates a member with the earlier layout of RocksDB on its own disk, and returns its content. */
    private String createOn(Path disk) throws IOException {
        Path member = Files.createDirectories(data.resolve("member"));
        Files.createSymbolicLink(member.resolve("store-rocksdb"), Files.createDirectory(disk));
        return Members.create(data, null, "rocksdb", random);
    }

    private void assertRefusesToConvert(String arguments, String reason) {
        for (String mode : List.of("", " --dry-run")) {
            assertThat(run("quoratectl storage convert DIR/data " + arguments + mode))
                    .doesNotStartWith("0 ")
                    .contains(reason);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"disk", "disk/new", "disk/stores/new"})
    void refusesToConvertIntoTheDirectoryOfTheOldStore(String target) throws IOException {
        String written = createOn(work.resolve("disk"));
        Path link = data.resolve("member/store-rocksdb2");
        Files.createSymbolicLink(link, Files.createDirectories(work.resolve(target)));
        assertRefusesToConvert("--to rocksdb", "store-rocksdb2 is within");
        Files.delete(link);
        assertThat(content()).isEqualTo(written);
    }

    @ParameterizedTest
    @ValueSource(strings = {"wal", "snap"})
    void refusesToDeleteAStoreThatContainsOtherFilesOfTheMember(String name) throws IOException {
        String written = createOn(work.resolve("disk"));
        Path link = data.resolve("member").resolve(name);
        Files.createSymbolicLink(link, Files.move(link, work.resolve("disk").resolve(name)));
        assertRefusesToConvert("--to bbolt", name + " is within");
        assertThat(content()).isEqualTo(written);
    }

    @Test
    void keepsAStoreOnItsDiskWhenItsLayoutChanges() throws IOException {
        String written = createOn(work.resolve("disk"));
        assertRefusesToConvert("--to rocksdb", "would leave that disk");

        StoreConversion.run(data, "bbolt", bytes -> {});
        Files.move(data.resolve("member/store-rocksdb"), data.resolve("member/store-rocksdb2"));
        StoreConversion.run(data, "rocksdb", bytes -> {});
        assertThat(work.resolve("disk")).isNotEmptyDirectory();
        assertThat(content()).isEqualTo(written);
    }

    @Test
    void completesAConversionThatAnEarlierReleaseCouldNotMoveToAnotherFileSystem() throws IOException {
        String written = Members.create(data, null, "bbolt", random);
        Path converted = Files.createDirectory(data.resolve("member/converted-bbolt"));
        Files.move(data.resolve("member/snap/db"), converted.resolve("db"));
        Files.createDirectory(data.resolve("member/store-rocksdb"));
        assertThat(Members.content(withMounts("member/snap", "member/store-rocksdb"), null))
                .isEqualTo(written);
        assertThat(converted).doesNotExist();
        assertThat(content()).isEqualTo(written);
    }

    @Test
    void keepsTheOldStoreIfTheNewOneDiffers() {
        String written = Members.create(data, null, "h2", random);
        Path folder = data.resolve("member/snap/converting.tmp");
        Path faulty = ObservedFiles.of(data, (operation, paths) -> {
            if (operation.equals("sync") && paths.contains(folder.getParent()) && Files.exists(folder)) {
                try (StorageEngine store = StorageEngines.named("bbolt").open(folder, Buckets.ALL)) {
                    store.write(new WriteBatch().put(Buckets.LEASE, Bytes.utf8("stray"), Bytes.EMPTY), 0);
                }
            }
        });
        assertThatThrownBy(() -> StoreConversion.run(faulty, "bbolt", bytes -> {}))
                .hasMessageContaining("the new store differs");
        assertThat(folder).doesNotExist();
        assertThat(content()).isEqualTo(written);
    }

    /** etcd creates its own store beside that of another engine, replays the log, and may then accept writes. */
    @ParameterizedTest
    @ValueSource(strings = {"bbolt", "h2"})
    void continuesWithEitherEngineAfterAStartOfEtcd(String engine) throws IOException {
        Members.create(data, null, "h2", random);
        Files.move(data.resolve("member/store-h2"), work.resolve("hidden"));
        String written;
        try (EmbeddedMember etcd = Members.start(ObservedFiles.quick(data), null, "bbolt")) {
            etcd.kv().put(PutRequest.of(Bytes.utf8("late"), Bytes.EMPTY)).join();
            written = Members.content(etcd);
        }
        Files.move(work.resolve("hidden"), data.resolve("member/store-h2"));

        assertThatThrownBy(() -> Members.start(data, null, engine))
                .hasMessageContaining("bbolt with applied index " + DataDir.appliedIndex(data, "bbolt"))
                .hasMessageContaining("h2 with applied index " + DataDir.appliedIndex(data, "h2"))
                .hasMessageContaining("storage convert");
        assertThat(run("quoratectl storage convert DIR/data --from h2 --to " + engine))
                .contains("is older");
        assertThat(run("quoratectl storage convert DIR/data --to " + engine))
                .startsWith("0 ")
                .contains("from bbolt", "unused-h2-1");
        assertThat(data.resolve("member/unused-h2-1")).isNotEmptyDirectory();
        assertThat(DataDir.storedEngines(data)).containsExactly(engine);
        assertThat(content()).isEqualTo(written);
    }

    /** etcd leaves an empty store if the log does not begin with the first entry, or a torn one if it is killed. */
    @Test
    void continuesWithEitherEngineAfterAFailedStartOfEtcd() throws IOException {
        String written = Members.create(data, null, "h2", random);
        Files.writeString(data.resolve("member/snap/db"), "torn");
        assertThat(run("quoratectl storage convert DIR/data --to h2"))
                .startsWith("1 ")
                .contains("--from");
        assertThat(run("quoratectl storage convert DIR/data --from h2 --to h2")).startsWith("0 ");
        assertThat(content()).isEqualTo(written);

        StorageEngines.named("bbolt")
                .open(data.resolve("member/snap"), Buckets.ALL)
                .close();
        assertThat(run("quoratectl storage convert DIR/data --to bbolt"))
                .contains("from h2 to bbolt", "unused-bbolt-2");
        assertThat(content()).isEqualTo(written);
    }

    /** Only root can write for another user. For all others, this checks that the commands accept the owner. */
    @Test
    void keepsTheOwner() throws IOException {
        UserPrincipal service = Files.getOwner(work);
        if (service.getName().equals("root")) {
            service = work.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("4711");
        }
        Members.save(snapshot, random);
        Files.setOwner(Files.createDirectory(data), service);
        for (String line : List.of(
                "etcdutl snapshot restore DIR/saved.db",
                "etcdutl defrag",
                "quoratectl storage convert --to rocksdb",
                "etcdutl migrate --target-version 3.6")) {
            assertThat(run(line + " --data-dir DIR/data --wal-dir DIR/wal")).startsWith("0 ");
            for (Path folder : List.of(data, wal)) {
                for (String name : FileTree.read(folder).entries().keySet()) {
                    assertThat(Files.getOwner(folder.resolve(name)))
                            .as("%s after %s", name, line)
                            .isEqualTo(service);
                }
            }
            Files.delete(data.resolve("member/LOCK"));
        }
    }

    @Test
    void refusesAWrongHashAndARevisionThatOverflows() throws IOException {
        Members.save(snapshot, random);
        assertThat(run("etcdutl snapshot restore DIR/saved.db --data-dir DIR/data --dry-run --mark-compacted"
                        + " --bump-revision " + Long.MAX_VALUE))
                .startsWith("1 ")
                .contains("cannot be bumped");
        flipByte(snapshot, -1);
        assertThat(run("etcdutl snapshot status DIR/saved.db")).startsWith("1 ").contains("expected sha256");
        assertThat(run("etcdutl hashkv DIR/saved.db")).startsWith("1 ").contains("expected sha256");
    }
}
