/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.embed.Snapshots;
import dev.quorate.server.offline.SnapshotRestore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Embedded instances get one initial cluster, and some of them have run alone on a plain {@code file:} URL before. */
@Timeout(120)
@Tag("slow")
class PlainStoreTest {
    private final Map<String, String> urls = new TreeMap<>(Map.of("a", url(), "b", url(), "c", url()));
    private final List<EmbeddedMember> launched = new CopyOnWriteArrayList<>();

    @TempDir
    Path work;

    @AfterEach
    void close() {
        launched.forEach(EmbeddedMember::close);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "default", "A"})
    void aPlainStoreIsRejectedUnderALongerListAndStillOpensAlone(String name) {
        runAlone("a");

        assertThatThrownBy(() -> start(builder("a").name(name)))
                .isInstanceOf(BootException.class)
                .hasMessageContaining("has always had one member");
        try (Quorate alone = Quorate.open("file:" + work.resolve("a"))) {
            assertThat(alone.get("owner").map(Entry::text)).contains("a");
        }
    }

    @Test
    void noClusterFormsWithoutAnInstanceThatMayServeWithoutAPort() {
        launch("c");
        assertThatThrownBy(() -> start(builder("b"), Duration.ofSeconds(4)))
                .hasMessageContaining("an answer from a at " + urls.get("a"));
    }

    @Test
    void aPlainStoreCanStillAddMembersByHand() {
        urls.remove("c");
        runAlone("a");
        EmbeddedMember a = start(builder("a").initialCluster("a=" + urls.get("a")));
        Cluster cluster = a.client().services().cluster();
        long id = cluster.memberList(true).join().members().get(0).id();
        cluster.memberUpdate(id, List.of(urls.getOrDefault("a", ""))).join();
        cluster.memberAdd(List.of(urls.getOrDefault("b", "")), false).join();

        EmbeddedMember b = start(builder("b").settings(Map.of("initial-cluster-state", "existing")));

        assertThat(b.client().get("owner").map(Entry::text)).contains("a");
    }

    @Test
    void instancesThatHaveOnlyWaitedWithoutTheAutopilotJoinThePlainStoreWithIt() {
        runAlone("a");
        launch("b").close();
        launch("c").close();

        List<CompletableFuture<EmbeddedMember>> starts = Stream.of("b", "c", "a")
                .map(name -> builder(name).settings(Map.of("autopilot", "true")))
                .map(builder -> CompletableFuture.supplyAsync(() -> start(builder), task -> new Thread(task).start()))
                .toList();

        for (CompletableFuture<EmbeddedMember> start : starts) {
            assertThat(start.join().client().get("owner").map(Entry::text)).contains("a");
        }
    }

    @Test
    void keysThatWereCopiedBesideAnUnusedLogAreKept() throws IOException {
        Path snapshot = work.resolve("backup.db");
        try (Quorate source = Quorate.open("mem:")) {
            source.put("owner", "backup");
            Snapshots.save(source, snapshot);
        }
        Map<String, List<String>> cluster = new TreeMap<>();
        urls.forEach((name, url) -> cluster.put(name, List.of(url)));
        for (String name : List.of("b", "c")) {
            builder(name).storage("bbolt").launch().close();
            Path restored = work.resolve("restored-" + name);
            SnapshotRestore.of(snapshot, restored)
                    .bumpRevision(1_000_000_000)
                    .storage("bbolt")
                    .name(name)
                    .initialCluster(cluster)
                    .run();
            Path store = Path.of("member", "snap", "db");
            Files.move(restored.resolve(store), work.resolve(name).resolve(store), StandardCopyOption.REPLACE_EXISTING);
        }

        List<CompletableFuture<EmbeddedMember>> starts = Stream.of("a", "b", "c")
                .map(name -> builder(name).storage("bbolt").settings(Map.of("autopilot", "true")))
                .map(builder -> CompletableFuture.supplyAsync(
                        () -> start(builder, Duration.ofSeconds(8)), task -> new Thread(task).start()))
                .toList();
        // The peers may refuse such a member, as they do without the autopilot.
        starts.forEach(start -> start.handle((member, refusal) -> true).join());
        launched.forEach(EmbeddedMember::close);

        assertThat(Files.readString(work.resolve("b/member/snap/db"), StandardCharsets.ISO_8859_1)
                        .contains("backup"))
                .isTrue();
    }

    @Test
    void aCopyOfAnotherMemberIsRefusedButARenamedOrMovedMemberStarts() throws IOException {
        List<EmbeddedMember> first = Stream.of("a", "b", "c").map(this::launch).toList();
        first.forEach(member -> member.ready().join());
        first.forEach(EmbeddedMember::close);
        Files.move(work.resolve("b"), work.resolve("own"));
        Files.move(work.resolve("a"), work.resolve("b"));

        assertThatThrownBy(() -> launch("b"))
                .isInstanceOf(BootException.class)
                .hasMessageContainingAll("belongs to member a at " + urls.get("a"), "own data dir");

        Files.move(work.resolve("b"), work.resolve("renamed"));
        Files.move(work.resolve("own"), work.resolve("b"));
        urls.put("renamed", urls.remove("a"));
        EmbeddedMember renamed = launch("renamed");
        CompletableFuture.allOf(renamed.ready(), launch("b").ready()).join();
        urls.put("c", url());
        assertThat(launch("c").failure().toCompletableFuture()).isNotDone();
    }

    private static String url() {
        return "http://127.0.0.1:" + FreePort.next();
    }

    private void runAlone(String name) {
        try (Quorate alone = Quorate.open("file:" + work.resolve(name))) {
            alone.put("owner", name);
        }
    }

    private EmbeddedMember start(EmbeddedMember.Builder builder) {
        return start(builder, Duration.ofSeconds(60));
    }

    private EmbeddedMember start(EmbeddedMember.Builder builder, Duration limit) {
        EmbeddedMember member = builder.start(limit);
        launched.add(member);
        return member;
    }

    private EmbeddedMember launch(String name) {
        EmbeddedMember member = builder(name).launch();
        launched.add(member);
        return member;
    }

    private EmbeddedMember.Builder builder(String name) {
        return EmbeddedMember.on(work.resolve(name))
                .name(name)
                .initialCluster(urls.entrySet().stream().map(Object::toString).collect(Collectors.joining(",")))
                .memoryBytes(64 << 20)
                .settings(Map.of("heartbeat-interval", "50", "election-timeout", "500"));
    }
}
