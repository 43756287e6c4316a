/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.boot.BootException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows "From one instance to three" in the guide of the library, with the URLs that are printed there. */
@Timeout(180)
@Tag("slow")
class EmbeddedGrowthGuideTest {
    private final List<Quorate> opened = new CopyOnWriteArrayList<>();
    private List<String> urls = List.of();

    @TempDir
    Path work;

    @BeforeEach
    void readGuide() throws IOException {
        String guide = Files.readString(Path.of("..", "docs", "java", "embedding.md"));
        String block =
                guide.substring(guide.indexOf("### From one instance to three")).split("```(text)?", 3)[1];
        for (int host = 1; host <= 3; host++) {
            block = block.replace("10.0.0." + host + ":2380", "127.0.0.1:" + FreePort.next());
        }
        urls = block.strip().lines().toList();
    }

    @AfterEach
    void close() {
        opened.forEach(Quorate::close);
    }

    @Test
    void aStoreGoesFromMemoryToAFileToThreeInstances() throws InterruptedException {
        try (Quorate memory = open(urls.get(0), "a")) {
            memory.put("greeting", "lost");
        }
        long token;
        try (Quorate alone = open(urls.get(1), "a")) {
            assertThat(alone.get("greeting")).isEmpty();
            alone.put("greeting", "hello");
            alone.put("session", "ada", Duration.ofHours(1));
            try (Hold hold = alone.lock("job")) {
                token = hold.token();
            }
        }

        List<Quorate> cluster = openCluster();

        assertThat(cluster).allSatisfy(store -> {
            assertThat(store.get("greeting").map(Entry::text)).contains("hello");
            assertThat(store.services().leases().leases().join().ids()).isNotEmpty();
        });
        try (Hold hold = cluster.get(1).lock("job")) {
            assertThat(hold.token()).isGreaterThan(token);
            assertThat(cluster.get(0).tryLock("job", Duration.ZERO)).isEmpty();
        }
        close();
        assertThatThrownBy(() -> open(urls.get(1), "a"))
                .isInstanceOf(BootException.class)
                .hasMessageContaining("initial-cluster");
    }

    @Test
    void withoutTheAutopilotTheStoreIsRejectedAndItsRemedyGrowsIt() {
        try (Quorate alone = open(urls.get(1), "a")) {
            alone.put("greeting", "hello");
        }
        String without = urls.get(2).replace("autopilot=true&", "");
        assertThatThrownBy(() -> open(without, "a"))
                .hasMessageContainingAll("has always had one member", "start all with the autopilot");

        assertThat(openCluster())
                .allSatisfy(store ->
                        assertThat(store.get("greeting").map(Entry::text)).contains("hello"));
    }

    private List<Quorate> openCluster() {
        List<CompletableFuture<Quorate>> starts = Stream.of("a", "b", "c")
                .map(name ->
                        CompletableFuture.supplyAsync(() -> open(urls.get(2), name), task -> new Thread(task).start()))
                .toList();
        CompletableFuture.allOf(starts.toArray(CompletableFuture<?>[]::new)).join();
        return starts.stream().map(CompletableFuture::join).toList();
    }

    private Quorate open(String url, String name) {
        String own = url.replace("/var/lib/app", work.resolve(name).toString()).replace("name=a", "name=" + name);
        Quorate store = Quorate.builder(own).startLimit(Duration.ofSeconds(90)).open();
        opened.add(store);
        return store;
    }
}
