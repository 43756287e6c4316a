/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.dist.proxy.ProxyCommands;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.TextSettings;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Causes each problem in embedded members. {@link RemediesTest} has those whose remedy is a command. */
@Timeout(300)
@Tag("slow")
class DoctorTest extends EmbeddedNodes {
    private static final String NO_BACKUPS = ": it reports no scheduled backups\n";

    private static String works(int voters) {
        return "The quorum works; " + voters + " of " + voters + " voters responded.\n";
    }

    @Test
    void findsNothingInAHealthyClusterAndChangesNothing() throws Exception {
        Node m1 = new Node();
        cluster(m1, new Node(), new Node());
        Doctor doctor = Doctor.at(m1.url);
        assertThat(doctor.settlesOn())
                .isEqualTo(works(3) + "not checked [backup] m1, m2, m3" + NO_BACKUPS + "No problem found.\n");

        m1.put("a", 1);
        long revision = m1.status().header().revision();
        assertThat(doctor.entriesOfARun(() -> m1.status().raftIndex())).isZero();
        assertThat(m1.status().header().revision()).isEqualTo(revision);

        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> load = CompletableFuture.runAsync(
                () -> {
                    for (int i = 1; !done.get(); i++) {
                        m1.put("key" + i % 20, 100);
                        if (i % 50 == 0) {
                            m1.compact();
                        }
                    }
                },
                task -> new Thread(task, "load").start());
        try {
            for (int i = 0; i < 10; i++) {
                Doctor.assertHas(doctor.run(60));
            }
        } finally {
            done.set(true);
            load.join();
        }
    }

    @Test
    void acceptsALearnerOnceItHasStarted() {
        Node m1 = single();
        Node m2 = new Node("initial-cluster-state=existing");
        m2.settings.put("initial-cluster", initialCluster());
        m1.member().cluster().memberAdd(List.of(m2.peerUrl), true).join();
        Doctor.at(m1.url).finds("[members] \\w+: it was added, but has not started");

        m2.launch().member();
        assertThat(Doctor.at(m1.url).settlesOn()).containsPattern("not checked \\[hashes] m2: .*learner");
        assertThat(Doctor.at(m2.url).settlesOn()).containsPattern("not checked \\[members] \\w+: .*learner");
    }

    @Test
    void namesMembersThatOnlyTheirPeersReachUntilTheMajorityIsLost() {
        Node m1 = new Node();
        Node m2 = new Node("advertise-client-urls=" + m1.url); // one address before several members
        Node m3 = new Node();
        m3.settings.keySet().removeAll(List.of("listen-client-urls", "advertise-client-urls"));
        Node m4 = new Node("advertise-client-urls=http://127.0.0.1:" + FreePort.next());
        cluster(m1, m2, m3, m4);
        Doctor doctor = Doctor.at(m1.url);
        assertThat(doctor.settlesOn())
                .contains(
                        "not checked [members] m2: its client URL leads to another member",
                        "not checked [members] m3: it has no client URL",
                        "not checked [members] m4: cannot connect to");

        m3.stop();
        String third = "[members] m3: its peers are not connected to it";
        doctor.finds(third);
        m4.stop();
        assertThat(doctor.finds(
                        third,
                        "[members] m4: its peers .*m1 cannot connect to m4 at .*refused",
                        "[quorum] m1: no leader"))
                .startsWith("No member that responded has a quorum; 1 of 4 voters responded.")
                .doesNotContain("remove", "force");
        m1.stop();
        assertThat(doctor.finds("[members] " + m1.url + ": cannot connect"))
                .startsWith("It is unknown")
                .doesNotContain("replace");
    }

    @Test
    void findsAHungDiskInsteadOfTheLagThatItCauses() {
        Node m1 = new Node();
        Node m2 = new Node();
        cluster(m1, m2, new Node());
        CompletableFuture<Void> repaired = new CompletableFuture<>();
        m2.beforeLogWrite = repaired::join;
        try {
            for (int round = 0; round < 26; round++) {
                Stream.generate(() -> m1.member().kv().put(PutRequest.of(Bytes.utf8("a"), Bytes.EMPTY)))
                        .limit(200)
                        .toList()
                        .forEach(CompletableFuture::join);
            }
            Doctor.at(m1.url).finds("[stall] m2: these threads make no progress: .*raft_log");
            assertThat(m1.member().services().health().problems())
                    .anyMatch(one -> one.cause().matches("m2 is 5\\d{3} entries behind the leader"));
        } finally {
            repaired.complete(null);
        }
        Doctor.at(m1.url).finds(); // a single slow write is no slow disk
    }

    @Test
    void findsAMemberThatWritesOtherDataUntilItIsRemoved() {
        List<Path> snapshots = List.of(work.resolve("right.db"), work.resolve("wrong.db"));
        for (Path file : snapshots) {
            try (EmbeddedMember source =
                    EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start()) {
                source.kv()
                        .put(PutRequest.of(Bytes.utf8("a"), Bytes.utf8(file.toString())))
                        .join();
                succeeds(source.clientUrls().get(0), "snapshot save " + file);
            }
        }
        Node m1 = new Node();
        Node m2 = new Node();
        Node m3 = new Node();
        for (Node node : nodes) {
            succeeds(
                    node.url,
                    "snapshot restore --bump-revision 0 " + snapshots.get(node == m3 ? 1 : 0) + " --name " + node.name
                            + " --data-dir " + work.resolve(node.name) + " --initial-cluster " + initialCluster()
                            + " --initial-advertise-peer-urls " + node.peerUrl);
        }
        cluster(m1, m2, m3);
        succeeds(m1.url, "put a --ignore-value");
        String finding = "[hashes] m3: for entry \\d+ of the log, m3 has written other data than the majority";
        Doctor.at(m1.url).finds(finding);
        Conditions.await(
                "the records",
                () -> nodes.stream().allMatch(node -> Files.exists(work.resolve(node.name + "/member/differences"))));
        nodes.forEach(Node::stop);
        cluster(m1, m2, m3);
        String removal =
                "member remove " + Long.toHexString(m3.status().header().memberId());
        assertThat(Doctor.at(m1.url).finds(finding + "(?=.*member remove)")).contains(removal);
        assertThat(m1.status().errors()).as("alarms").isEmpty();

        Conditions.await(
                "the removal", () -> new InProcessCtl(m1.url).run(removal, "").exitCode() == 0);
        Doctor.at(m1.url).finds();
    }

    private static void succeeds(String endpoint, String line) {
        Program run = new InProcessCtl(endpoint).run(line, "");
        assertThat(run.exitCode()).as(run.err()).isZero();
    }

    @Test
    void findsADataDirectoryThatWasMovedInsteadOfAFullDisk() throws IOException {
        Node m1 = single("storage=bbolt");
        Files.move(work.resolve("m1"), work.resolve("elsewhere"));
        assertThat(Doctor.at(m1.url).finds("[disk] m1: its directory .* was deleted or moved"))
                .contains("snapshot save");
        Files.move(work.resolve("elsewhere"), work.resolve("m1"));
        Doctor.at(m1.url).finds();
    }

    @Test
    void findsClientsOfAnApiThatIsOff() throws IOException, InterruptedException {
        Node m1 = single("enable-grpc-gateway=false");
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        for (int i = 0; i < 20; i++) {
            URI uri = URI.create(m1.url + (i % 2 == 0 ? "/v2/machines" : "/v3/kv/range"));
            assertThat(http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.discarding())
                            .statusCode())
                    .isEqualTo(404);
        }
        Doctor.at(m1.url)
                .finds("[clients] m1: .*the v2 API is off.*127.0.0.1", "[clients] m1: .*the JSON gateway is off");
    }

    @Test
    void findsASlowDisk() {
        Node m1 = single();
        m1.beforeLogWrite = () -> Conditions.pause(Duration.ofMillis(140));
        for (int i = 0; i < 12; i++) {
            m1.put("a", 1);
        }
        Doctor.at(m1.url).finds("[disk] m1: the disk is slow");
    }

    @Test
    void findsHistoryThenTheQuotaThenItsAlarm() {
        int quota = 4 << 20;
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                .name("m1")
                .listen("http://127.0.0.1:0")
                .quotaBytes(quota)
                .settings(Map.of("auto-compaction-retention", "0"))
                .start()) {
            Doctor doctor = Doctor.at(member.clientUrls().get(0));
            PutRequest put = PutRequest.of(Bytes.utf8("a"), Bytes.wrap(new byte[quota / 32]));
            IntConsumer write = count -> IntStream.range(0, count)
                    .forEach(i ->
                            member.kv().put(put).exceptionally(full -> null).join());
            write.accept(14);
            doctor.finds();
            write.accept(4);
            doctor.finds("[history] m1: .*mostly with history: 18 revisions for 1 keys");
            write.accept(9);
            doctor.finds("[history] m1: the store takes 8\\d % of its quota");
            write.accept(9);
            doctor.finds("[alarms] m1: the alarm NOSPACE refuses writes, since .*mostly with history");
        }
    }

    @Test
    void findsAFullDiskUnderTheAutopilot() {
        Node m1 = new Node("autopilot=true", "storage=bbolt", "data-dir=" + work.resolve("m1"));
        MemberConfig config = TextSettings.of(m1.settings).applyTo(MemberConfig.DEFAULTS);
        AtomicLong free = new AtomicLong(1 << 30);
        Adapters adapters = Adapters.INSTALLED.with(Volume.class, new Volume(16 << 20, free::get));
        try (RunningMember member =
                RunningMember.launch(LaunchSettings.of(config), Metrics.NONE, adapters, new StartWaits())) {
            member.awaitReady();
            Doctor.at(m1.url).finds();
            free.set(0);
            Doctor.at(m1.url).finds("[alarms] m1: the alarm NOSPACE refuses writes, since the disk is nearly full");
        }
    }

    @Test
    void findsKeysThatFillTheirMemory() {
        Node m1 = single("memory-budget-bytes=33554432");
        Doctor doctor = Doctor.at(m1.url);
        int keys = 0;
        while (doctor.run(60).exitCode() == 0) {
            for (int i = 0; i < 8; i++) {
                m1.put(keys++ + "k".repeat(20_000), 0);
            }
        }
        doctor.finds("[memory] m1: keys and leases take 7\\d % of their memory");
        while (m1.status().errors().isEmpty()) {
            m1.member()
                    .kv()
                    .put(PutRequest.of(Bytes.utf8(keys++ + "k".repeat(20_000)), Bytes.EMPTY))
                    .exceptionally(full -> null)
                    .join();
        }
        doctor.finds("[memory] m1: .*new keys are refused");
    }

    @Test
    void findsAnOverdueBackup() throws IOException {
        Path folder = work.resolve("volume/backups");
        Node m1 = single("backup-dir=" + folder, "backup-interval=1s", "heartbeat-interval=20", "election-timeout=200");
        Conditions.await(
                "a backup",
                () -> Stream.ofNullable(folder.toFile().list())
                        .flatMap(Stream::of)
                        .anyMatch(name -> name.endsWith(".db")));
        assertThat(Doctor.at(m1.url).settlesOn()).isEqualTo(works(1) + "No problem found.\n");

        Conditions.await(
                "a file in place of the volume",
                () -> { // the member may create the folder again meanwhile
                    Files.move(
                            work.resolve("volume"),
                            Files.createTempDirectory(work, "lost").resolve("volume"));
                    return work.resolve("volume").toFile().createNewFile();
                });
        Conditions.retry(
                "an overdue backup",
                () -> Doctor.at(m1.url).run(60).out(),
                out -> out.contains("problem [backup] m1: a backup is overdue, and the last is of 2"));
        m1.stop();
        m1.launch().member();
        Doctor.at(m1.url).finds("[backup] m1: it cannot write to its backup directory: .*volume");
    }

    @Test
    void findsCertificatesThatExpireSoonOrHaveExpired() {
        TestAuthority authority = TestAuthority.create(work, "ca");
        Path ca = authority.write("ca.crt");
        TestCertificate server = authority.issue("server", certificate("server", 100));
        TestCertificate client = authority.issue("client", certificate("client", 100));
        String url = "https://127.0.0.1:" + FreePort.next();
        single(
                "listen-client-urls=" + url,
                "advertise-client-urls=" + url,
                "cert-file=" + server.cert(),
                "key-file=" + server.key(),
                "trusted-ca-file=" + ca,
                "client-cert-auth=true");
        Doctor doctor = Doctor.at(url, "--cacert=" + ca, "--cert=" + client.cert(), "--key=" + client.key());
        assertThat(doctor.settlesOn())
                .isEqualTo(works(1) + "not checked [backup] m1" + NO_BACKUPS + "No problem found.\n");
        Doctor.at(url, "--cacert=" + ca).finds("[certificates] " + url + ": .*fatal alert: .*certificate");
        assertThat(Doctor.at(url, url).run(60).err()).contains("doctor takes no arguments");

        authority.issue("server", certificate("server", 29));
        authority.issue("client", certificate("client", 29));
        String own = "[certificates] --cert: the certificate CN=client expires at";
        doctor.finds(own, "[certificates] m1: the certificate CN=server in " + server.cert() + " expires at");
        authority.issue("server", certificate("server", -1));
        doctor.finds(own, "[certificates] " + url + ": .*x509: certificate has expired");
    }

    @Test
    void findsTheMistakesOfAMoveToANewAuthority() throws IOException {
        TestAuthority former = TestAuthority.create(work, "former");
        TestAuthority next = TestAuthority.create(work, "next");
        Path ca = former.write("ca.crt");
        Path peerCa = former.write("peer-ca.crt");
        TestCertificate server = former.issue("server", certificate("server", 100));
        TestCertificate peer = former.issue("peer", certificate("peer", 100));
        TestCertificate stranger = next.issue("stranger", certificate("stranger", 100));
        String url = "https://127.0.0.1:" + FreePort.next();
        String peerUrl = "https://127.0.0.1:" + FreePort.next();
        single(
                "listen-client-urls=" + url,
                "advertise-client-urls=" + url,
                "listen-peer-urls=" + peerUrl,
                "initial-advertise-peer-urls=" + peerUrl,
                "cert-file=" + server.cert(),
                "key-file=" + server.key(),
                "trusted-ca-file=" + ca,
                "peer-cert-file=" + peer.cert(),
                "peer-key-file=" + peer.key(),
                "peer-trusted-ca-file=" + peerCa);
        TestCertificate client = former.issue("client", certificate("client", 100));
        Doctor doctor = Doctor.at(url, "--cacert=" + ca, "--cert=" + client.cert(), "--key=" + client.key());
        doctor.finds();

        Files.writeString(peerCa, Files.readString(next.write("next.crt")).strip() + Files.readString(ca));
        Files.copy(stranger.key(), peer.key(), StandardCopyOption.REPLACE_EXISTING);
        String joined = "trusted authorities " + peerCa + ": a line break is missing";
        doctor.finds("[certificates] m1: .*" + joined, "[certificates] m1: .*" + peer.cert() + ": .*does not match");
        Doctor.at(url, "--cacert=" + peerCa).finds("[certificates] " + url + ": .*unknown authority.*" + joined);

        former.issue("peer", certificate("peer", 100));
        next.write("peer-ca.crt");
        doctor.finds("[certificates] m1: peers that trust " + peerCa + " refuse .*unknown authority");
        next.issue("peer", certificate("peer", 100));
        doctor.finds();

        Doctor forgotten = Doctor.at(url, "--cacert=" + ca, "--cert=" + stranger.cert(), "--key=" + stranger.key());
        for (int i = 0; i < 20; i++) { // the member may close the connection while the client writes
            Doctor.assertHas(forgotten.run(60), "[certificates] " + url + ": .*fatal alert: .*certificate");
        }
        doctor.finds("[clients] m1: .* connections were rejected in the TLS handshake: \\d+ from 127.0.0.1");

        Files.copy(stranger.key(), server.key(), StandardCopyOption.REPLACE_EXISTING);
        doctor.finds("[certificates] " + url + ": .*handshake_failure");
    }

    @Test
    void findsOnlyTheCertificateOfAProxy() throws Exception {
        TestAuthority authority = TestAuthority.create(work, "ca");
        TestCertificate own = authority.issue("proxy", certificate("proxy", 3));
        TestCertificate server = authority.issue("server", certificate("server", 100));
        Path ca = authority.write("ca.crt");
        String url = "https://127.0.0.1:" + FreePort.next();
        single(
                "listen-client-urls=" + url,
                "advertise-client-urls=" + url,
                "cert-file=" + server.cert(),
                "key-file=" + server.key());
        String address = "127.0.0.1:" + FreePort.next();
        List<String> line = List.of(
                "grpc-proxy",
                "start",
                "--listen-addr=" + address,
                "--advertise-client-url=" + address,
                "--endpoints=" + url,
                "--cacert=" + ca,
                "--cert-file=" + own.cert(),
                "--key-file=" + own.key());
        try (var proxy = ProxyCommands.parse(line).start(cause -> {
            throw new AssertionError(cause);
        })) {
            assertThat(Doctor.at(address, "--cacert=" + ca)
                            .settlesOn("[certificates] \\w+: the certificate CN=proxy expires at"))
                    .as("%s", proxy)
                    .containsPattern("not checked \\[members] .*: it is a gRPC proxy");
        }
    }

    @Test
    void failsThroughAProxyUntilAMemberIsNamed() throws Exception {
        String url = "http://127.0.0.1:" + FreePort.next();
        single("listen-client-urls=" + url, "advertise-client-urls=" + url);
        String address = "127.0.0.1:" + FreePort.next();
        List<String> line = List.of(
                "grpc-proxy",
                "start",
                "--listen-addr=" + address,
                "--advertise-client-url=" + address,
                "--endpoints=" + url);
        try (var proxy = ProxyCommands.parse(line).start(cause -> {
            throw new AssertionError(cause);
        })) {
            Doctor.at(address).settlesOn("[endpoints] " + address + ": no member was reached directly");
            Program json = Doctor.at(address, "-w", "json").run(60);
            assertThat(json.out()).as("%s", proxy).startsWith("{\"problems\":[{\"check\":\"endpoints\"");
            assertThat(json.exitCode()).isOne();
            assertThat(Doctor.at(address + "," + url).settlesOn()).startsWith(works(1));
        }
    }

    static CertificateSpec certificate(String name, int daysLeft) {
        return CertificateSpec.named(name)
                .addresses("127.0.0.1")
                .valid(Duration.ofDays(-300), Duration.ofDays(daysLeft));
    }

    @Test
    void logsInOnceAndNamesWhatTheUserMayNotCheck() throws Exception {
        Node m1 = new Node("bcrypt-cost=4");
        Node m2 = new Node();
        cluster(m1, m2);
        InProcessCtl ctl = new InProcessCtl(m1.url);
        for (String line : List.of("user add root:r", "user grant-role root root", "user add app:a", "auth enable")) {
            assertThat(ctl.run(line, "").exitCode()).isZero();
        }
        Doctor root = Doctor.at(m1.url, "--user=root:r");
        assertThat(root.settlesOn())
                .isEqualTo(works(2) + "not checked [backup] m1, m2" + NO_BACKUPS + "No problem found.\n");
        assertThat(root.entriesOfARun(() -> m1.status().raftIndex())).isEqualTo(1);
        assertThat(Doctor.at(m1.url, "--user=app:a").settlesOn())
                .contains("not checked [hashes] m1, m2: etcdserver: permission denied");
        Doctor.at(m1.url).finds("[access] .*user name is empty");
        Doctor.at(m1.url, "--user=root:x").finds("[access] .*authentication failed");

        m2.stop(); // a login needs a majority, but the metrics do not
        Doctor.at(m1.url, "--user=root:r")
                .finds("[members] \\w+: \\w+ cannot connect to m2", "[quorum] \\w+: no leader is known");
    }

    @Test
    void findsEndpointsOfTwoClustersAlsoAtAUnixSocket() {
        String socket = "unix://" + work.resolve("s");
        single("listen-client-urls=" + socket, "advertise-client-urls=" + socket);
        assertThat(Doctor.at(socket).settlesOn())
                .isEqualTo(works(1) + "not checked [backup] m1" + NO_BACKUPS + "No problem found.\n");
        Doctor.at(socket + "," + single().url).finds("[endpoints] .*another cluster");
    }

    @Test
    void keepsANameAsTextInBothFormats() {
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                .name("a\n\u001b[2J\"b")
                .listen("http://127.0.0.1:0")
                .start()) {
            String url = member.clientUrls().get(0);
            member.maintenance()
                    .alarm(new AlarmRequest(
                            AlarmAction.ACTIVATE,
                            member.maintenance().status().join().header().memberId(),
                            AlarmType.CORRUPT))
                    .join();
            assertThat(Doctor.at(url).run(60).out())
                    .contains("\nproblem [alarms] a\\n\\x1b[2J\"b: the alarm CORRUPT refuses writes");
            String json = """
                {"problems":[{"check":"alarms","members":[NAME],"problem":"the alarm CORRUPT refuses writes, and it has no peer to compare with",\
                "remedy":"REMEDY"}],\
                "unchecked":[{"check":"backup","members":[NAME],"reason":"it reports no scheduled backups"}],\
                "recent":[],"quorum":"works"}
                """;
            assertThat(Doctor.at(url, "-w=json").run(60))
                    .isEqualTo(new Program(
                            1,
                            json.replace(
                                            "REMEDY",
                                            "save a snapshot and check the keys, then run `quoratectl --endpoints="
                                                    + url + " alarm disarm`")
                                    .replace("NAME", "\"a\\n\\u001b[2J\\\"b\""),
                            ""));
            assertThat(Doctor.at(url, "-w=table").run(60).exitCode()).isEqualTo(4);
        }
    }

    @Test
    void countsLostLeadersButNoTransfers() {
        Node m1 = new Node();
        cluster(m1, new Node(), new Node());
        for (int i = 1; i <= 5; i++) {
            makeLeader(nodes.get(i % 3));
            nodes.forEach(node -> node.member().services().health().problems());
        }
        Doctor.at(m1.url).finds();
    }

    @Test
    void showsOnTheMetricsPortWhyAnInstanceWaits() {
        String metrics = "http://127.0.0.1:" + FreePort.next();
        Node m1 = new Node(
                "autopilot=true", "listen-metrics-urls=" + metrics, "heartbeat-interval=20", "election-timeout=200");
        Node m2 = new Node("autopilot=true");
        nodes.forEach(node -> node.settings.put("initial-cluster", initialCluster()));
        CompletableFuture<Node> waiting =
                CompletableFuture.supplyAsync(m1::launch, task -> new Thread(task, "m1").start());
        try {
            Doctor.at(metrics)
                    .finds(
                            "[autopilot] " + metrics + ": the autopilot waits for all seeds: m2 .*refused",
                            "[members] " + metrics + ": it has not joined");
        } finally {
            m2.launch();
            waiting.join().member();
        }
        Doctor.at(metrics).finds();
    }

    @Test
    void advisesNothingButAChoiceWhenAForcedMemberRunsBesideItsFormerPeers() {
        Node m1 = new Node();
        Node m2 = new Node();
        Node m3 = new Node();
        cluster(m1, m2, m3);
        nodes.forEach(Node::stop);
        m2.settings.putAll(
                Map.of("force-new-cluster", "true", "listen-peer-urls", "http://127.0.0.1:" + FreePort.next()));
        m2.launch().member();
        m1.launch();
        m3.launch().member();
        m1.member();
        String forced = "[members] m2: it runs with --force-new-cluster";
        Doctor.at(m2.url).finds(forced);
        assertThat(Doctor.at(m1.url + "," + m2.url).finds("[endpoints] .*split brain", forced.replace("m2", "\\w+")))
                .startsWith("The endpoints lead to separate clusters")
                .doesNotContain("firewall");
    }

    @Test
    @EnabledOnOs(OS.LINUX) // has more than one loopback address
    void findsAClientUrlThatIsOnlyRightOnTheHostOfItsMember() {
        String peer = "http://127.0.0.2:" + FreePort.next();
        Node m1 = new Node();
        Node m2 = new Node(
                "advertise-client-urls=http://localhost:" + FreePort.next(),
                "listen-peer-urls=" + peer,
                "initial-advertise-peer-urls=" + peer);
        cluster(m1, m2);
        Doctor.at(m1.url).finds("[members] m2: its client URL http://localhost:\\d+ does not lead to it");
    }
}
