/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.server.boot.BootException;
import dev.quorate.server.datadir.StoreFolders;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.StoreConversion;
import dev.quorate.tests.harness.Extent;
import dev.quorate.tests.harness.FileTrees;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Content of the data directory, its protection against other processes, and the selection of the storage engine. */
class DataDirIT {
    private static final String OURS = TestPrograms.quorate().toString();

    @TempDir
    Path work;

    private Path data() {
        return work.resolve("data");
    }

    private EmbeddedMember embed(Map<String, String> settings) {
        return EmbeddedMember.on(data()).settings(settings).start(Duration.ofMinutes(2));
    }

    private static void assertKept(EmbeddedMember member, String key) {
        assertThat(member.client().get(key).orElseThrow().text()).isEqualTo("kept");
    }

    private Program tryToStart(String... flags) throws IOException, InterruptedException {
        return Program.run(
                ServerCommand.quorate(work).flags("--name=other").flags(flags).words());
    }

    @Test
    void etcdDumpLogsReadsLogOfRunningServer() throws IOException, InterruptedException {
        String tool = TestPrograms.etcdProgramOrSkip("etcd-dump-logs").toString();
        try (EmbeddedMember member = embed(Map.of("storage", "bbolt"))) {
            for (int i = 0; i < 5; i++) {
                member.client().put("key" + i, "value" + i);
            }
            member.client().delete("key1");
            Program dumped = Program.run(List.of(tool, data().toString()));
            assertThat(dumped.exitCode()).as(dumped.err()).isZero();
            assertThat(dumped.out()).contains("ConfChangeAddNode", "cluster_member_attr_set", "cluster_version_set");
            for (int i = 0; i < 5; i++) {
                assertThat(dumped.out()).contains("put:<key:\"key" + i + "\" value:\"value" + i + "\"");
            }
            assertThat(dumped.out()).contains("delete_range:<key:\"key1\"");
            assertThat(member.client().get("key2").orElseThrow().text()).isEqualTo("value2");
        }
    }

    @Test
    void rejectsLogInUseByAnotherProcess() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        for (Path program : List.of(TestPrograms.quorate(), etcd)) {
            Path own = Files.createTempDirectory(work, "running");
            Path log = own.resolve("wal");
            try (ServerProcess server = ServerProcess.start(program, own, List.of("--wal-dir=" + log))) {
                Program second = tryToStart("--wal-dir=" + log);
                assertThat(second.exitCode()).isEqualTo(1);
                assertThat(second.err()).contains("the log in " + log + " is in use by another process");
                if (!program.equals(etcd)) {
                    assertThat(tryToStartEtcdOn(log).err()).contains("file already locked");
                }
                Program written = server.etcdctl("put", "key", "value", "--command-timeout=60s");
                assertThat(written.exitCode()).as("%s", written).isZero();
            }
        }
    }

    private Program tryToStartEtcdOn(Path log) throws IOException, InterruptedException {
        return Program.run(ServerCommand.of(TestPrograms.etcdProgramOrSkip("etcd"), work)
                .dataDir(work.resolve("etcd"))
                .flags("--wal-dir=" + log)
                .words());
    }

    @Test
    void rejectsDataDirOfAnotherEngineWithoutChangingIt() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        try (ServerProcess real = ServerProcess.start(etcd, work, List.of())) {
            real.etcdctl("put", "theirs", "kept");
            real.stop();
        }
        Map<String, String> before = FileTrees.content(data());
        for (String storage : List.of("rocksdb", "h2", "memory")) {
            assertThatThrownBy(() -> embed(Map.of("storage", storage)).close())
                    .isInstanceOf(BootException.class)
                    .hasMessageContainingAll(
                            "data dir " + data(),
                            storage.equals("memory") ? "holds a member" : "start once without the setting storage");
            assertThat(FileTrees.content(data())).as("after " + storage).isEqualTo(before);
        }
        try (ServerProcess real = ServerProcess.start(etcd, work, List.of())) {
            assertThat(real.etcdctl("get", "theirs", "--print-value-only").out())
                    .isEqualTo("kept\n");
        }
    }

    @Test
    void startsOnDataDirOfEtcdAndReturnsIt() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        String hash = "";
        int start = 0;
        for (Path program : List.of(etcd, TestPrograms.quorate(), etcd, TestPrograms.quorate())) {
            try (ServerProcess server = ServerProcess.start(program, work, List.of())) {
                if (start > 0) {
                    assertThat(hash(server)).as("start " + start).isEqualTo(hash);
                }
                for (int i = 0; i < 20; i++) {
                    assertThat(server.etcdctl("put", "key" + i, "value" + start).exitCode())
                            .isZero();
                }
                server.etcdctl("del", "key" + start);
                assertThat(server.etcdctl("defrag").exitCode()).isZero();
                hash = hash(server);
                if (start % 3 == 0) {
                    server.stop();
                } // otherwise the process is killed
                start++;
            }
        }
    }

    private static String hash(ServerProcess server) throws IOException, InterruptedException {
        Program hash = server.etcdctl("endpoint", "hashkv", "-w", "json");
        assertThat(hash.out()).contains("\"hash\":");
        return hash.out().replaceAll(".*\"hash\":([0-9]+).*", "$1").strip();
    }

    @Test
    void etcdWaitsForStoreOfRunningServer() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, List.of("--storage=bbolt"))) {
            Program reader = Program.run(List.of(
                    "timeout",
                    "3",
                    etcd.resolveSibling("etcdutl").toString(),
                    "hashkv",
                    data().resolve("member/snap/db").toString()));
            assertThat(reader.exitCode()).as("waited for the lock: %s", reader).isEqualTo(124);
            assertThat(server.etcdctl("put", "key", "value").exitCode()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "h2", "bbolt", "memory"})
    void selectsEngineByFlag(String storage) throws IOException, InterruptedException {
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, List.of("--storage", storage))) {
            assertEngine(server, storage);
        }
    }

    /** At least one that is not the default. */
    static List<String> someEngines() {
        return Extent.choose(List.of("h2"), List.of("rocksdb", "h2", "bbolt", "memory"));
    }

    @ParameterizedTest
    @MethodSource("someEngines")
    void selectsEngineByEnvironmentVariable(String storage) throws IOException, InterruptedException {
        int port = Ports.next();
        ProcessBuilder command = new ProcessBuilder(OURS);
        command.environment().put("ETCD_DATA_DIR", data().toString());
        command.environment().put("ETCD_LISTEN_CLIENT_URLS", "http://127.0.0.1:" + port);
        command.environment().put("ETCD_ADVERTISE_CLIENT_URLS", "http://127.0.0.1:" + port);
        command.environment().put("ETCD_LISTEN_PEER_URLS", "http://127.0.0.1:" + Ports.next());
        command.environment().put("ETCD_STORAGE", storage);
        try (ServerProcess server = ServerProcess.launch(command, work, port)) {
            assertEngine(server, storage);
        }
    }

    @ParameterizedTest
    @MethodSource("someEngines")
    void selectsEngineByConfigFile(String storage) throws IOException, InterruptedException {
        int port = Ports.next();
        String url = "http://127.0.0.1:" + port;
        Path file = Files.writeString(
                work.resolve("quorated.yaml"),
                String.join(
                        "\n",
                        "data-dir: " + data(),
                        "listen-client-urls: " + url,
                        "advertise-client-urls: " + url,
                        "listen-peer-urls: http://127.0.0.1:" + Ports.next(),
                        "storage: " + storage));
        ProcessBuilder command = new ProcessBuilder(OURS, "--config-file", file.toString());
        try (ServerProcess server = ServerProcess.launch(command, work, port)) {
            assertEngine(server, storage);
        }
    }

    /** Checks that only the selected engine has a folder. The engine {@code memory} creates no data directory. */
    private void assertEngine(ServerProcess server, String storage) {
        assertThat(server.handle().isAlive()).isTrue();
        for (String engine : List.of("rocksdb", "h2")) {
            assertThat(Files.exists(data().resolve("member/store-" + StoreFolders.latest(engine))))
                    .as("folder of engine " + engine)
                    .isEqualTo(engine.equals(storage));
        }
        assertThat(Files.exists(data().resolve("member/snap/db")))
                .as("store of engine bbolt")
                .isEqualTo(storage.equals("bbolt"));
        assertThat(Files.exists(data())).isEqualTo(!storage.equals("memory"));
    }

    @Test
    void listsAvailableEnginesForUnknownName() throws IOException, InterruptedException {
        Program refused = tryToStart("--storage=nonsense");
        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(refused.err()).contains("storage nonsense is not known; there are: bbolt, h2, memory, rocksdb");
        assertThat(Files.exists(data())).isFalse();
    }

    @Test
    void convertsDataDirOfEtcdAfterOneStartWithoutStorage() throws IOException, InterruptedException {
        try (ServerProcess real = ServerProcess.start(TestPrograms.etcdProgramOrSkip("etcd"), work, List.of())) {
            real.etcdctl("put", "theirs", "kept");
            real.stop();
        }
        for (Map<String, String> settings : List.of(Map.<String, String>of(), Map.of("storage", "h2"))) {
            try (EmbeddedMember member = embed(settings)) {
                assertKept(member, "theirs");
            }
        }
        try (ServerProcess server = ServerCommand.quorate(work).start()) { // this launcher defaults to bbolt
            assertThat(server.etcdctl("get", "theirs", "--print-value-only").out())
                    .isEqualTo("kept\n");
        }
        assertThat(data().resolve("member/store-h2")).isNotEmptyDirectory(); // the default has not converted it again
        assertThat(data().resolve("member/snap/db")).doesNotExist();
    }

    @Test
    void convertsAStoreThatEtcdCannotUseHoweverItsWalEnds() throws IOException, InterruptedException {
        try (ServerProcess real = ServerProcess.start(TestPrograms.etcdProgramOrSkip("etcd"), work, List.of())) {
            real.etcdctl("put", "theirs", "kept");
            real.stop();
        }
        StoreConversion.run(data(), "h2", bytes -> {});
        try (EmbeddedMember member = embed(Map.of("storage", "rocksdb"))) {
            assertKept(member, "theirs");
        }
    }

    @Test
    void rejectsMemoryOnDataDirButConvertsToDurableEngine() throws IOException, InterruptedException {
        embed(Map.of("storage", "rocksdb")).close();
        Map<String, String> before = FileTrees.content(data());
        Program memory = tryToStart("--storage=memory");
        assertThat(memory.exitCode()).isEqualTo(1);
        assertThat(memory.err()).contains("\"level\":\"error\"", "holds a member, which storage memory would not read");
        assertThat(FileTrees.content(data())).isEqualTo(before);
        embed(Map.of("storage", "h2")).close();
        assertThat(data().resolve("member/store-h2")).isNotEmptyDirectory();
        assertThat(data().resolve("member/store-rocksdb2")).doesNotExist();
    }

    @Test
    void ignoresInitialClusterFlagsAfterFirstStart() {
        try (EmbeddedMember member = embed(Map.of())) {
            member.client().put("before", "kept");
        }
        try (EmbeddedMember member = embed(Map.of(
                "initial-cluster-state",
                "existing",
                "initial-cluster",
                "default=http://127.0.0.1:1",
                "listen-peer-urls",
                ServerCommand.url(Ports.next())))) {
            assertKept(member, "before");
        }
    }

    @Test
    void dataDirIsLockedWhileServerRuns() throws IOException, InterruptedException {
        Map<String, String> left;
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, List.of())) {
            Program second = tryToStart();
            assertThat(second.exitCode()).isEqualTo(1);
            assertThat(second.err()).contains("data dir " + data() + " is in use by another process");
            assertThat(server.handle().isAlive()).isTrue();
            assertThat(FileTrees.content(data()).values())
                    .as("sockets, pipes and links")
                    .doesNotContain("special file");
            assertThat(server.stop()).isEqualTo(128 + 15);
            left = FileTrees.content(data());
        }
        try (ServerProcess again = ServerProcess.start(TestPrograms.quorate(), work, List.of())) {
            again.kill();
            left = FileTrees.content(data());
        }
        assertThat(FileTrees.content(data()))
                .as("content after the process has exited")
                .isEqualTo(left);
    }
}
