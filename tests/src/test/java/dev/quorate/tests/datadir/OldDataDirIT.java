/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.api.bucket.S3Server;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.timeline.io.TimelineFile;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.FileTrees;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens data directories, snapshots, backups and other files of earlier versions ({@code datadirs/README.md}). */
class OldDataDirIT {
    private static final String DATA_DIRS = "/dev/quorate/tests/datadirs/";
    private static final String CTL =
            TestPrograms.quorate().resolveSibling("../bin/quoratectl").toString();
    private static final String ROOT = "--user=root:tulip";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    @ParameterizedTest
    @CsvSource({"h2,2688398006", "rocksdb,473958189"})
    void singleMemberGrowsToThree(String storage, String hash) throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        unpack(
                "group-of-one-" + storage + ".tar.gz",
                storage,
                work.resolve("infra0").resolve("data"));
        try (ClusterProcess cluster =
                ClusterProcess.onLoopback(work, List.of(TestPrograms.quorate()), "--storage=" + storage)) {
            Member old = cluster.member(0);
            assertThat(run(old, "endpoint", "hashkv", "--rev=254", "-w", "json"))
                    .contains("\"hash\":" + hash + ",", "\"compact_revision\":130");
            assertThat(run(old, "get", "k4", "--print-value-only")).isEqualTo("v244\n");
            assertThat(run(old, "lease", "list")).contains("found 1 leases");

            run(old, "member", "update", cluster.id(old), "--peer-urls=" + old.peerUrl());
            cluster.join("infra1", TestPrograms.quorate()).process().awaitReady();
            cluster.join("infra2", TestPrograms.quorate()).process().awaitReady();

            ClusterProcess.retryUntilSuccess(() -> cluster.etcdctl("put", "more", "1"));
            assertThat(cluster.hashes())
                    .hasSize(3)
                    .containsOnly(cluster.hashes().get(0));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb", "rocksdb2", "bbolt"})
    void opensUsersLeasesAndV2Keys(String storage) throws IOException, InterruptedException {
        unpack("users-leases-v2-" + storage + ".tar.gz", storage, work.resolve("data"));
        assertServesUsersLeasesAndV2Keys();
        assertThat(DataDir.storedEngines(work.resolve("data"))).containsExactly(storage);
    }

    /** A release with another format of the index rebuilds it, and changes the expected line of the log. */
    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb", "bbolt"})
    void loadsASavedIndexAndTheRevisionsAfterIt(String storage) throws IOException, InterruptedException {
        unpack("saved-index-" + storage + ".tar.gz", storage, work.resolve("data"));
        try (ServerProcess server = start()) {
            assertThat(server.log()).anyMatch(line -> line.contains("loaded saved key index"));
            assertThat(etcdctl(server, ROOT, "endpoint", "hashkv", "-w", "json"))
                    .contains("\"hash\":4207085161,", "\"compact_revision\":20,", "\"revision\":63,");
            assertThat(etcdctl(server, "--user=app:rose", "get", "k", "--prefix"))
                    .isEqualTo("k1\nlater\nk3\nv28\nk4\nv29\n");
            assertThat(etcdctl(server, ROOT, "get", "large/", "--prefix", "--keys-only", "--rev=54", "-w", "fields"))
                    .contains("\"Key\" : \"large/1\"", "\"Count\" : 14");
            assertThat(etcdctl(server, ROOT, "lease", "timetolive", "1234", "--keys"))
                    .contains("attached keys([leased leased2])");
        }
    }

    /** The second start reads the record as the first one has left it. */
    @Test
    void opensADirectoryOfTheAutopilot() throws IOException, InterruptedException {
        unpack("autopilot-8d32645e.tar.gz", "autopilot", work.resolve("data"));
        for (int start = 0; start < 2; start++) {
            try (ServerProcess server = onlySeed().start()) {
                assertThat(etcdctl(server, "endpoint", "hashkv", "-w", "json"))
                        .contains("\"cluster_id\":4547836556260446560,", "\"member_id\":5729486044843231414,")
                        .contains("\"hash\":3152700211,", "\"revision\":7,");
                assertThat(etcdctl(server, "get", "k", "--prefix")).isEqualTo("k0\nv6\nk1\nv4\nk2\nv5\n");
            }
        }
    }

    private ServerCommand onlySeed() {
        return ServerCommand.quorate(work)
                .cluster("m1=http://m1.invalid:2380")
                .flags("--autopilot", "--name=m1", "--initial-cluster-token=fixture")
                .flags("--initial-advertise-peer-urls=http://m1.invalid:2380");
    }

    /** Only the fork in the record of m1 shows that the learner m4 has the data of an ancestor, and may join. */
    @Test
    void continuesARecoveredClusterAndKeepsItsRetainedData() throws IOException, InterruptedException {
        unpack("retained-a62ea136.tar.gz", "retained", work.resolve("unpacked"));
        Path corrupt = work.resolve("unpacked/m1/member.retained/3ad995cfa070a3ad");
        Path exported = work.resolve("unpacked/m4/member.retained/5564738ca070ac36");
        List<FileTree> retained = List.of(
                FileTree.read(work.resolve("unpacked/m1/member.removed/3ad995cfa070a3ad")),
                FileTree.read(work.resolve("unpacked/m4/member.removed/5564738ca070ac36")));
        try (ServerProcess survivor = spawnRecovered("m1");
                ServerProcess learner = spawnRecovered("m4")) {
            survivor.awaitLine(corrupt + " is kept, since it may have writes that this cluster lacks, and is corrupt");
            learner.awaitLine(exported + " is kept, since it may have writes that this cluster lacks");
            for (ServerProcess server : List.of(survivor, learner)) {
                server.awaitReady();
                assertThat(etcdctl(server, "get", "k", "--prefix", "--consistency=s"))
                        .isEqualTo("k1\nfirst\nk2\nrestored\nk3\nrepaired\nk4\nrecovered\n");
            }
            assertThat(etcdctl(survivor, "endpoint", "hashkv", "-w", "json"))
                    .contains("\"cluster_id\":2205317627305296081,", "\"member_id\":4240585243128538029,")
                    .contains("\"hash\":4040765772,", "\"revision\":1798571364265001,");
        }
        assertThat(List.of(FileTree.read(corrupt), FileTree.read(exported))).isEqualTo(retained);
    }

    /** The peer URLs are socket files in the working directory, so the fixture needs no fixed ports. */
    private ServerProcess spawnRecovered(String name) throws IOException {
        return ServerCommand.quorate(work.resolve(name))
                .dataDir(work.resolve("unpacked").resolve(name))
                .member(name, "unix://" + name + ":2380")
                .cluster("m1=unix://m1:2380,m2=unix://m2:2380,m3=unix://m3:2380")
                .flags("--autopilot", "--initial-cluster-token=fixture")
                .process(builder -> builder.directory(work.toFile()))
                .spawn();
    }

    @Test
    void bootstrapsFromTheLatestFileOfABackupDirectory() throws IOException, InterruptedException {
        Path backups = work.resolve("unpacked");
        unpack("backups-a62ea136.tar.gz", "backups", backups);
        try (ServerProcess server = onlySeed()
                .flags("--backup-dir=" + backups, "--initial-snapshot=" + backups)
                .start()) {
            assertThat(etcdctl(server, "get", "", "--prefix")).isEqualTo("k2\nv2\nk3\nv3\nlast\n3\n");
        }
    }

    @Test
    void restoresTheLogArchiveOfADirectory() throws IOException, InterruptedException {
        assertRestoresArchive(List.of(unpackArchive().resolve("directory").toString()), Map.of());
    }

    @Test
    void restoresTheEncryptedLogArchiveOfABucket() throws IOException, InterruptedException {
        Path files = unpackArchive();
        Path objects = files.resolve("bucket");
        try (S3Server s3 = S3Server.startOrSkip(work.resolve("s3"));
                Stream<Path> all = Files.walk(objects)) {
            for (Path object : all.filter(Files::isRegularFile).toList()) {
                s3.upload(object, "fixture/" + objects.relativize(object));
            }
            assertRestoresArchive(
                    List.of(s3.url("fixture"), "--backup-key-file=" + files.resolve("backup.key")), s3.environment());
        }
    }

    /** The full backup has only the key k1, so everything else comes from the segments. */
    private void assertRestoresArchive(List<String> location, Map<String, String> variables)
            throws IOException, InterruptedException {
        String earlier = work.resolve("earlier.db").toString();
        String latest = work.resolve("latest.db").toString();
        for (List<String> target : List.of(List.of(earlier, "--time=2026-12-31T09:11:59Z"), List.of(latest))) {
            Program fetch = Program.run(
                    Stream.of(List.of(CTL, "backup", "fetch"), location, target)
                            .flatMap(List::stream)
                            .toList(),
                    variables);
            assertThat(fetch.exitCode()).as(fetch.err()).isZero();
        }
        try (ServerProcess server = startFrom(earlier)) {
            assertThat(etcdctl(server, "get", "", "--prefix")).isEqualTo("k1\nfirst\nk2\nearly\nleased\nyes\n");
            assertThat(etcdctl(server, "user", "list")).isEmpty();
        }
        try (ServerProcess server = startFrom(latest)) {
            assertHasLatestArchivedState(server);
        }
    }

    private ServerProcess startFrom(String snapshot) throws IOException, InterruptedException {
        Path data = Path.of(snapshot + ".etcd");
        ctl(List.of("snapshot", "restore", snapshot, "--data-dir=" + data));
        return ServerCommand.quorate(work).dataDir(data).start();
    }

    private static void assertHasLatestArchivedState(ServerProcess server) throws IOException, InterruptedException {
        assertThat(etcdctl(server, "get", "", "--prefix")).isEqualTo("k2\nlate\nk3\nnew\nleased\nyes\n");
        assertThat(etcdctl(server, "endpoint", "hashkv", "-w", "json"))
                .contains("\"hash\":1992693028,", "\"revision\":7,");
        assertThat(etcdctl(server, "lease", "timetolive", "1234", "--keys"))
                .contains("TTL(3000000000s)", "attached keys([leased])");
        assertThat(etcdctl(server, "user", "list")).isEqualTo("app\n");
    }

    /** Without its file {@code member/history}, the member would archive the new write under another id. */
    @Test
    void continuesTheHistoryOfItsBackups() throws IOException, InterruptedException {
        Path files = unpackArchive();
        String backups = files.resolve("directory").toString();
        try (ServerProcess server = onlySeed()
                .dataDir(files.resolve("data"))
                .flags("--backup-dir=" + backups, "--backup-log-interval=1s")
                .start()) {
            assertHasLatestArchivedState(server);
            etcdctl(server, "put", "k4", "upgraded");
            String list = Conditions.retry(
                    "the archiving of the new write",
                    () -> ctl(List.of("backup", "list", backups, "-w", "json")),
                    json -> json.contains("\"lastRevision\":8,"));
            assertThat(list)
                    .containsOnlyOnce("\"history\"")
                    .contains("\"history\":\"c6254de1b8033e71\"", "\"firstRevision\":2,", "\"faults\":[]");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"data", "empty"})
    void continuesOrRestoresTheLaterOfTwoTimelines(String data) throws IOException, InterruptedException {
        Path files = work.resolve("unpacked");
        unpack("timelines-356672da.tar.gz", "timelines", files);
        Path backups = files.resolve("backups");
        try (ServerProcess server = onlySeed()
                .dataDir(files.resolve(data))
                .flags("--backup-dir=" + backups, "--initial-snapshot=" + backups)
                .start()) {
            assertThat(etcdctl(server, "get", "", "--prefix"))
                    .isEqualTo("k1\nfirst\nk2\narchived\nk3\nrestored\nk4\narchived\n");
        }
    }

    @Test
    void waitsForAChoiceIfOnlyTheRecordOfATimelineIsLeft() throws IOException, InterruptedException {
        unpack("timelines-356672da.tar.gz", "timelines/backups", work.resolve("backups"));
        Files.delete(work.resolve("backups/backup-2027-01-01T09-51-49Z.db"));
        Files.delete(work.resolve("backups/.backup-2027-01-01T09-51-49Z.db.record"));
        FileTrees.delete(work.resolve("backups/archive"));
        try (ServerProcess server = onlySeed()
                .flags("--initial-snapshot=" + work.resolve("backups"))
                .spawn()) {
            server.awaitLine("#timelines=");
            assertThat(server.log()).anyMatch(line -> line.contains("-310324bb352c8b7d"));
        }
    }

    /** The member runs without its peers, so it can know the verdict only from its own file. */
    @ParameterizedTest
    @CsvSource({
        "differences, 356672da, m1, 35a121d38bed26e1, false",
        "differences, 356672da, m3, 35a121d38bed26e1, false",
        "verdict, 2c91089e, m1, 3459723e95e3e573, false",
        "verdict, 2c91089e, m3, 3459723e95e3e573, false",
        "verdict, de8af5d0, m1, 3459723e95e3e573, true",
        "verdict, de8af5d0, m3, 3459723e95e3e573, true"
    })
    void remembersWhichMemberWasOutvoted(String folder, String writer, String name, String idOfM3, boolean byHash)
            throws IOException, InterruptedException {
        unpack(folder + "-" + writer + ".tar.gz", folder + "/" + name, work.resolve(name));
        String metrics = ServerCommand.url(Ports.next());
        try (ServerProcess server = onSocket(name, work.resolve(name))
                .flags("--listen-metrics-urls=" + metrics)
                .spawn()) {
            String problems = awaitBody(
                    metrics + "/problems",
                    json -> json.contains("hashes.") || !server.handle().isAlive());
            assertThat(problems)
                    .as("the problems of a member with the log %s", server.log())
                    .containsOnlyOnce("\"code\":\"hashes.minority\"")
                    .contains("\"code\":\"hashes.minority\",\"subject\":\"" + idOfM3 + "\"")
                    .doesNotContain("hashes.differ");
            assertThat(problems.contains("at entry 14 of the log, m3 has other keys than the majority"))
                    .as("whether a hash check is the cause in %s", problems)
                    .isEqualTo(byHash);
        }
    }

    /** The first member stays down, so the quorum needs the replaced member. */
    @Test
    void continuesItsBackupsAfterARepair() throws IOException, InterruptedException {
        Path files = work.resolve("unpacked");
        unpack("repair-de8af5d0.tar.gz", "repair", files);
        assertThat(List.of("m1", "m2", "m3"))
                .map(name -> new TimelineFile(files.resolve(name).resolve("member")).firstSerial())
                .as("the first backup of each data directory; the new directory of m3 has none")
                .containsExactly(2L, 3L, Long.MAX_VALUE);
        String backups = files.resolve("backups").toString();
        List<String> flags = List.of("--backup-dir=" + backups, "--backup-log-interval=1s");
        try (ServerProcess m2 = onSocket("m2", files.resolve("m2")).flags(flags).spawn();
                ServerProcess m3 =
                        onSocket("m3", files.resolve("m3")).flags(flags).start()) {
            m2.awaitReady();
            assertThat(etcdctl(m3, "get", "", "--prefix")).isEqualTo("color\nright\ncount\n6\nrepaired\nyes\n");
            assertThat(awaitBody("http://" + m3.endpoint() + "/metrics", text -> text.contains("origin=")))
                    .as("the installed snapshot of m2, and the two peers with an equal hash")
                    .contains("origin=\"21:ade1821063140735 ade1821063140735:0 1156fe9175e39b97:0\"");
            etcdctl(m3, "put", "next", "upgraded");
            String list = Conditions.retry(
                    "the archiving of the new write",
                    () -> ctl(List.of("backup", "list", backups, "-w", "json")),
                    json -> json.contains("\"lastRevision\":10,"));
            assertThat(list)
                    .containsOnlyOnce("\"history\"")
                    .contains("\"history\":\"155d6ebf84e3d639\"", "\"firstRevision\":2,", "\"faults\":[]")
                    .contains("02-51-15Z.db may have wrong data");
        }
    }

    /** Returns a member whose peer URL is a Unix socket in the test's folder. */
    private ServerCommand onSocket(String name, Path data) {
        return ServerCommand.quorate(work.resolve("log-" + name))
                .dataDir(data)
                .member(name, "unix://" + name + ":2380")
                .process(builder -> builder.directory(work.toFile()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb", "bbolt"})
    void continuesALeaseFromItsSavedTime(String storage) throws IOException, InterruptedException, ExecutionException {
        unpack("leases-356672da.tar.gz", "leases/" + storage, work.resolve("data"));
        long granted = Duration.ofDays(1).toSeconds();
        try (Quorate store = Quorate.builder("file:" + work.resolve("data") + "?storage=" + storage)
                .timeLimit(Duration.ofSeconds(30))
                .open()) {
            Leases leases = store.services().leases();
            long id = leases.leases().get().ids().get(0);
            LeaseTimeToLiveResponse saved = leases.timeToLive(id, true).get();
            assertThat(saved.keys()).containsExactly(Bytes.utf8("leased"));
            assertThat(saved.grantedTtlSeconds()).isEqualTo(granted);
            assertThat(saved.ttlSeconds()).isBetween(granted - 1000, granted - 100);
            leases.keepAlive(id).get();
            assertThat(leases.timeToLive(id, false).get().ttlSeconds()).isGreaterThan(saved.ttlSeconds());
        }
    }

    @Test
    void avoidsTheBackupOfAnOutvotedMember() throws IOException, InterruptedException {
        Path backups = work.resolve("backups");
        unpack("verdict-2c91089e.tar.gz", "verdict/backups", backups);
        assertThat(ctl(List.of("backup", "list", backups.toString())))
                .containsOnlyOnce("warning:")
                .contains("08-30-56Z.db may have wrong data", "3459723e95e3e573");
        String fetched = work.resolve("fetched.db").toString();
        ctl(List.of("backup", "fetch", backups.toString(), fetched, "--rev=3")); // the revision of that backup
        assertThat(ctl(List.of("export", "--snapshot=" + fetched)))
                .contains("right", "later")
                .doesNotContain("wrong");
    }

    @Test
    void replaysAndContinuesASparseWal() throws IOException, InterruptedException {
        unpack("sparse-2c91089e.tar.gz", "sparse", work.resolve("data"));
        for (String small : List.of("last\n", "upgraded\n")) {
            try (ServerProcess server = start()) {
                assertThat(etcdctl(server, "endpoint", "hashkv", "--rev=133", "-w", "json"))
                        .contains("\"hash\":4290028436,", "\"compact_revision\":130");
                assertThat(etcdctl(server, "get", "small", "--print-value-only"))
                        .isEqualTo(small);
                etcdctl(server, "put", "small", "upgraded");
                server.kill();
            }
        }
        assertThat(DataDir.storedEngines(work.resolve("data"))).containsExactly("rocksdb2");
    }

    @Test
    void returnsTheOutcomesOfReceiptsAndWritesNothing() throws IOException, InterruptedException {
        unpack("receipts-2c91089e.tar.gz", "receipts/data", work.resolve("data"));
        Duration ttl = Duration.ofDays(1);
        try (Quorate store = Quorate.builder("file:" + work.resolve("data") + "?storage=h2")
                .timeLimit(Duration.ofSeconds(30))
                .open()) {
            Txn again = store.txn().then(Txn.put("job", "again"));
            assertThat(List.of(again.commitOnce("receipts/then", ttl), again.commitOnce("receipts/otherwise", ttl)))
                    .map(outcome -> outcome.succeeded() + " " + outcome.revision())
                    .containsExactly("true 2", "false 3");
            assertThat(store.namespace("shop/")
                            .update("number", "receipts/update", ttl, now -> "again")
                            .text())
                    .isEqualTo("first");
            assertThat(store.put("next", "")).isEqualTo(5);
        }
    }

    @Test
    void enforcesAFileOfQuotaRules() throws IOException, InterruptedException {
        Path files = unpackArchive();
        String expected = Files.readString(files.resolve("quotas.json"));
        try (ServerProcess server = onlySeed()
                .dataDir(files.resolve("data"))
                .flags("--prefix-quota-file=" + files.resolve("quotas"))
                .start()) {
            assertThat(awaitBody(
                            "http://" + server.endpoint() + "/quotas", json -> !json.contains("\"counting\":true")))
                    .isEqualTo(expected);
            etcdctl(server, "put", "k4", "third");
            assertThat(server.etcdctl("put", "k5", "fourth", "--command-timeout=30s")
                            .err())
                    .contains("prefix quota exceeded");
        }
    }

    private static String awaitBody(String url, Predicate<String> accepted) {
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(Duration.ofMinutes(1))
                .build();
        return Conditions.retry(
                "the expected response of " + url,
                () -> {
                    try {
                        return client.send(request, HttpResponse.BodyHandlers.ofString())
                                .body();
                    } catch (ConnectException starting) {
                        return starting.toString();
                    }
                },
                accepted);
    }

    private Path unpackArchive() throws IOException, InterruptedException {
        Path files = work.resolve("unpacked");
        unpack("archive-977eb027.tar.gz", "archive", files);
        return files;
    }

    @Test
    void restoresAnOlderFileOfABackupDirectory() throws IOException, InterruptedException {
        Path backups = work.resolve("unpacked");
        unpack("backups-a62ea136.tar.gz", "backups", backups);
        Path older = backups.resolve("backup-2026-12-29T19-11-29Z.db");
        ctl(List.of("snapshot", "restore", older.toString(), "--data-dir=" + work.resolve("data")));
        try (ServerProcess server = start()) {
            assertThat(etcdctl(server, "get", "", "--prefix")).isEqualTo("k1\nv1\nk2\nv2\nlast\n2\n");
        }
    }

    /** The history is compacted, so the values can only come from the plans. */
    @ParameterizedTest
    @CsvSource({"a62ea136, false, false, false", "977eb027, true, false, true", "format-2, true, true, false"})
    void resumesAndUndoesRollbackPlans(String writer, boolean leases, boolean recorded, boolean compactedSince)
            throws IOException, InterruptedException {
        Path files = work.resolve("unpacked");
        unpack("rollback-" + writer + ".tar.gz", "rollback", files);
        try (ServerProcess server =
                ServerCommand.quorate(work).dataDir(files.resolve("data")).start()) {
            String endpoint = "--endpoints=" + server.endpoint();
            String undo = "--undo=" + files.resolve("applied.plan");
            String timeout = "--command-timeout=30s";
            String resume = "--resume=" + files.resolve("saved.plan");
            Program resumed = Program.run(List.of(CTL, "rollback", resume, "--yes", endpoint, timeout));
            assertThat(resumed.exitCode()).as("%s", resumed).isEqualTo(compactedSince ? 1 : 0);
            if (compactedSince) {
                assertThat(resumed.out()).contains("skip saved/deleted: the history");
                ctl(List.of("rollback", resume, "--yes", "--include-doubtful", endpoint, timeout));
            }
            Program first = Program.run(List.of(CTL, "rollback", undo, "--yes", endpoint, timeout));
            assertThat(first.exitCode()).as(first.err()).isEqualTo(recorded ? 0 : 1);
            if (!recorded) {
                assertThat(first.out()).contains("restored 0 keys, changed 0, deleted 0;", " in doubt");
                ctl(List.of("rollback", undo, "--yes", "--include-doubtful", endpoint, timeout));
            }
            if (leases) {
                assertThat(etcdctl(server, "lease", "timetolive", "1234", "--keys"))
                        .contains("saved/leased", "applied/changed")
                        .doesNotContain("saved/changed", "applied/leased");
            }
            assertThat(etcdctl(server, "get", "saved/", "--prefix"))
                    .isEqualTo("saved/changed\nold\nsaved/deleted\nold\n" + (leases ? "saved/leased\nold\n" : ""));
            assertThat(etcdctl(server, "get", "applied/", "--prefix"))
                    .isEqualTo("applied/added\nnew\napplied/changed\nnew\n");
        }
    }

    /** The plan records the first 64 writes, and lacks the outcome of the next 64, which the undo therefore leaves. */
    @ParameterizedTest
    @CsvSource({"--resume, 0, changed 172, 300", "--undo, 1, 64 in doubt, 64"})
    void finishesAnInterruptedRollback(String action, int exitCode, String summary, int oldValues)
            throws IOException, InterruptedException {
        Path files = work.resolve("unpacked");
        unpack("rollback-356672da.tar.gz", "rollback", files);
        try (ServerProcess server =
                ServerCommand.quorate(work).dataDir(files.resolve("data")).start()) {
            Program rollback = Program.run(List.of(
                    CTL,
                    "rollback",
                    action + "=" + files.resolve("interrupted.plan"),
                    "--yes",
                    "--endpoints=" + server.endpoint(),
                    "--command-timeout=30s"));
            assertThat(rollback.exitCode()).as("%s", rollback).isEqualTo(exitCode);
            assertThat(rollback.out()).contains(summary);
            assertThat(etcdctl(server, "get", "app/", "--prefix", "--print-value-only")
                            .lines())
                    .hasSize(300)
                    .filteredOn("old"::equals)
                    .hasSize(oldValues);
        }
    }

    @ParameterizedTest
    @CsvSource({"files.tar.gz, 2026-12-26T03-48-47Z", "files-b6703ab8.tar.gz, 2026-12-27T05-45-07Z"})
    void restoresABackup(String archive, String time) throws IOException, InterruptedException {
        restore(archive, "backups/backup-" + time + ".db");
        assertServesUsersLeasesAndV2Keys();
    }

    @Test
    void restoresASnapshotOfTheFirstRelease() throws IOException, InterruptedException {
        restore("files.tar.gz", "snapshot.db");
        try (ServerProcess server = start()) {
            assertThat(etcdctl(server, "endpoint", "hashkv", "-w", "json"))
                    .contains("\"hash\":4092503806,", "\"revision\":31,");
        }
    }

    @Test
    void importsExportFiles() throws IOException, InterruptedException {
        Path files = work.resolve("unpacked");
        unpack("files.tar.gz", "files", files);
        try (ServerProcess server = start()) {
            for (String format : List.of("json", "yaml")) {
                run(List.of(
                        "sh",
                        "-c",
                        "exec \"$0\" import --format=$1 --endpoints=$2 --command-timeout=30s < \"$3\"",
                        CTL,
                        format,
                        server.endpoint(),
                        files.resolve("keys." + format).toString()));
                assertThat(ctl(List.of("export", "--endpoints=" + server.endpoint(), "--command-timeout=30s")))
                        .isEqualTo(Files.readString(files.resolve("keys.json")));
                assertThat(etcdctl(server, "del", "", "--prefix")).isEqualTo("14\n");
            }
        }
    }

    private void restore(String archive, String snapshot) throws IOException, InterruptedException {
        Path files = work.resolve("unpacked");
        unpack(archive, "files", files);
        ctl(List.of("snapshot", "restore", files.resolve(snapshot).toString(), "--data-dir=" + work.resolve("data")));
    }

    private ServerProcess start() throws IOException, InterruptedException {
        return ServerProcess.start(TestPrograms.quorate(), work, List.of("--enable-v2"));
    }

    private void assertServesUsersLeasesAndV2Keys() throws IOException, InterruptedException {
        try (ServerProcess server = start()) {
            assertThat(etcdctl(server, ROOT, "endpoint", "hashkv", "-w", "json"))
                    .contains("\"hash\":2193634140,", "\"compact_revision\":20,", "\"revision\":40,");
            assertThat(etcdctl(server, ROOT, "lease", "timetolive", "1234", "--keys"))
                    .contains("TTL(3000000000s)", "attached keys([leased])");
            assertThat(etcdctl(server, "--user=app:rose", "get", "k4")).isEqualTo("k4\nv29\n");
            assertThat(v2(server, "app:rose")).contains("\"errorCode\":110");
            assertThat(v2(server, "root:tulip"))
                    .contains(
                            "\"/net/config\",\"value\":\"10.0.0.0/8\"",
                            "\"/net/subnets\",\"dir\":true",
                            "\"/net/timed\",\"value\":\"t\",\"expiration\"")
                    .doesNotContain("_hidden");
        }
    }

    private static String v2(ServerProcess server, String credentials) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + server.endpoint() + "/v2/keys/net"))
                .header(
                        "Authorization",
                        "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8)))
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(Duration.ofMinutes(1))
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private static String etcdctl(ServerProcess server, String... arguments) throws IOException, InterruptedException {
        return run(Stream.concat(
                        Stream.of(
                                TestPrograms.etcdctl().toString(),
                                "--endpoints=" + server.endpoint(),
                                "--dial-timeout=30s", // includes the login
                                "--command-timeout=30s"),
                        Stream.of(arguments))
                .toList());
    }

    private static String ctl(List<String> arguments) throws IOException, InterruptedException {
        return run(Stream.concat(Stream.of(CTL), arguments.stream()).toList());
    }

    private static String run(List<String> command) throws IOException, InterruptedException {
        Program program = Program.run(command);
        assertThat(program.exitCode()).as(program.err()).isZero();
        return program.out();
    }

    private static String run(Member member, String... arguments) throws IOException, InterruptedException {
        return ClusterProcess.retryUntilSuccess(() -> member.etcdctl(arguments));
    }

    private void unpack(String file, String folder, Path target) throws IOException, InterruptedException {
        Path packed = work.resolve(file);
        try (InputStream content =
                Objects.requireNonNull(OldDataDirIT.class.getResourceAsStream(DATA_DIRS + file), file)) {
            Files.copy(content, packed);
        }
        Program tar = Program.run(List.of("tar", "-xzf", packed.toString(), "-C", work.toString()));
        assertThat(tar.exitCode()).as(tar.err()).isZero();
        Files.createDirectories(target.getParent());
        Files.move(work.resolve(folder), target);
    }
}
