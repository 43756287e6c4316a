/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.datadir.RecoverFiles;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.SnapshotRestore;
import dev.quorate.tests.datadir.FileTree;
import dev.quorate.tests.datadir.Interruptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A whole startup that recovers, exports or restores is killed before each of its file operations, and the next startup
 * completes it. The seed selects the storage engine.
 */
@Tag("slow")
@Timeout(600)
class InterruptedRepairTest extends AutopilotInstances {
    static final String RESTORED = "this is the latest snapshot";
    private static final String RECOVERED = "Recovered, as cluster";
    private static final String EXPORTED = "Copy it to one seed";
    private static final List<String> KEYS = List.of("k/1", "k/2", "k/3");

    private long revision;

    /** Without preallocated WAL files, a directory is quickly copied. */
    @Override
    EmbeddedMember.Builder instance(String name, String... changes) {
        return instance(ObservedFiles.quick(work.resolve(name)), name, changes);
    }

    @BeforeEach
    void selectEngine() {
        common.put("storage", List.of("bbolt", "rocksdb", "h2").get(Math.floorMod(TestSeed.VALUE, 3)));
    }

    private void fill(EmbeddedMember member) {
        KEYS.forEach(key -> confirm(() -> revision = member.client().put(key, "value")));
    }

    /** Leaves the files of a running instance, whose store may lag behind its log, with a request for a recovery. */
    private void loseAllBut(String survivor, List<String> names) throws Exception {
        Map<String, EmbeddedMember> members = startAll(names);
        fill(Objects.requireNonNull(members.get(survivor)));
        FileTree files = FileTree.readSettled(work.resolve(survivor));
        members.values().forEach(EmbeddedMember::close);
        files.write(work.resolve(survivor));
        new RecoverFiles(work.resolve(survivor), System::currentTimeMillis).submit(Request.RECOVER);
        hurry();
    }

    /** An instance that is alone needs no time for its peers. */
    private void hurry() {
        common.put("heartbeat-interval", "10");
        common.put("election-timeout", "50");
    }

    private static void assertKeys(Quorate store) {
        confirm(() -> assertThat(store.list("k/").map(Entry::key)).isEqualTo(KEYS));
    }

    void assertRepaired(EmbeddedMember member) {
        assertKeys(member.client());
        RangeRequest old = RangeRequest.of(Bytes.utf8("k/1")).toBuilder()
                .revision(revision + 1)
                .build();
        assertThatThrownBy(member.kv().range(old)::join).hasMessageContaining("compacted");
    }

    /** Runs a check on each state in which a startup can leave a directory, until it has logged a text. */
    void interrupt(String name, String end, Interruptions.Step check, String... changes) throws IOException {
        Interruptions states = Interruptions.until(
                () -> hasLogged(end),
                work.resolve(name),
                data -> runUntil(instance(data, name, changes), () -> hasLogged(end)));
        assertThat(states.count()).isGreaterThan(10);
        System.out.println(states.count() + " states before " + end);
        states.forEach(check);
    }

    private static void runUntil(EmbeddedMember.Builder instance, Conditions.Condition end) {
        CompletableFuture<EmbeddedMember> started = new CompletableFuture<>();
        Thread thread = new Thread(() -> started.completeAsync(instance::start, Runnable::run), "start");
        thread.start();
        try {
            Conditions.await("the end of the repair", () -> end.holds() || started.isCompletedExceptionally());
            assertThat(started).isNotCompletedExceptionally();
        } finally {
            thread.interrupt();
            Conditions.await("the end of the startup", () -> !thread.isAlive());
            started.thenAccept(EmbeddedMember::close);
        }
    }

    @Test
    void completesARecovery() throws Exception {
        loseAllBut("a", SEEDS);
        interrupt("a", RECOVERED, data -> {
            try (EmbeddedMember member = instance(data, "a").start()) {
                assertRepaired(member);
                assertThat(names(member, false)).containsExactly("a");
                assertThat(work.resolve("a/member/recover.yes")).doesNotExist();
            }
        });
    }

    private List<Path> exports() throws IOException {
        try (Stream<Path> files = Files.list(work.resolve("d"))) {
            return files.filter(file -> file.toString().endsWith("Z.db")).toList();
        }
    }

    @Test
    void completesAnExport() throws Exception {
        seeds = List.of("a");
        loseAllBut("d", List.of("a", "d"));
        interrupt("d", EXPORTED, data -> {
            runUntil(instance(data, "d"), () -> !exports().isEmpty());
            for (Path file : exports()) {
                Path copy = ObservedFiles.quick(Files.createTempDirectory(work, "copy"));
                SnapshotRestore.of(file, copy).storage("bbolt").run();
                try (EmbeddedMember member = EmbeddedMember.on(copy).start()) {
                    assertKeys(member.client());
                }
            }
        });
    }

    /** Saves a snapshot, and returns the setting for it. */
    String saveSnapshot() throws IOException {
        try (EmbeddedMember source = EmbeddedMember.inMemory().start()) {
            fill(source);
            save(source, work.resolve("saved.db"));
        }
        return "initial-snapshot=" + work.resolve("saved.db");
    }

    @Test
    void completesABootstrapFromASnapshot() throws IOException {
        String setting = saveSnapshot();
        seeds = List.of("a");
        hurry();
        Files.createDirectory(work.resolve("a"));
        Interruptions.Step check = data -> {
            try (EmbeddedMember member = instance(data, "a", setting).start()) {
                assertRepaired(member);
            }
        };
        interrupt("a", RESTORED, check, setting);
    }
}
