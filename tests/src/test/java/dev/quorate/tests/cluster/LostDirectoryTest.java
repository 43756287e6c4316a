/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.MemberAddResponse;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.files.DurableFiles;
import dev.quorate.membership.MemberIds;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.SnapshotRestore;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Embedded members, mostly without client ports, one of which starts with an empty or torn data directory. */
@Timeout(180)
@Tag("slow")
class LostDirectoryTest {
    private final Map<String, String> urls = new TreeMap<>(Map.of("a", url(), "b", url(), "c", url()));
    private final List<EmbeddedMember> launched = new ArrayList<>();
    private String transport = "http";
    private List<String> clientUrls = List.of();

    @TempDir
    Path work;

    @AfterEach
    void close() {
        launched.forEach(EmbeddedMember::close);
    }

    private static String url() {
        return "http://127.0.0.1:" + FreePort.next();
    }

    private EmbeddedMember launch(String name, String folder, String state) {
        return launch(builder(name, folder, state));
    }

    private EmbeddedMember launch(EmbeddedMember.Builder builder) {
        EmbeddedMember member = builder.launch();
        launched.add(member);
        return member;
    }

    private EmbeddedMember.Builder builder(String name, String folder, String state) {
        String members = urls.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
        return EmbeddedMember.on(work.resolve(folder))
                .name(name)
                .initialCluster(members)
                .peerTransport(transport)
                .configure(config -> config.with(Flags.LISTEN_CLIENT_URLS, clientUrls))
                .memoryBytes(64 << 20)
                .settings(Map.of(
                        "initial-cluster-state", state,
                        "heartbeat-interval", "50",
                        "election-timeout", "500",
                        "strict-reconfig-check", "false"));
    }

    private EmbeddedMember launch(String name) {
        return launch(name, name, "new");
    }

    /** Answers that c is empty, so that the cluster can form, but never joins it. */
    private EmbeddedMember standInForC() {
        return launch(builder("c", "stand-in", "new").peerTransport(new StandIn(transport)));
    }

    /** Leaves all members stopped, and a confirmed write in the directories of a and b only. */
    private void writeWithoutC() {
        EmbeddedMember a = launch("a");
        EmbeddedMember b = launch("b");
        EmbeddedMember c = launch("c");
        CompletableFuture.allOf(a.ready(), b.ready(), c.ready()).join();
        put(c.client(), "all have started");
        c.close();
        put(a.client(), "invoice");
        b.close();
        a.close();
    }

    private static void put(Quorate store, String key) {
        Conditions.await("a confirmed put", () -> {
            try {
                return store.put(key, "paid") > 0;
            } catch (QuorateException election) {
                return false;
            }
        });
    }

    private static void assertRefused(ThrowingCallable start) {
        assertThatThrownBy(start)
                .hasMessageContaining("has already been bootstrapped")
                .hasMessageContaining("remove the member from the cluster, add it again");
    }

    private static void assertKeepsTheWrite(EmbeddedMember member) {
        member.ready().join();
        put(member.client(), "a leader is elected");
        assertThat(member.client().get("invoice")).isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "grpc"})
    void refusesAnEmptyMemberThatStartsBeforeItsPeers(String kind) {
        transport = kind;
        writeWithoutC();
        launch("b", "empty", "new").close(); // leaves a log, which must not count as a past of the member
        EmbeddedMember empty = launch("b", "empty", "new");
        EmbeddedMember c = launch("c");
        assertRefused(() -> empty.ready().join());
        assertThat(empty.failure().toCompletableFuture().join()).isInstanceOf(BootException.class);
        launch("a");
        assertKeepsTheWrite(c);
    }

    @Test
    void refusesAnEmptyMemberThatStartsAfterAPeerUntilItIsReplaced() {
        writeWithoutC();
        EmbeddedMember c = launch("c");
        assertRefused(() -> launch("b", "empty", "new").ready().join());
        assertRefused(() -> launch("b", "empty", "existing"));
        launch("a");
        assertKeepsTheWrite(c);

        Cluster cluster = c.cluster();
        for (Member member : cluster.memberList(true).join().members()) {
            if (member.name().equals("b")) {
                cluster.memberRemove(member.id()).join();
                cluster.memberAdd(member.peerUrls(), false).join();
            }
        }
        put(c.client(), "replaced");
        assertThatThrownBy(() -> launch("b", "fresh", "new")).hasMessageContaining("initial-cluster-state=existing");
        EmbeddedMember fresh = launch("b", "fresh", "existing");
        assertKeepsTheWrite(fresh);
        fresh.close();
        assertRefused(() -> launch("b", "lost again", "existing"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "grpc"})
    void refusesAnEmptyMemberWhosePeerWasReplaced(String kind) {
        transport = kind;
        EmbeddedMember absent = standInForC();
        EmbeddedMember a = launch("a");
        EmbeddedMember b = launch("b");
        CompletableFuture.allOf(a.ready(), b.ready()).join();
        absent.close();
        put(a.client(), "invoice");
        for (Member member : a.cluster().memberList(true).join().members()) {
            if (member.name().equals("c")) {
                a.cluster().memberRemove(member.id()).join();
                a.cluster().memberAdd(member.peerUrls(), false).join();
            }
        }
        put(b.client(), "replaced");
        EmbeddedMember successor = launch("c", "c", "existing");
        assertKeepsTheWrite(successor);
        List.of(successor, b, a).forEach(EmbeddedMember::close);

        EmbeddedMember empty = launch("b", "empty", "new");
        launch("c");

        assertRefused(() -> empty.ready().join());
    }

    @Test
    void admitsAnInitialMemberThatStartsLateAndRefusesOneThatHasStarted() {
        EmbeddedMember absent = standInForC();
        EmbeddedMember a = launch("a");
        EmbeddedMember b = launch("b");
        CompletableFuture.allOf(a.ready(), b.ready()).join();
        absent.close();
        put(a.client(), "invoice");
        b.close();
        a.close();
        launch("a");
        assertRefused(() -> launch("b", "empty", "new").ready().join());
        assertKeepsTheWrite(launch("c"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "grpc"})
    void admitsANewMemberThatCanOnlyAcceptConnections(String kind) {
        transport = kind;
        standInForC();
        EmbeddedMember a = launch(builder("a", "a", "new").peerTransport(new InboundOnly(kind)));
        launch("b");
        a.ready().orTimeout(60, TimeUnit.SECONDS).join();
        put(a.client(), "invoice");
    }

    @Test
    void keepsOutAnEmptyMemberThatCanOnlyAcceptConnectionsAndSaysWhy() {
        EmbeddedMember absent = standInForC();
        EmbeddedMember a = launch("a");
        EmbeddedMember b = launch("b");
        CompletableFuture.allOf(a.ready(), b.ready()).join();
        absent.close();
        put(a.client(), "invoice");
        b.close(); // c never starts, so a goes on confirming

        EmbeddedMember.Builder empty = builder("b", "empty", "new").peerTransport(new InboundOnly("http"));
        assertThatThrownBy(() -> launched.add(empty.start(Duration.ofSeconds(4))))
                .hasMessageContainingAll("an answer from", "Connection refused", "accepts the connections");
    }

    /** Starts a cluster of a alone, adds b, and leaves both stopped. */
    private void growFromOneMember() {
        urls.remove("c");
        EmbeddedMember a = launchAlone("a");
        a.ready().join();
        put(a.client(), "invoice");
        long id = a.cluster()
                .memberAdd(List.of(urls.get("b")), true)
                .join()
                .member()
                .id();
        EmbeddedMember b = launch("b", "b", "existing");
        Conditions.await(
                "the promotion",
                () -> a.cluster()
                        .memberPromote(id)
                        .handle((promoted, behind) -> behind == null)
                        .join());
        assertKeepsTheWrite(b);
        b.close();
        a.close();
    }

    private EmbeddedMember launchAlone(String folder) {
        return launch(builder("a", folder, "new").initialCluster("a=" + urls.get("a")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "grpc"})
    void stopsTheEmptyFirstMemberOfAGrownClusterWhenAPeerConnects(String kind) throws IOException {
        transport = kind;
        growFromOneMember();
        EmbeddedMember unnoticed = launchAlone("empty");
        unnoticed.ready().join();
        put(unnoticed.client(), "second history");
        unnoticed.close();
        EmbeddedMember empty = launchAlone("empty");
        EmbeddedMember b = launch("b", "b", "existing");

        assertThat(empty.failure()
                        .toCompletableFuture()
                        .orTimeout(60, TimeUnit.SECONDS)
                        .join())
                .hasMessageStartingWith("split brain");
        empty.close();
        Path mark = work.resolve("empty/member/split-brain");
        assertThatThrownBy(() -> launchAlone("empty")).hasMessageEndingWith("delete " + mark);

        DurableFiles.deleteTree(work.resolve("a/member/store-h2")); // b connects before its addition is replayed
        EmbeddedMember former = launchAlone("a");
        assertKeepsTheWrite(former);
        assertThat(b.client().get("second history")).isEmpty();

        b.close();
        former.close();
        Files.delete(mark);
        EmbeddedMember kept = launchAlone("empty");
        kept.ready().join();
        assertThat(kept.client().get("second history")).isPresent();
    }

    @Test
    void keepsARestoredFirstMemberRunningBesideAMemberOfItsFormerCluster() throws IOException {
        SnapshotRestore.of(snapshot(), work.resolve("restored"))
                .storage("h2")
                .name("a")
                .initialCluster(Map.of("a", List.of(urls.get("a"))))
                .run();
        EmbeddedMember restored = launchAlone("restored");
        restored.ready().join();
        String cluster = Long.toHexString(
                restored.cluster().memberList(true).join().header().clusterId());
        assertThat(openStream("b2", cluster)).isEqualTo(404);
        assertKeepsTheWrite(restored);
    }

    @Test
    void keepsAFirstMemberRunningBesideARemovedMemberAndAnotherCluster() throws IOException {
        EmbeddedMember a = launchAlone("a");
        a.ready().join();
        put(a.client(), "invoice");
        assertThat(openStream("b2", "c1")).isEqualTo(412);
        MemberAddResponse added =
                a.cluster().memberAdd(List.of(urls.get("b")), true).join();
        a.cluster().memberRemove(added.member().id()).join();
        String cluster = Long.toHexString(added.header().clusterId());
        assertThat(openStream(Long.toHexString(added.member().id()), cluster)).isEqualTo(410);
        assertKeepsTheWrite(a);
    }

    /** Connects to a as another member does, and returns the status. */
    private int openStream(String from, String cluster) throws IOException {
        HttpURLConnection request = (HttpURLConnection) URI.create(urls.get("a") + "/raft/stream/message/" + from)
                .toURL()
                .openConnection(Proxy.NO_PROXY);
        try {
            request.setReadTimeout(60_000);
            request.setRequestProperty("X-Server-From", from);
            request.setRequestProperty("X-Server-Version", "3.7.0");
            request.setRequestProperty("X-Min-Cluster-Version", "3.0.0");
            request.setRequestProperty("X-Etcd-Cluster-ID", cluster);
            return request.getResponseCode();
        } finally {
            request.disconnect();
        }
    }

    @Test
    void completesTheInitialMembersAfterATornFirstWrite() throws IOException {
        List<String> free = List.copyOf(urls.values());
        urls.clear();
        free.forEach(url -> urls.put("x".repeat(150) + urls.size(), url)); // one entry ends in the first sector
        List<String> names = new ArrayList<>(urls.keySet());
        names.sort(Comparator.comparing(
                name -> MemberIds.ofMember(List.of(urls.get(name)), "etcd-cluster"), Long::compareUnsigned));
        String first = names.get(0);
        launch(first, "torn", "new").close();
        DurableFiles.deleteTree(work.resolve("torn/member/store-h2")); // a crash leaves it empty
        Path wal = work.resolve("torn/member/wal/0000000000000000-0000000000000000.wal");
        byte[] content = Files.readAllBytes(wal);
        int entry = new String(content, StandardCharsets.ISO_8859_1).indexOf(urls.get(first));
        Arrays.fill(content, (entry / 512 + 1) * 512, content.length, (byte) 0);
        Files.write(wal, content);

        assertThatThrownBy(() -> launch(builder(first, "torn", "new").initialCluster(first + "=" + urls.get(first))))
                .hasMessageContaining("lacks some of the initial members");
        EmbeddedMember torn = launch(first, "torn", "new");
        EmbeddedMember other = launch(names.get(1), "other", "new");
        launch(names.get(2), "third", "new");
        torn.ready().join();
        assertThat(torn.cluster().memberList(true).join().members()).hasSize(3);
        put(torn.client(), "invoice");
        assertKeepsTheWrite(other);
    }

    private Path snapshot() throws IOException {
        Path file = work.resolve("snapshot.db");
        try (EmbeddedMember source = EmbeddedMember.inMemory().start();
                OutputStream out = Files.newOutputStream(file)) {
            put(source.client(), "invoice");
            try (SnapshotStream stream = source.maintenance().snapshot().join()) {
                for (SnapshotResponse piece = stream.next(); piece != null; piece = stream.next()) {
                    out.write(piece.blob().toArray());
                }
            }
        }
        return file;
    }

    @Test
    void keepsOutAMemberThatWasLeftOutOfARestoreUnlessItJoins() throws IOException {
        Path file = snapshot();
        Map<String, List<String>> members = new TreeMap<>();
        urls.forEach((name, url) -> members.put(name, List.of(url)));
        String id = SnapshotRestore.newId(file, System.currentTimeMillis());
        for (String name : List.of("a", "b")) {
            SnapshotRestore.of(file, work.resolve(name))
                    .restoreId(id)
                    .storage("h2")
                    .name(name)
                    .initialCluster(members)
                    .run();
        }
        clientUrls = List.of("http://127.0.0.1:0");
        launch("a");
        assertKeepsTheWrite(launch("b"));
        assertThatThrownBy(() -> launched.add(builder("c", "c", "new").start(Duration.ofSeconds(4))))
                .hasMessageContainingAll("belongs to another cluster", "restore nothing");
        assertKeepsTheWrite(launch("c", "joining", "existing"));
    }
}
