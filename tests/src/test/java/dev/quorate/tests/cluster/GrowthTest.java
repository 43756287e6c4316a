/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static dev.quorate.api.waiting.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.FileTrees;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A plain store becomes a cluster by its settings alone. The simulation has the orders of starts, and the kills. */
@Tag("slow")
@Timeout(180)
class GrowthTest extends AutopilotInstances {
    private static final Bytes KEY = Bytes.utf8("k");

    private long firstRevision;
    private long token;

    @BeforeEach
    void useTheEngineOfAFileUrl() {
        common.put("storage", "h2");
    }

    private Quorate openPlain(String name, String... settings) {
        return Quorate.open("file:" + work.resolve(name) + "?storage=h2&heartbeat-interval=30&election-timeout=300"
                + String.join("", settings));
    }

    private void fill(String name, String... settings) throws InterruptedException {
        try (Quorate store = openPlain(name, settings)) {
            firstRevision = store.put("k", "old");
            store.put("k", name);
            store.put("leased", "1", Duration.ofMinutes(10));
            try (Hold hold = store.lock("job")) {
                token = hold.token();
            }
        }
    }

    private void assertContinues(EmbeddedMember member, String value) {
        Quorate store = member.client();
        confirm(() -> assertThat(store.get("k").orElseThrow().text()).isEqualTo(value));
        CompletableFuture<String> oldest = new CompletableFuture<>();
        try (Subscription watch = store.watch(
                "k",
                firstRevision,
                changes -> oldest.complete(changes.get(0).bytes().toUtf8()))) {
            await(
                    "the history",
                    () -> oldest.isDone() || watch.ended().toCompletableFuture().isDone());
        }
        assertThat(oldest).isCompletedWithValue("old");
        long lease = SecuredCluster.confirm(() ->
                        member.kv().range(RangeRequest.of(Bytes.utf8("leased"))).join())
                .kvs()
                .get(0)
                .lease();
        assertThat(SecuredCluster.confirm(
                                () -> member.leases().timeToLive(lease, false).join())
                        .grantedTtlSeconds())
                .isGreaterThanOrEqualTo(600);
        try (Hold hold = SecuredCluster.confirm(() -> store.lock("job"))) {
            assertThat(hold.token()).isGreaterThan(token);
            token = hold.token();
        }
    }

    private static EmbeddedMember of(Map<String, EmbeddedMember> members, String name) {
        return Objects.requireNonNull(members.get(name));
    }

    private Path record(String name) {
        return work.resolve(name).resolve("member/autopilot");
    }

    @Test
    void keepsKeysHistoryLeasesAndRisingTokensAndThenRefusesThePlainUrl() throws Exception {
        fill("c");
        Future<EmbeddedMember> holder = start("c");
        Future<EmbeddedMember> first = start("a");
        awaitLog("before its store becomes their cluster: a is empty; b does not answer");
        assertThat(holder).isNotDone();
        assertThat(record("c")).doesNotExist();

        List<EmbeddedMember> members = List.of(start("b").get(), first.get(), holder.get());

        members.forEach(member -> assertContinues(member, "c"));
        await("three voters", () -> names(members.get(0), false).equals(SEEDS));
        members.forEach(EmbeddedMember::close);
        for (String name : List.of("a", "c")) {
            assertThatThrownBy(() -> openPlain(name)).hasMessageContaining("open it with its cluster URL");
        }
        assertContinues(of(startAll(List.of("a", "c")), "a"), "c");
    }

    @Test
    void keepsEachWriteOfAKilledApplication() throws Exception {
        ProcessBuilder command = new ProcessBuilder("quorated", "--data-dir=" + work.resolve("a"), "--storage=h2");
        AutopilotProgram.replaceServer(command);
        Process application = command.redirectErrorStream(true).start();
        List<String> keys;
        try (BufferedReader output = application.inputReader(StandardCharsets.UTF_8)) {
            keys = output.lines()
                    .filter(line -> line.startsWith(AutopilotProgram.CONFIRMED))
                    .map(line -> line.substring(AutopilotProgram.CONFIRMED.length()))
                    .limit(50)
                    .toList();
        } finally {
            application.destroyForcibly().waitFor();
        }

        Quorate joined = of(startAll(SEEDS), "b").client();

        assertThat(keys).hasSize(50);
        confirm(() -> assertThat(keys).allMatch(key -> joined.get(key).isPresent()));
    }

    @Test
    void refusesACopyWhichStillOpensWithThePlainUrl() throws Exception {
        fill("a");
        try (Stream<Path> files = Files.walk(work.resolve("a"))) {
            for (Path file : files.toList()) {
                Files.copy(file, work.resolve("b").resolve(work.resolve("a").relativize(file)));
            }
        }
        Map<String, String> log = FileTrees.content(work.resolve("a/member/wal"));

        Future<EmbeddedMember> original = start("a");
        Future<EmbeddedMember> copy = start("b");

        assertThatThrownBy(original::get).hasMessageContaining("there is data at b too");
        assertThatThrownBy(copy::get).hasMessageContaining("there is data at a too");
        assertThat(FileTrees.content(work.resolve("a/member/wal"))).isEqualTo(log);
        for (String name : List.of("a", "b")) {
            assertThat(record(name)).doesNotExist();
            try (Quorate store = openPlain(name)) {
                assertThat(store.get("k").orElseThrow().text()).isEqualTo("a");
            }
        }
        Files.move(work.resolve("b"), work.resolve("unwanted"));
        assertContinues(of(startAll(SEEDS), "b"), "a");
    }

    @Test
    void refusesTwoStoresThatHaveRunAloneWithOneMemberId() throws Exception {
        for (String name : List.of("a", "b")) {
            fill(name);
            seeds = List.of(name);
            start(name).get().close();
        }
        seeds = SEEDS;
        start("c");
        Future<EmbeddedMember> first = start("a");
        Future<EmbeddedMember> second = start("b");
        assertThatThrownBy(first::get).hasMessageContaining("there is data at b too");
        assertThatThrownBy(second::get).hasMessageContaining("there is data at a too");
    }

    @Test
    void servesNoPlainStoreBesideACluster() throws Exception {
        fill("d");
        seeds = List.of("a");
        start("a").get();

        assertThatThrownBy(
                        instance(work.resolve("d"), "default", "initial-advertise-peer-urls=http://localhost:2380")
                                ::start)
                .hasMessageContaining("default is not in initial-cluster");
    }

    @Test
    void asksTheSeedsEvenIfItKeepsItsNameAndPeerUrl() throws Exception {
        seeds = List.of("default", "b");
        fill("b");
        fill("default", "&initial-advertise-peer-urls=" + url("default"));
        Future<EmbeddedMember> rival = start("b");
        awaitLog("default does not answer");

        assertThatThrownBy(instance("default")::start).hasMessageContaining("there is data at b too");
        assertThatThrownBy(rival::get).hasMessageContaining("there is data at default too");

        Files.move(work.resolve("b"), work.resolve("unwanted"));
        Future<EmbeddedMember> holder = start("default");
        awaitLog("b does not answer");
        assertThat(record("default")).doesNotExist();
        start("b").get();
        assertContinues(holder.get(), "default");
    }

    /** A paused process accepts connections. It may hold a store, which serves again when it resumes. */
    @Test
    void waitsForAStalledSeedEvenIfItKeepsItsNameAndPeerUrl() throws Exception {
        seeds = List.of("default", "b");
        fill("default", "&initial-advertise-peer-urls=" + url("default"));
        Future<EmbeddedMember> holder;
        try (ServerSocket stalled =
                new ServerSocket(URI.create(url("b")).getPort(), 8, InetAddress.getLoopbackAddress())) {
            stalled.setSoTimeout(60_000);
            holder = start("default");
            for (int calls = 0; calls < 4; calls++) { // two of them outlast the time for which it listens
                try (Socket call = stalled.accept()) {
                    call.setSoTimeout(60_000);
                    call.getInputStream().readAllBytes();
                }
                assertThat(record("default")).doesNotExist();
            }
            awaitLog("b does not answer");
        }
        start("b").get();

        assertContinues(holder.get(), "default");
    }

    @Test
    void growsAfterTheRemedyIfItHasOnceRunWithTheAutopilot() throws Exception {
        fill("a");
        openPlain("a", "&autopilot=true").close();

        assertThatThrownBy(instance("a")::start).hasMessageContaining("move the file " + record("a") + " away");

        Files.move(record("a"), work.resolve("record"));
        assertContinues(of(startAll(SEEDS), "b"), "a");
    }

    @Test
    void growsAfterTheRemedyIfTheAutopilotHasBootstrappedIt() throws Exception {
        fill("a", "&autopilot=true");

        assertThatThrownBy(instance("a")::start).hasMessageContainingAll("save a snapshot", "initial-snapshot");

        Path file = work.resolve("snapshot.db");
        try (EmbeddedMember alone =
                EmbeddedMember.on(work.resolve("a")).settings(common).start()) {
            save(alone, file);
        }
        Files.move(work.resolve("a"), work.resolve("former"));
        EmbeddedMember joined = of(startAll(SEEDS, "initial-snapshot=" + file), "b");
        confirm(() -> assertThat(joined.client().get("k").orElseThrow().text()).isEqualTo("a"));
    }

    @Test
    void growsWithAuthenticationOnlyIfThePeersHaveCertificates() throws Exception {
        try (Quorate store = openPlain("a")) {
            store.put("k", "a");
            var auth = store.services().auth();
            auth.userAdd(AuthUserAddRequest.withoutPassword("root")).join();
            auth.userGrantRole("root", "root").join();
            auth.enable().join();
        }

        assertThatThrownBy(instance("a")::start).hasMessageContainingAll("authentication", "peer-client-cert-auth");

        TestAuthority authority = TestAuthority.create(work, "authority");
        TestCertificate peer =
                authority.issue("peer", CertificateSpec.named("peer").addresses("127.0.0.1"));
        scheme = "https";
        Map<String, EmbeddedMember> members = startAll(
                SEEDS,
                "peer-cert-file=" + peer.cert(),
                "peer-key-file=" + peer.key(),
                "peer-trusted-ca-file=" + authority.write("authority.pem"),
                "peer-client-cert-auth=true");
        var root = of(members, "b").as("root");
        assertThat(SecuredCluster.confirm(() -> root.auth().status().join()).enabled())
                .isTrue();
        assertThat(SecuredCluster.confirm(
                                () -> root.kv().range(RangeRequest.of(KEY)).join())
                        .kvs())
                .hasSize(1);
    }

    @Test
    void restoresTheClusterFromAFolderThatAlsoHasBackupsOfThePlainStore() throws Exception {
        Path folder = Files.createDirectory(work.resolve("backups"));
        try (Quorate store = openPlain("a", "&backup-interval=1s&backup-dir=" + folder)) {
            store.put("k", "plain");
            await("a backup of the plain store", () -> backups(folder) > 0);
        }
        Map<String, EmbeddedMember> members = startAll(SEEDS, "backup-interval=1s", "backup-dir=" + folder);
        Quorate store = of(members, "b").client();
        confirm(() -> store.put("k", "grown"));
        long before = backups(folder); // the next one may have begun before the write
        await("two more backups", () -> {
            confirm(() -> store.put("other", "1"));
            return backups(folder) >= before + 2;
        });
        members.values().forEach(EmbeddedMember::close);
        for (String name : SEEDS) {
            Files.move(work.resolve(name), work.resolve("lost-" + name));
        }

        Quorate restored =
                of(startAll(SEEDS, "initial-snapshot=" + folder), "c").client();

        confirm(() -> assertThat(restored.get("k").orElseThrow().text()).isEqualTo("grown"));
    }

    private static long backups(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> file.toString().endsWith(".db")).count();
        }
    }
}
