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
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.timeline.io.TimelineFile;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.FileTrees;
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
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Opens data directories, snapshots, backups and other files of earlier versions ({@code datadirs/README.md}). Members
 * run in this JVM, unless a test needs the server log, a kill, or a working directory for socket files.
 */
class OldDataDirIT {
    private static final String DATA_DIRS = "/dev/quorate/tests/datadirs/";
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String SEED = "m1=http://m1.invalid:2380";
    private static final String TIMEOUT = "--command-timeout=30s";
    private static final String ROOT = "--user=root:tulip";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    @ParameterizedTest
    @CsvSource({"h2,2688398006", "rocksdb,473958189"})
    void singleMemberGrowsToThree(String storage, String hash) throws IOException, InterruptedException {
        unpack("group-of-one-" + storage + ".tar.gz", storage, work.resolve("infra0"));
        List<String> peers =
                Stream.generate(() -> ServerCommand.url(Ports.next())).limit(3).toList();
        try (EmbeddedMember old = peer(0, peers).storage(storage).start(LIMIT)) {
            assertThat(etcdctl(old, "endpoint", "hashkv", "--rev=254", "-w", "json"))
                    .contains("\"hash\":" + hash + ",", "\"compact_revision\":130");
            assertThat(etcdctl(old, "get", "k4", "--print-value-only")).isEqualTo("v244\n");
            assertThat(etcdctl(old, "lease", "list")).contains("found 1 leases");

            long id = old.maintenance().status().join().header().memberId();
            etcdctl(old, "member", "update", Long.toHexString(id), "--peer-urls=" + peers.get(0));
            try (EmbeddedMember second = join(old, 1, peers, storage);
                    EmbeddedMember third = join(old, 2, peers, storage)) {
                ClusterProcess.retryUntilSuccess(() -> Program.etcdctl(url(old), "put", "more", "1"));
                assertThat(List.of(hashOf(second), hashOf(third))).containsOnly(hashOf(old));
            }
        }
    }

    /** Returns a member whose initial cluster ends with itself. */
    private EmbeddedMember.Builder peer(int index, List<String> peers) {
        return on(work.resolve("infra" + index))
                .name("infra" + index)
                .initialCluster(IntStream.rangeClosed(0, index)
                        .mapToObj(i -> "infra" + i + "=" + peers.get(i))
                        .collect(Collectors.joining(",")));
    }

    private EmbeddedMember join(EmbeddedMember old, int index, List<String> peers, String storage)
            throws IOException, InterruptedException {
        ClusterProcess.retryUntilSuccess(
                () -> Program.etcdctl(url(old), "member", "add", "infra" + index, "--peer-urls=" + peers.get(index)));
        return peer(index, peers).storage(storage).joinExisting().start(LIMIT);
    }

    private static int hashOf(EmbeddedMember member) {
        assertThat(member.client().get("more")).isPresent(); // a linearizable read lets the member catch up
        return member.maintenance().hashKv(0).join().hash();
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
        try (ServerProcess server = ServerCommand.quorate(work).start()) {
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

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb", "bbolt"})
    void opensAKilledMemberAndDeletesItsOwnerRecords(String storage) throws IOException, InterruptedException {
        unpack("killed-f3462bc8.tar.gz", "killed/" + storage, work.resolve("data"));
        List<Path> records;
        try (Stream<Path> files = Files.walk(work.resolve("data"))) {
            records = files.filter(file -> file.toString().contains(".owner-")).toList();
        }
        try (EmbeddedMember server = start()) {
            assertThat(records).hasSize(2).noneMatch(Files::exists);
            assertThat(etcdctl(server, "endpoint", "hashkv", "-w", "json"))
                    .contains("\"hash\":840399777,", "\"compact_revision\":4,", "\"revision\":10,");
            assertThat(etcdctl(server, "get", "", "--prefix"))
                    .isEqualTo("k1\nv4\nk2\nv5\nlast\nacknowledged\nleased\nyes\n");
            assertThat(etcdctl(server, "lease", "timetolive", "1234", "--keys"))
                    .contains("TTL(3000000000s)", "attached keys([leased])");
        }
    }

    @ParameterizedTest
    @MethodSource("releasedData")
    void opensWhatAReleaseHasStored(String release, String stored) throws IOException, InterruptedException {
        Path file = work.resolve(stored.equals("snapshot.db") || stored.equals("backups") ? stored : "data");
        unpack("release-" + release + ".tar.gz", "release/" + stored, file);
        Path snapshot = work.resolve("snapshot.db");
        if (stored.equals("backups")) {
            offline("backup", "fetch", file.toString(), snapshot.toString());
        }
        if (Files.exists(snapshot)) {
            offline(
                    "snapshot",
                    "restore",
                    "--bump-revision=0",
                    snapshot.toString(),
                    "--data-dir=" + work.resolve("data"));
        }
        try (EmbeddedMember server = start()) {
            assertThat(etcdctl(server, ROOT, "endpoint", "hashkv", "-w", "json"))
                    .contains("\"hash\":840399777,", "\"compact_revision\":4,", "\"revision\":10,");
            assertThat(etcdctl(server, ROOT, "auth", "status")).contains("Authentication Status: true");
            assertThat(etcdctl(server, ROOT, "lease", "timetolive", "1234", "--keys"))
                    .contains("TTL(3000000000s)", "attached keys([leased])");
        }
    }

    static Stream<Arguments> releasedData() {
        return Stream.of("d86ef274", "5ce17480")
                .flatMap(release -> Stream.of("h2", "rocksdb", "bbolt", "snapshot.db", "backups")
                        .map(stored -> Arguments.of(release, stored)));
    }

    /** All writes are in one segment, so only the times in their entries can separate them. */
    @Test
    void restoresToATimeWithinASegment() throws IOException, InterruptedException {
        Path backups = work.resolve("backups");
        unpack("release-5ce17480.tar.gz", "release/backups", backups);
        String fetched = work.resolve("fetched.db").toString();
        offline("backup", "fetch", backups.toString(), fetched, "--time=2027-01-10T10:45:10Z");
        try (EmbeddedMember server = startFrom(fetched)) {
            assertThat(etcdctl(server, "get", "", "--prefix")).isEqualTo("k1\nv4\nk2\nv5\nleased\nyes\n");
        }
    }

    @Test
    void skipsAForcedStartThatHasActed() throws IOException, InterruptedException {
        unpack("release-5ce17480.tar.gz", "release/forced", work.resolve("data"));
        try (EmbeddedMember server = on(work.resolve("data"))
                .listenPeerUrls(List.of(ServerCommand.url(Ports.next())))
                .settings(Map.of("force-new-cluster", "true"))
                .start(LIMIT)) {
            assertThat(etcdctl(server, "member", "list")).contains("http://m2.invalid:2380");
        }
    }

    @Test
    void countsTheTimeSinceAStoreWasClosed() throws IOException, InterruptedException {
        unpack("release-5ce17480.tar.gz", "release/closed", work.resolve("data"));
        try (Quorate store = Quorate.builder("file:" + work.resolve("data"))
                .timeLimit(Duration.ofSeconds(30))
                .open()) {
            assertThat(store.get("brief")).isEmpty();
            assertThat(store.get("lasting")).isPresent();
        }
    }

    /** The second start reads the record as the first one has left it. */
    @Test
    void opensADirectoryOfTheAutopilot() throws IOException, InterruptedException {
        unpack("autopilot-8d32645e.tar.gz", "autopilot", work.resolve("data"));
        for (int start = 0; start < 2; start++) {
            try (EmbeddedMember server = onlySeed(work.resolve("data"), Map.of())) {
                assertThat(etcdctl(server, "endpoint", "hashkv", "-w", "json"))
                        .contains("\"cluster_id\":4547836556260446560,", "\"member_id\":5729486044843231414,")
                        .contains("\"hash\":3152700211,", "\"revision\":7,");
                assertThat(etcdctl(server, "get", "k", "--prefix")).isEqualTo("k0\nv6\nk1\nv4\nk2\nv5\n");
            }
        }
    }

    private static EmbeddedMember onlySeed(Path data, Map<String, String> settings) {
        return on(data).name("m1")
                .initialCluster(SEED)
                .initialClusterToken("fixture")
                .listenPeerUrls(List.of(ServerCommand.url(Ports.next())))
                .settings(Map.of("autopilot", "true"))
                .settings(settings)
                .start(LIMIT);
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
        try (EmbeddedMember server = onlySeed(work.resolve("data"), restoringFrom(backups))) {
            assertThat(etcdctl(server, "get", "", "--prefix")).isEqualTo("k2\nv2\nk3\nv3\nlast\n3\n");
        }
    }

    private static Map<String, String> restoringFrom(Path backups) {
        return Map.of("backup-dir", backups.toString(), "initial-snapshot", backups.toString());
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
            Program fetch = CommandLines.runInRealTime(
                    Stream.of(List.of("quoratectl", "backup", "fetch"), location, target)
                            .flatMap(List::stream)
                            .toList(),
                    variables,
                    "");
            assertThat(fetch.exitCode()).as(fetch.err()).isZero();
        }
        try (EmbeddedMember server = startFrom(earlier)) {
            assertThat(etcdctl(server, "get", "", "--prefix")).isEqualTo("k1\nfirst\nk2\nearly\nleased\nyes\n");
            assertThat(etcdctl(server, "user", "list")).isEmpty();
        }
        try (EmbeddedMember server = startFrom(latest)) {
            assertHasLatestArchivedState(server);
        }
    }

    private static EmbeddedMember startFrom(String snapshot) {
        Path data = Path.of(snapshot + ".etcd");
        offline("snapshot", "restore", "--bump-revision=0", snapshot, "--data-dir=" + data);
        return on(data).start(LIMIT);
    }

    private static void assertHasLatestArchivedState(EmbeddedMember server) throws IOException, InterruptedException {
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
        try (EmbeddedMember server =
                onlySeed(files.resolve("data"), Map.of("backup-dir", backups, "backup-log-interval", "1s"))) {
            assertHasLatestArchivedState(server);
            etcdctl(server, "put", "k4", "upgraded");
            String list = Conditions.retry(
                    "the archiving of the new write",
                    () -> offline("backup", "list", backups, "-w", "json"),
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
        try (EmbeddedMember server = onlySeed(files.resolve(data), restoringFrom(backups))) {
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
        try (ServerProcess server = ServerCommand.quorate(work)
                .cluster(SEED)
                .flags("--autopilot", "--name=m1", "--initial-cluster-token=fixture")
                .flags("--initial-advertise-peer-urls=http://m1.invalid:2380")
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
        try (EmbeddedMember server = on(work.resolve(name))
                .name(name)
                .listenPeerUrls(List.of(ServerCommand.url(Ports.next())))
                .settings(Map.of("listen-metrics-urls", metrics))
                .launch()) {
            String problems = awaitBody(
                    metrics + "/problems",
                    json -> json.contains("hashes.") || server.ready().isCompletedExceptionally());
            assertThat(problems)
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
                    () -> offline("backup", "list", backups, "-w", "json"),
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
        assertThat(offline("backup", "list", backups.toString()))
                .containsOnlyOnce("warning:")
                .contains("08-30-56Z.db may have wrong data", "3459723e95e3e573");
        String fetched = work.resolve("fetched.db").toString();
        offline("backup", "fetch", backups.toString(), fetched, "--rev=3"); // the revision of that backup
        assertThat(offline("export", "--snapshot=" + fetched))
                .contains("right", "later")
                .doesNotContain("wrong");
    }

    @Test
    void replaysAndContinuesASparseWal() throws IOException, InterruptedException {
        unpack("sparse-2c91089e.tar.gz", "sparse", work.resolve("data"));
        for (String small : List.of("last\n", "upgraded\n")) {
            try (ServerProcess server = ServerCommand.quorate(work).start()) {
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
        try (EmbeddedMember server = onlySeed(
                files.resolve("data"),
                Map.of("prefix-quota-file", files.resolve("quotas").toString()))) {
            assertThat(awaitBody(url(server) + "/quotas", json -> !json.contains("\"counting\":true")))
                    .isEqualTo(expected);
            etcdctl(server, "put", "k4", "third");
            assertThat(Program.etcdctl(url(server), "put", "k5", "fourth", TIMEOUT)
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
        offline("snapshot", "restore", "--bump-revision=0", older.toString(), "--data-dir=" + work.resolve("data"));
        try (EmbeddedMember server = start()) {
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
        try (EmbeddedMember server = on(files.resolve("data")).start(LIMIT)) {
            String undo = "--undo=" + files.resolve("applied.plan");
            String resume = "--resume=" + files.resolve("saved.plan");
            Program resumed = ctl(server, "rollback", resume, "--yes");
            assertThat(resumed.exitCode()).as("%s", resumed).isEqualTo(compactedSince ? 1 : 0);
            if (compactedSince) {
                assertThat(resumed.out()).contains("skip saved/deleted: the history");
                outputOf(ctl(server, "rollback", resume, "--yes", "--include-doubtful"));
            }
            Program first = ctl(server, "rollback", undo, "--yes");
            assertThat(first.exitCode()).as(first.err()).isEqualTo(recorded ? 0 : 1);
            if (!recorded) {
                assertThat(first.out()).contains("restored 0 keys, changed 0, deleted 0;", " in doubt");
                outputOf(ctl(server, "rollback", undo, "--yes", "--include-doubtful"));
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
        try (EmbeddedMember server = on(files.resolve("data")).start(LIMIT)) {
            Program rollback = ctl(server, "rollback", action + "=" + files.resolve("interrupted.plan"), "--yes");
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
        try (EmbeddedMember server = start()) {
            assertThat(etcdctl(server, "endpoint", "hashkv", "-w", "json"))
                    .contains("\"hash\":4092503806,", "\"revision\":31,");
        }
    }

    @Test
    void importsExportFiles() throws IOException, InterruptedException {
        Path files = work.resolve("unpacked");
        unpack("files.tar.gz", "files", files);
        try (EmbeddedMember server = start()) {
            for (String format : List.of("json", "yaml")) {
                String input = Files.readString(files.resolve("keys." + format));
                List<String> words =
                        List.of("quoratectl", "import", "--format=" + format, "--endpoints=" + url(server), TIMEOUT);
                outputOf(CommandLines.runInRealTime(words, Map.of(), input));
                assertThat(outputOf(ctl(server, "export"))).isEqualTo(Files.readString(files.resolve("keys.json")));
                assertThat(etcdctl(server, "del", "", "--prefix")).isEqualTo("14\n");
            }
        }
    }

    private void restore(String archive, String snapshot) throws IOException, InterruptedException {
        Path files = work.resolve("unpacked");
        unpack(archive, "files", files);
        offline(
                "snapshot",
                "restore",
                "--bump-revision=0",
                files.resolve(snapshot).toString(),
                "--data-dir=" + work.resolve("data"));
    }

    private EmbeddedMember start() {
        return on(work.resolve("data")).settings(Map.of("enable-v2", "true")).start(LIMIT);
    }

    private static EmbeddedMember.Builder on(Path data) {
        return EmbeddedMember.on(data).listen(ServerCommand.url(Ports.next()));
    }

    private static String url(EmbeddedMember server) {
        return server.clientUrls().get(0);
    }

    private void assertServesUsersLeasesAndV2Keys() throws IOException, InterruptedException {
        try (EmbeddedMember server = start()) {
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

    private static String v2(EmbeddedMember server, String credentials) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url(server) + "/v2/keys/net"))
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

    private static String etcdctl(EmbeddedMember server, String... arguments) throws IOException, InterruptedException {
        return etcdctl(url(server), arguments);
    }

    private static String etcdctl(ServerProcess server, String... arguments) throws IOException, InterruptedException {
        return etcdctl(server.endpoint(), arguments);
    }

    /** The dial timeout includes the login. */
    private static String etcdctl(String endpoint, String[] arguments) throws IOException, InterruptedException {
        String program = TestPrograms.etcdctl().toString();
        return outputOf(
                Program.run(words(arguments, program, "--endpoints=" + endpoint, "--dial-timeout=30s", TIMEOUT)));
    }

    private static Program ctl(EmbeddedMember server, String... arguments) {
        return CommandLines.runInRealTime(
                words(arguments, "quoratectl", "--endpoints=" + url(server), TIMEOUT), Map.of(), "");
    }

    private static String offline(String... arguments) {
        return outputOf(CommandLines.runInRealTime(words(arguments, "quoratectl"), Map.of(), ""));
    }

    private static List<String> words(String[] arguments, String... programAndFlags) {
        return Stream.of(programAndFlags, arguments).flatMap(Stream::of).toList();
    }

    private static String outputOf(Program program) {
        assertThat(program.exitCode()).as("%s", program).isZero();
        return program.out();
    }

    private void unpack(String file, String folder, Path target) throws IOException, InterruptedException {
        Path packed = work.resolve(file);
        try (InputStream content =
                Objects.requireNonNull(OldDataDirIT.class.getResourceAsStream(DATA_DIRS + file), file)) {
            Files.copy(content, packed);
        }
        outputOf(Program.run(List.of("tar", "-xzf", packed.toString(), "-C", work.toString())));
        Files.createDirectories(target.getParent());
        Files.move(work.resolve(folder), target);
    }
}
