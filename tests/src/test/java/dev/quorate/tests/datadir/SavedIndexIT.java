/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts of a member whose store is large enough for a saved key index. */
class SavedIndexIT {
    private static final String LOADED = "loaded saved key index";
    private static final int KEYS = 20;

    @TempDir
    Path work;

    private ServerProcess start(Path program, String... flags) throws IOException, InterruptedException {
        return ServerCommand.of(program, work)
                .dataDir(work.resolve("data"))
                .flags(flags)
                .start();
    }

    private Path file() {
        return work.resolve("data/member/key-index");
    }

    private static Quorate connect(ServerProcess server) {
        return Quorate.open("http://" + server.endpoint());
    }

    private static void fill(Quorate store) {
        Random random = new Random(1);
        for (int i = 0; i < KEYS; i++) {
            byte[] value = new byte[1 << 20];
            random.nextBytes(value);
            store.put(Bytes.utf8("key" + i), Bytes.wrap(value));
        }
    }

    private static String log(ServerProcess server) throws IOException {
        return String.join("\n", server.log());
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "h2"})
    void isUsedAfterAKill(String engine) throws IOException, InterruptedException {
        try (ServerProcess server = start(TestPrograms.quorate(), "--storage=" + engine);
                Quorate store = connect(server)) {
            fill(store);
            Conditions.await("the saved index", () -> Files.exists(file()));
            store.delete("key1");
            store.put("later", "value");
            server.kill();
        }
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file())))
                .isEqualTo("rw-------");
        try (ServerProcess server = start(TestPrograms.quorate(), "--storage=" + engine);
                Quorate store = connect(server)) {
            assertThat(log(server)).contains(LOADED);
            assertThat(store.get("key0")).isPresent();
            assertThat(store.get("key1")).isEmpty();
            assertThat(store.get("later")).isPresent();
        }
    }

    @Test
    void isRebuiltAfterEtcdHasWritten() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        try (ServerProcess server = start(TestPrograms.quorate(), "--storage=bbolt")) {
            try (Quorate store = connect(server)) {
                fill(store);
            }
            server.stop();
        }
        try (ServerProcess server = start(TestPrograms.quorate(), "--storage=bbolt")) {
            assertThat(log(server)).contains(LOADED);
            server.stop();
        }
        try (ServerProcess server = start(etcd)) {
            try (Quorate store = connect(server)) {
                store.delete("key1");
                store.put("later", "value");
            }
            assertThat(log(server)).doesNotContain("key-index");
            server.stop();
        }
        try (ServerProcess server = start(TestPrograms.quorate(), "--storage=bbolt");
                Quorate store = connect(server)) {
            assertThat(log(server)).contains("another program has written to the store");
            assertThat(store.get("key0")).isPresent();
            assertThat(store.get("key1")).isEmpty();
            assertThat(store.get("later")).isPresent();
        }
    }

    @Test
    void onlyLogsAFailedSave() throws IOException, InterruptedException {
        try (ServerProcess server = start(TestPrograms.quorate(), "--storage=bbolt");
                Quorate store = connect(server)) {
            Files.createDirectories(file().resolve("obstacle"));
            fill(store);
            server.awaitLine("failed to save key index");
            store.put("later", "value");
            assertThat(file().resolveSibling("key-index.tmp")).doesNotExist();
        }
    }
}
