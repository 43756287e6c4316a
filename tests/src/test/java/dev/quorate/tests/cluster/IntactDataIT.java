/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.model.Member;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.datadir.RecoverFiles;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.SnapshotRestore;
import dev.quorate.tests.datadir.FileTree;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Disasters that leave intact data on a real disk. Each ends in a cluster with that data. */
@Timeout(600)
class IntactDataIT extends AutopilotInstances {
    private static final List<String> KEYS = List.of("first-key", "last-key");

    private void writeAndStop(List<String> names) throws Exception {
        Map<String, EmbeddedMember> members = startAll(names);
        EmbeddedMember first = Objects.requireNonNull(members.get("a"));
        KEYS.forEach(key -> confirm(() -> first.client().put(key, "")));
        members.values().forEach(IntactDataIT::assertHasKeys);
        members.values().forEach(EmbeddedMember::close);
    }

    private static void assertHasKeys(EmbeddedMember member) {
        KEYS.forEach(key -> confirm(() -> assertThat(member.client().get(key)).isPresent()));
    }

    private void recover(String name) throws IOException {
        new RecoverFiles(work.resolve(name), System::currentTimeMillis).submit(Request.RECOVER);
    }

    private Path onlyFile(Path folder, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> file.toString().endsWith(suffix))
                    .findFirst()
                    .orElseThrow();
        }
    }

    /** Makes an instance mark its data, by a wrong byte in its WAL that is right again when it has stopped. */
    private void failChecksumOnce(String name) throws Exception {
        Path wal = onlyFile(work.resolve(name + "/member/wal"), ".wal");
        long offset;
        try (InputStream in = Files.newInputStream(wal)) {
            offset = new String(in.readNBytes(1 << 20), StandardCharsets.ISO_8859_1).indexOf("first-key");
        }
        writeByte(wal, offset, 'F');
        EmbeddedMember.Builder corrupt = instance(name);
        Thread start = new Thread(() -> assertThatThrownBy(corrupt::start), "start");
        start.start();
        awaitLog(work.resolve(name) + "\", error=");
        start.interrupt();
        start.join();
        writeByte(wal, offset, 'f');
    }

    private static void writeByte(Path file, long offset, char value) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(offset);
            open.write(value);
        }
    }

    @Test
    void resumesAfterAPassingReadFaultOnAllSeeds() throws Exception {
        writeAndStop(SEEDS);
        for (String name : SEEDS) {
            failChecksumOnce(name);
        }

        startAll(SEEDS).values().forEach(IntactDataIT::assertHasKeys);

        assertThat(hasLogged("takes its id back")).isTrue();
    }

    @Test
    void leavesItToRecoverIfTheOtherSeedsAreEmpty() throws Exception {
        writeAndStop(SEEDS);
        failChecksumOnce("a");
        DurableFiles.deleteTree(work.resolve("b"));
        DurableFiles.deleteTree(work.resolve("c"));
        List<Future<EmbeddedMember>> seeds =
                SEEDS.stream().map(name -> start(name)).toList();
        awaitLog("a has failed a checksum, but its data is intact now");

        recover("a");

        for (Future<EmbeddedMember> seed : seeds) {
            assertHasKeys(seed.get());
        }
        assertThat(hasLogged("takes its id back")).isFalse();
    }

    @Test
    void exportsACopyThatWasSetAside() throws Exception {
        seeds = List.of("a");
        writeAndStop(List.of("a", "d"));
        DurableFiles.deleteTree(work.resolve("a"));
        Path copy = Files.createDirectory(work.resolve("d/member.removed")).resolve("1");
        Files.move(work.resolve("d/member"), copy);
        Future<EmbeddedMember> learner = start("d");
        awaitLog(copy + " is kept, since this member has not caught up");

        recover("d");
        awaitLog("Copy it to one seed");

        assertHasKeys(start("a", "initial-snapshot=" + onlyFile(work.resolve("d"), "Z.db"))
                .get());
        assertHasKeys(learner.get());
    }

    /** Both restores give the same cluster id, and the abandoned copy has the longer log. */
    @Test
    void prefersItsOwnLogToACopyOfAnEarlierRestore() throws Exception {
        Path backup = work.resolve("backup.db");
        save(keep(EmbeddedMember.inMemory().start()), backup);
        seeds = List.of("a");
        SnapshotRestore restore = SnapshotRestore.of(backup, work.resolve("a"))
                .bumpRevision(1_000_000_000)
                .name("a")
                .storage("bbolt")
                .initialCluster(Map.of("a", List.of(url("a"))));
        restore.run();
        for (int term = 0; term < 3; term++) {
            start("a").get().close();
        }
        Path abandoned = Files.move(work.resolve("a/member"), work.resolve("abandoned"));
        restore.run();
        writeAndStop(seeds);
        Files.move(
                abandoned,
                Files.createDirectory(work.resolve("a/member.retained")).resolve("1"));
        changeAllPorts();

        recover("a");
        start("a");
        awaitLog("listening for the other instances");

        assertThat(hasLogged("using the data in")).isFalse();
        awaitLog("Recovered, as cluster");
    }

    @Test
    void recoversAtNewAddresses() throws Exception {
        writeAndStop(SEEDS);
        changeAllPorts();
        FileTree before = FileTree.read(work.resolve("a"));
        assertThatThrownBy(instance("a")::start).hasMessageContainingAll("belongs to", "quoratectl recover");
        assertThat(FileTree.read(work.resolve("a"))).isEqualTo(before);

        recover("a");
        EmbeddedMember recovered = start("a").get();

        assertThat(recovered.cluster().memberList(false).join().members())
                .flatMap(Member::peerUrls)
                .containsExactly(url("a"));
        startAll(List.of("b", "c")).values().forEach(IntactDataIT::assertHasKeys);
    }

    /** Only the log can show that a recovery has all writes of a store. */
    @Test
    void retainsAStoreWithoutItsLogAfterARecovery() throws Exception {
        writeAndStop(SEEDS);
        DurableFiles.deleteTree(work.resolve("b/member/wal"));
        recover("a");
        start("a").get();

        assertHasKeys(start("b").get());

        awaitLog("is kept, since it may have writes that this cluster lacks");
    }

    @Test
    void startsFromItsLogWithoutADamagedRecord() throws Exception {
        seeds = List.of("a");
        writeAndStop(seeds);
        Path record = Files.writeString(work.resolve("a/member/autopilot"), "\ndamaged");
        assertThatThrownBy(instance("a")::start).hasMessageContaining("move only that file away");

        Files.delete(record);

        assertHasKeys(start("a").get());
    }
}
