/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.files.DurableFiles;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.Flags;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.MemberRows;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code snapshot save} and a forced start refuse the WAL of another cluster, and no other WAL. */
@Timeout(300)
@Tag("slow")
class ForeignWalTest {
    private static final String REFUSAL = "belongs to another cluster";
    private static final String SAVED = "0 Snapshot saved";

    private final CommandLines lines = new CommandLines(() -> {});

    @TempDir
    Path work;

    @ParameterizedTest
    @CsvSource({"bbolt,false", "h2,true", "rocksdb,false"})
    void refusesIt(String engine, boolean fromSnapshot) throws IOException {
        Path data = create("data", engine, 3);
        Path other = fromSnapshot ? restore(create("source", "bbolt", 1), "other") : work.resolve("other");
        create("other", "bbolt", 40);

        assertRefused(data, other);
    }

    @Test
    void refusesItBeforeItCorrectsTheRowsOfEtcd35() throws Exception {
        Path data = unpack(fixtures().resolve("etcd-3.5.16-log.tar.gz")).resolve("data");
        byte[] before = Files.readAllBytes(data.resolve("member/snap/db"));

        assertRefused(data, create("other", "bbolt", 100));

        assertThat(data.resolve("member/snap/db")).hasBinaryContent(before);
    }

    private void assertRefused(Path data, Path other) throws IOException {
        assertThat(save(data, "--wal-dir", wal(other).toString()))
                .startsWith("1 ")
                .contains(REFUSAL, "--wal-dir");
        assertThat(work.resolve("saved.db")).doesNotExist();
        useWal(data, other);
        FileTree before = FileTree.read(wal(data));
        for (String autopilot : List.of("false", "true")) {
            assertThatThrownBy(() -> forced(data)
                            .settings(Map.of("autopilot", autopilot))
                            .start()
                            .close())
                    .hasStackTraceContaining(REFUSAL);
        }
        assertThat(FileTree.read(wal(data)).entries()).isEqualTo(before.entries());
    }

    @Test
    void acceptsARestoredAndAForcedMember() {
        Path data = restore(create("source", "bbolt", 3), "data");
        for (int start = 0; start < 2; start++) {
            assertThat(save(data)).startsWith(SAVED);
            assertForcedStartHasKeys(data);
        }
    }

    /** Such a member has the entries of its cluster, but not yet the one that adds it. */
    @Test
    void acceptsAFreshlyJoinedMember() throws IOException {
        Path data = create("data", "bbolt", 3);
        WalContent log = Wal.read(wal(data)).orElseThrow();
        DurableFiles.deleteTree(wal(data));
        WalOptions options = WalOptions.of(Files.createDirectory(wal(data)), data.resolve("member/snap"), Bytes.EMPTY);
        try (Wal wal = Wal.create(options, log.memberId() + 1, log.clusterId())) {
            wal.append(log.entries(), log.state());
        }

        assertThat(save(data)).startsWith(SAVED);
        assertForcedStartHasKeys(data);
    }

    /** A new member may have received a snapshot whose voters have all joined after its last applied entry. */
    @Test
    void acceptsAStoreOnlyWhileItPrecedesTheSnapshot() {
        Path data = create("data", "bbolt", 3);
        WalContent own = Wal.read(wal(data)).orElseThrow();
        long stranger = own.memberId() + 1;
        try (StorageEngine store = StorageEngines.named("bbolt").open(data.resolve("member/snap"), Buckets.ALL)) {
            LongConsumer check = index -> {
                SnapshotMark start = new SnapshotMark(index, 2, ConfState.of(List.of(stranger), List.of()));
                WalContent log = new WalContent(stranger, own.clusterId(), start, List.of(), own.state(), own.end());
                MemberRows.refuseForeignWal(wal(data), log, store);
            };

            check.accept(own.lastIndex() + 1);
            assertThatThrownBy(() -> check.accept(own.lastIndex())).hasMessageContaining(REFUSAL);
        }
    }

    /** A restore of etcd 3.4 keeps the rows of the former cluster, and its stores have no term. */
    @Test
    void acceptsAnyRowsOfEtcd34() throws IOException {
        Path data = create("data", "bbolt", 3);
        useWal(data, create("other", "bbolt", 40));
        try (StorageEngine store = StorageEngines.named("bbolt").open(data.resolve("member/snap"), Buckets.ALL)) {
            store.write(new WriteBatch().delete(Buckets.META, Buckets.TERM), store.durableMark());
            store.flush();
        }

        assertThat(save(data)).startsWith(SAVED);
    }

    @Test
    void acceptsEachFixture() throws Exception {
        int saved = 0;
        try (Stream<Path> files = Files.list(fixtures())) {
            for (Path packed :
                    files.filter(file -> file.toString().endsWith(".tar.gz")).toList()) {
                Path folder = unpack(packed);
                try (Stream<Path> all = Files.walk(folder)) {
                    for (Path wal :
                            all.filter(file -> file.endsWith("member/wal")).toList()) {
                        String output = save(wal.resolve("../..").normalize());
                        if (output.startsWith(SAVED)) {
                            saved++;
                        } else {
                            assertThat(output).as("%s", wal).containsAnyOf("outvoted", "majority");
                        }
                    }
                }
                DurableFiles.deleteTree(folder);
            }
        }
        assertThat(saved).isGreaterThan(20);
    }

    private static void assertForcedStartHasKeys(Path data) {
        try (EmbeddedMember member = forced(data).start()) {
            assertThat(member.client().get("key0")).isPresent();
        }
    }

    private static EmbeddedMember.Builder forced(Path data) {
        return EmbeddedMember.on(data)
                .storage(DataDir.storedEngine(data).orElseThrow())
                .listenPeerUrls(List.of(ServerCommand.url(Ports.next())))
                .configure(config -> config.with(Flags.FORCE_NEW_CLUSTER, true));
    }

    private Path create(String name, String engine, int keys) {
        Path data = work.resolve(name);
        try (EmbeddedMember member = EmbeddedMember.on(data)
                .storage(engine)
                .initialClusterToken(name)
                .settings(Map.of("initial-advertise-peer-urls", "http://127.0.0.1:" + Ports.next()))
                .start()) {
            for (int i = 0; i < keys; i++) {
                member.kv()
                        .put(PutRequest.of(Bytes.utf8("key" + i), Bytes.utf8(name)))
                        .join();
            }
        }
        return data;
    }

    private Path restore(Path source, String name) {
        String file = " DIR/" + name + ".db --data-dir DIR/";
        assertThat(lines.run("quoratectl snapshot save" + file + source.getFileName(), work))
                .startsWith(SAVED);
        assertThat(lines.run(
                        "quoratectl snapshot restore" + file + name + " --storage bbolt --initial-cluster-token "
                                + name,
                        work))
                .startsWith("0 ");
        return work.resolve(name);
    }

    private String save(Path data, String... flags) {
        return lines.run(
                ("quoratectl snapshot save DIR/saved.db --no-clobber=false --data-dir " + data + " "
                                + String.join(" ", flags))
                        .strip(),
                work);
    }

    private static Path wal(Path data) {
        return data.resolve("member/wal");
    }

    private static void useWal(Path data, Path other) throws IOException {
        DurableFiles.deleteTree(wal(data));
        Files.move(wal(other), wal(data));
    }

    private static Path fixtures() throws URISyntaxException {
        return Path.of(Objects.requireNonNull(ForeignWalTest.class.getResource("/dev/quorate/tests/datadirs"))
                .toURI());
    }

    private Path unpack(Path packed) throws IOException, InterruptedException {
        Path folder = Files.createDirectory(work.resolve(String.valueOf(packed.getFileName())));
        Program tar = Program.run(List.of("tar", "-xzf", packed.toString(), "-C", folder.toString()));
        assertThat(tar.exitCode()).as(tar.err()).isZero();
        return folder;
    }
}
