/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.SnapshotRestore;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Embedded members, mostly without client ports, one of which returns with an empty data directory. */
@Timeout(180)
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
        String members = urls.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
        EmbeddedMember member = EmbeddedMember.on(work.resolve(folder))
                .name(name)
                .initialCluster(members)
                .peerTransport(transport)
                .configure(config -> config.withClients(clients -> clients.withListenUrls(clientUrls)))
                .memoryBytes(64 << 20)
                .settings(Map.of(
                        "initial-cluster-state", state,
                        "heartbeat-interval", "50",
                        "election-timeout", "500",
                        "strict-reconfig-check", "false"))
                .launch();
        launched.add(member);
        return member;
    }

    private EmbeddedMember launch(String name) {
        return launch(name, name, "new");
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
        EmbeddedMember a = launch("a");
        EmbeddedMember b = launch("b");
        CompletableFuture.allOf(a.ready(), b.ready()).join();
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
        EmbeddedMember a = launch("a");
        EmbeddedMember b = launch("b");
        CompletableFuture.allOf(a.ready(), b.ready()).join();
        put(a.client(), "invoice");
        b.close();
        a.close();
        launch("a");
        assertRefused(() -> launch("b", "empty", "new").ready().join());
        assertKeepsTheWrite(launch("c"));
    }

    @Test
    void refusesAMemberThatWasLeftOutOfARestoreUnlessItJoins() throws IOException {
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
        Map<String, List<String>> members = new TreeMap<>();
        urls.forEach((name, url) -> members.put(name, List.of(url)));
        for (String name : List.of("a", "b")) {
            SnapshotRestore.of(file, work.resolve(name))
                    .storage("h2")
                    .name(name)
                    .initialCluster(members)
                    .run();
        }
        clientUrls = List.of("http://127.0.0.1:0");
        launch("a");
        assertKeepsTheWrite(launch("b"));
        assertRefused(() -> launch("c").ready().join());
        assertKeepsTheWrite(launch("c", "joining", "existing"));
    }
}
