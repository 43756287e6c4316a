/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.raft.spi.StateSnapshot;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Exchanges snapshots between Quorate and real etcd through files, without a network. */
class SnapshotInstallIT {
    @TempDir
    Path work;

    private static String run(String program, String... arguments) throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(List.of(TestPrograms.etcdProgramOrSkip(program).toString()));
        command.addAll(List.of(arguments));
        Process process = Conditions.killedAfterLimit(
                new ProcessBuilder(command).redirectErrorStream(true).start());
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as("%s: %s", command, output).isZero();
        return output;
    }

    /** Returns the key-value hash of a server and its revision. */
    private static String hashKv(ServerProcess server) throws IOException, InterruptedException {
        String json = run("etcdctl", "--endpoints=" + server.endpoint(), "endpoint", "hashkv", "-w", "json");
        Matcher found =
                Pattern.compile("\"hash\":(\\d+).*\"hash_revision\":(\\d+)").matcher(json);
        assertThat(found.find()).as(json).isTrue();
        return found.group(1) + " at " + found.group(2);
    }

    private static String hashKv(TestMember member) {
        HashKvResponse response = member.hashKv();
        return Integer.toUnsignedString(response.hash()) + " at " + response.hashRevision();
    }

    /** Real etcd starts on a Quorate log that begins with a snapshot and installs the snapshot file beside the log. */
    @Test
    void realEtcdInstallsOurSnapshot() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        Path data = work.resolve("etcd").resolve("data");
        Path wal = Files.createDirectories(data.resolve("member").resolve("wal"));
        Path snap = Files.createDirectories(data.resolve("member").resolve("snap"));
        CommittedLog history = new CommittedLog(1, 300, List.of(1L));
        history.grant(7, 6000);
        history.addRandomChanges(1000);
        history.put("leased", 7);
        history.compact(history.revisionMin() - 100);
        String expected;
        SnapshotMark mark;
        try (StorageEngine engine = TestMember.open("memory", work);
                TestMember source = new TestMember(engine, ReceivedSnapshots.in(work, TestMember.FORMAT), 1)) {
            source.apply(history.range(1, 10), 10);
            save(source, snap.resolve("db")); // an older database: etcd refuses to start without one
            source.apply(history.from(11), 50);
            source.awaitCompacted();
            expected = hashKv(source);
            Path received = snap.resolve(String.format(Locale.ROOT, "%016x.snap.db", history.lastIndex()));
            Snapshot sent = save(source, received);
            mark = sent.mark();
            WalOptions options = WalOptions.of(wal, snap, Bytes.EMPTY);
            try (Wal log = Wal.create(options, 1, TestMember.CLUSTER)) {
                log.install(sent);
            }
        }
        assertThat(run("etcd-dump-logs", data.toString()))
                .contains("term=" + mark.term() + " index=" + mark.index())
                .contains("nodes=[1]")
                .contains("nodeID=1 clusterID=c1 term=" + mark.term() + " commitIndex=" + mark.index())
                .contains("WAL entries: 0");
        try (ServerProcess real = ServerProcess.start(etcd, work.resolve("etcd"), List.of("--name=m1"))) {
            assertThat(hashKv(real)).isEqualTo(expected);
            assertThat(run("etcdctl", "--endpoints=" + real.endpoint(), "lease", "timetolive", "--keys", "7"))
                    .contains("granted with TTL(6000s)")
                    .contains("leased");
            assertThat(run("etcdctl", "--endpoints=" + real.endpoint(), "put", "more", "x"))
                    .contains("OK");
        }
    }

    private static Snapshot save(TestMember source, Path file) throws IOException {
        StateSnapshot sent = source.machine.takeSnapshot();
        try (InputStream in = sent.state().open()) {
            Files.copy(in, file);
        } finally {
            sent.state().close();
        }
        return sent.snapshot();
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb", "memory"})
    void installsSnapshotOfRealEtcd(String storage) throws IOException, InterruptedException {
        Path file = work.resolve("saved");
        String expected;
        try (ServerProcess real = ServerProcess.start(
                TestPrograms.etcdProgramOrSkip("etcd"), Files.createDirectories(work.resolve("etcd")), List.of())) {
            String endpoint = "--endpoints=" + real.endpoint();
            String lease = run("etcdctl", endpoint, "lease", "grant", "6000").split(" ")[1];
            run("etcdctl", endpoint, "put", "leased", "x", "--lease=" + lease);
            for (int i = 0; i < 10; i++) {
                run("etcdctl", endpoint, "put", "key" + i % 3, "v".repeat(i * 1000));
            }
            run("etcdctl", endpoint, "del", "key1");
            run("etcdctl", endpoint, "compaction", "8", "--physical");
            run("etcdctl", endpoint, "snapshot", "save", file.toString());
            expected = hashKv(real);
        }
        SnapshotMark mark = new SnapshotMark(index(file), 2, ConfState.of(List.of(1L, 2L), List.of()));
        try (StorageEngine engine = TestMember.open(storage, work.resolve("quorate"));
                TestMember target = new TestMember(engine, ReceivedSnapshots.in(work, TestMember.FORMAT), 2)) {
            CommittedLog before = new CommittedLog(2, 10);
            target.apply(before.from(1), 10); // unrelated data that the installation must replace
            Snapshot snapshot = new Snapshot(mark, Bytes.EMPTY);
            try (InputStream in = Files.newInputStream(file)) {
                target.machine.receiveSnapshot(snapshot, in);
            }
            target.install(snapshot);
            assertThat(hashKv(target)).isEqualTo(expected);
            assertThat(target.services().leases().leases().join().ids()).hasSize(1);
            assertThat(target.services().cluster().memberList(false).join().members())
                    .singleElement()
                    .satisfies(member -> assertThat(member.name()).isEqualTo("default"));
            CommittedLog later = new CommittedLog(3, 10);
            long next = mark.index() + 1;
            later.add(new Command.LeaseRevoke(
                    target.services().leases().leases().join().ids().get(0)));
            var revoke = later.from(later.lastIndex()).get(0);
            target.apply(List.of(new Entry(3, next, revoke.type(), revoke.data())), 1);
            assertThat(target.services().leases().leases().join().ids()).isEmpty();
        }
    }

    private static long index(Path file) {
        try (SnapshotFile content = TestMember.FORMAT.open(file);
                Cursor rows = content.scan(Buckets.META.name())) {
            while (rows.next()) {
                if (rows.key().equals(Buckets.CONSISTENT_INDEX)) {
                    return Buckets.longValue(rows.value());
                }
            }
        }
        throw new AssertionError("no consistent index in " + file);
    }
}
