/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.schema.Buckets;
import dev.quorate.server.datadir.MemberCheck;
import dev.quorate.server.datadir.StorageEngines;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An empty member on RocksDB has received rows as tables, and has recorded the snapshot in its WAL. */
@Tag("slow")
class AdoptedTablesTest {
    private static final String STORE = "store-rocksdb2";

    @TempDir
    Path work;

    private Path member = Path.of("");
    private Path table = Path.of("");
    private Snapshot snapshot = Snapshot.NONE;
    private List<Bytes> wanted = List.of();

    @BeforeEach
    void receive() throws IOException {
        member = work.resolve("member");
        Path snap = Files.createDirectories(member.resolve("snap"));
        CommittedLog history = new CommittedLog(1, 300);
        history.grant(70, 600);
        history.addRandomChanges(400);
        try (StorageEngine from = TestMember.open("memory", work);
                StorageEngine to = open(member);
                TestMember source = new TestMember(from, received(member), 1);
                TestMember target = new TestMember(to, received(member), 2)) {
            source.apply(history.from(1), 50);
            snapshot = source.sendRowsTo(target);
            wanted = rows(from);
        }
        Path wal = Files.createDirectory(member.resolve("wal"));
        try (Wal log = Wal.create(WalOptions.of(wal, snap, Bytes.EMPTY), 2, TestMember.CLUSTER)) {
            log.install(snapshot);
        }
        table = files(snap).stream()
                .filter(file -> file.toString().endsWith(".0.sst"))
                .findAny()
                .orElseThrow();
    }

    private static StorageEngine open(Path member) throws IOException {
        return TestMember.open("rocksdb", member.resolve(STORE));
    }

    private static ReceivedSnapshots received(Path member) {
        return ReceivedSnapshots.in(member.resolve("snap"), TestMember.FORMAT);
    }

    /** Returns keys and values, without the configuration, which an installation adds. */
    private static List<Bytes> rows(StorageEngine engine) {
        List<Bytes> found = new ArrayList<>();
        for (Bucket bucket : Buckets.ALL) {
            try (Cursor rows = engine.scan(bucket, Bytes.EMPTY, null, false)) {
                while (rows.next()) {
                    if (!rows.key().equals(Buckets.CONF_STATE)) {
                        found.addAll(List.of(rows.key(), rows.value()));
                    }
                }
            }
        }
        return found;
    }

    private void assertInstalled(StorageEngine engine) {
        assertThat(rows(engine)).isEqualTo(wanted);
        assertThat(engine.uncompressedSize())
                .isEqualTo(wanted.stream().mapToLong(Bytes::length).sum()
                        + Buckets.CONF_STATE.length()
                        + engine.read(
                                Buckets.META,
                                Buckets.CONF_STATE.toArray(),
                                0,
                                Buckets.CONF_STATE.length(),
                                new byte[1],
                                0));
    }

    private static List<Path> files(Path folder) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(Files::isRegularFile).toList();
        }
    }

    @Test
    void writesTheKeysOnce() throws IOException {
        Path written = Files.createLink(work.resolve("written"), table);
        try (StorageEngine engine = open(member)) {
            received(member).recover(engine, snapshot.mark());
            assertInstalled(engine);
            assertThat(files(member.resolve(STORE)))
                    .filteredOn(file -> isSame(file, written))
                    .hasSize(1);
        }
        assertThat(files(member.resolve("snap")))
                .noneMatch(file -> file.toString().contains(".rows"));
    }

    private static boolean isSame(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException e) {
            return false; // a merge has deleted it
        }
    }

    /** Copies the files as a killed process would leave them. A checkpoint would flush first. */
    private Path copyMember(int number) throws IOException {
        Path copy = work.resolve("crash" + number);
        for (Path file : files(member)) {
            Path target = copy.resolve(member.relativize(file));
            Files.createDirectories(target.resolve("..").normalize());
            Files.copy(file, target);
        }
        return copy;
    }

    @Test
    void recoversFromACrashAfterEachStep() throws IOException {
        List<Path> crashes = new ArrayList<>();
        try (StorageEngine engine = open(member)) {
            StorageEngine observed = (StorageEngine) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {StorageEngine.class}, (proxy, method, arguments) -> {
                        Object result = method.invoke(engine, arguments);
                        if (List.of("write", "flush").contains(method.getName())) {
                            crashes.add(copyMember(crashes.size()));
                        }
                        return result;
                    });
            received(member).recover(observed, snapshot.mark());
        }

        List<String> states = new ArrayList<>();
        for (Path crash : crashes) {
            MemberCheck.verify(crash, StorageEngines::named, TestMember.FORMAT);
            try (StorageEngine engine = open(crash);
                    Cursor keys = engine.scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
                states.add(StoreReplacement.storedIndex(engine) > 0 ? "complete" : keys.next() ? "adopted" : "empty");
                received(crash).recover(engine, snapshot.mark());
                assertInstalled(engine);
            }
        }
        assertThat(states).containsExactly("empty", "adopted", "complete");
    }

    @Test
    void replacesKeysThatTheStoreGotAfterTheTransfer() throws IOException {
        try (StorageEngine engine = open(member)) {
            engine.write(new WriteBatch().put(Buckets.KEY, Bytes.utf8("stale"), Bytes.EMPTY), 1);
            received(member).recover(engine, snapshot.mark());
            assertInstalled(engine);
        }
    }

    /** Release 0.0.5 removes only such files, and stops at the first directory with that prefix. */
    @Test
    void savesOnlyFilesThatAnEarlierReleaseRemoves() throws IOException {
        try (Stream<Path> saved = Files.list(member.resolve("snap"))) {
            assertThat(saved.filter(file -> !file.toString().endsWith(".snap")))
                    .hasSize(2)
                    .allMatch(file -> Files.isRegularFile(file)
                            && String.valueOf(file.getFileName()).startsWith("tmp"));
        }
    }

    @Test
    void leavesTheStoreUnchangedIfATableIsDamaged() throws IOException {
        byte[] content = Files.readAllBytes(table);
        content[100] ^= 1;
        Files.write(table, content);
        try (StorageEngine engine = open(member)) {
            engine.write(new WriteBatch().put(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(1)), 1);
            List<Bytes> before = rows(engine);
            assertThatThrownBy(() -> received(member).recover(engine, snapshot.mark()))
                    .hasMessageContaining("checksum mismatch");
            assertThat(rows(engine)).isEqualTo(before);
        }
    }

    @Test
    void findsADamagedOrMissingTable() throws IOException {
        byte[] content = Files.readAllBytes(table);
        content[100] ^= 1;
        Files.write(table, content);
        assertThatThrownBy(() -> MemberCheck.verify(member, StorageEngines::named, TestMember.FORMAT))
                .hasMessageContaining("checksum mismatch");

        Files.delete(table);
        assertThatThrownBy(() -> MemberCheck.verify(member, StorageEngines::named, TestMember.FORMAT))
                .hasMessageContaining("0.sst");
        try (StorageEngine engine = open(member)) {
            assertThatThrownBy(() -> received(member).recover(engine, snapshot.mark()))
                    .hasMessageContaining("0.sst");
            assertThat(StoreReplacement.storedIndex(engine)).isZero();
        }
    }
}
