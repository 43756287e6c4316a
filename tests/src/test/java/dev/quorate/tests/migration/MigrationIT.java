/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.LoopbackNetwork;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves data from the v2 API of real etcd 3.4 to Quorate. */
class MigrationIT {
    private static final int POLL_MILLIS = 20;
    private static final int WRITES_MIN = 1000;
    private static final long SECOND_NANOS = 1_000_000_000;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    private Path oldEtcd;
    private Path oldEtcdctl;

    @BeforeEach
    void findPrograms() {
        oldEtcd = TestPrograms.oldEtcdProgramOrSkip("etcd");
        oldEtcdctl = TestPrograms.oldEtcdProgramOrSkip("etcdctl");
        TestPrograms.etcdProgramOrSkip("etcdctl");
    }

    private static Path ours(String name) {
        return TestPrograms.quorate().resolveSibling(name);
    }

    private static String run(String... command) throws IOException, InterruptedException {
        Program result = Program.run(List.of(command));
        assertThat(result.exitCode())
                .as("%s: %s", String.join(" ", command), result)
                .isZero();
        return result.out();
    }

    private void v2(String endpoint, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(
                List.of("env", "ETCDCTL_API=2", oldEtcdctl.toString(), "--endpoints=http://" + endpoint));
        command.addAll(List.of(arguments));
        run(command.toArray(String[]::new));
    }

    private void write(String endpoint) throws IOException, InterruptedException {
        v2(endpoint, "set", "/foo", "bar");
        v2(endpoint, "mkdir", "/empty");
        v2(endpoint, "set", "/dir/a", "1");
        v2(endpoint, "set", "/dir/a", "2");
        v2(endpoint, "set", "--ttl", "1000", "/with/ttl", "x");
        v2(endpoint, "mk", "--in-order", "/queue", "job");
        v2(endpoint, "set", "/gone", "x");
        v2(endpoint, "rm", "/gone");
    }

    private static String hash(Path dataDir) throws IOException, InterruptedException {
        return run(
                TestPrograms.etcdProgramOrSkip("etcdutl").toString(),
                "hashkv",
                dataDir.resolve("member").resolve("snap").resolve("db").toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"bbolt", "rocksdb"})
    void aMemberOfQuorateNeedsNoMigration(String storage) throws IOException, InterruptedException {
        try (ServerProcess server =
                ServerProcess.start(TestPrograms.quorate(), work, List.of("--enable-v2", "--storage=" + storage))) {
            write(server.endpoint());
            server.stop();
        }

        assertThat(run(ours("etcdctl").toString(), "migrate", "--data-dir=" + work.resolve("data")))
                .endsWith("no v2 keys to migrate\n");

        try (ServerProcess server =
                ServerProcess.start(TestPrograms.quorate(), work, List.of("--storage=" + storage))) {
            assertThat(run(ours("etcdctl").toString(), "--endpoints=" + server.endpoint(), "get", "/foo"))
                    .isEqualTo("/foo\nbar\n");
        }
    }

    @Test
    void oneMemberKeepsItsKeys() throws IOException, InterruptedException {
        try (ServerProcess server = ServerProcess.start(oldEtcd, work, List.of("--enable-v2"))) {
            write(server.endpoint());
            server.stop();
        }
        Path data = work.resolve("data");
        Path other = work.resolve("other");
        run("cp", "-r", data.toString(), other.toString());
        String wal = "/member/wal";
        run(
                "env",
                "ETCDCTL_API=3",
                oldEtcdctl.toString(),
                "migrate",
                "--data-dir=" + other,
                "--wal-dir=" + other + wal);

        String output = run(ours("etcdctl").toString(), "migrate", "--data-dir=" + data, "--wal-dir=" + data + wal);

        assertThat(output).isEqualTo("using default transformer\nfinished transforming keys\n");
        assertThat(hash(data)).isEqualTo(hash(other));
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, List.of())) {
            String endpoints = "--endpoints=" + server.endpoint();
            assertThat(run(ours("etcdctl").toString(), endpoints, "get", "/foo"))
                    .isEqualTo("/foo\nbar\n");
            assertThat(run(ours("etcdctl").toString(), endpoints, "put", "/foo", "new"))
                    .isEqualTo("OK\n");
        }
    }

    @Test
    void membersMigratedOneByOneFormTheirCluster() throws IOException, InterruptedException {
        LoopbackNetwork network = new LoopbackNetwork();
        try (ClusterProcess before = new ClusterProcess(work, network, List.of("--enable-v2"))) {
            before.bootstrap(List.of(oldEtcd, oldEtcd, oldEtcd));
            write(before.member(0).endpoint());
            before.member(0).process().stop();
            v2(before.member(1).endpoint(), "set", "/later", "written without the first member");
            before.member(1).process().stop();
            before.member(2).process().stop();
            for (Member member : before.members()) {
                run(ours("etcdctl").toString(), "migrate", "--data-dir=" + work.resolve(member.name() + "/data"));
            }
        }
        Path quorate = TestPrograms.quorate();
        try (ClusterProcess after = new ClusterProcess(work, network, List.of())) {
            after.bootstrap(List.of(quorate, quorate, quorate));
            assertThat(after.member(0)
                            .etcdctl("get", "/later", "--print-value-only")
                            .out())
                    .isEqualTo("written without the first member\n");
            assertThat(after.hashes()).hasSize(3).containsOnly(after.hashes().get(0));
            ClusterProcess.retryUntilSuccess(() -> after.etcdctl("put", "/foo", "new"));
        }
    }

    /** The copy begins, is killed and continues while 200 keys per second are written. */
    @Test
    void aLiveCopyMissesNothing() throws Exception {
        Path target = Files.createDirectory(work.resolve("target"));
        try (ServerProcess source = ServerProcess.start(oldEtcd, work, List.of("--enable-v2"));
                ServerProcess server = ServerProcess.start(TestPrograms.quorate(), target, List.of())) {
            write(source.endpoint());
            AtomicBoolean writing = new AtomicBoolean(true);
            CompletableFuture<Integer> writer = CompletableFuture.supplyAsync(() -> write(source, writing));
            startCopy(source, server, work.resolve("first")).destroyForcibly().waitFor();
            Path output = work.resolve("second");
            Process copy = startCopy(source, server, output);
            writing.set(false);
            int count = writer.get();

            copy.destroy(); // SIGTERM: the copy compares both sides before it ends
            assertThat(copy.waitFor()).as(Files.readString(output)).isZero();

            assertThat(Files.readString(output)).contains("the copy is complete up to index ");
            String endpoints = "--endpoints=" + server.endpoint();
            String keys = run(ours("etcdctl").toString(), endpoints, "get", "/load/", "--prefix");
            StringBuilder expected = new StringBuilder();
            for (int i = 0; i < count; i++) {
                expected.append(i % 10 == 5 ? "" : key(i) + "\n" + i + "\n");
            }
            assertThat(keys).isEqualTo(expected.toString());
            assertThat(run(ours("etcdctl").toString(), endpoints, "get", "/foo", "--print-value-only"))
                    .isEqualTo("bar\n");
        }
    }

    private static String key(int number) {
        return String.format(Locale.ROOT, "/load/%06d", number);
    }

    /** Starts a copy and waits until it follows changes. */
    private static Process startCopy(ServerProcess source, ServerProcess target, Path output)
            throws IOException, InterruptedException {
        Process copy = new ProcessBuilder(
                        ours("etcdctl").toString(),
                        "--endpoints=" + target.endpoint(),
                        "migrate",
                        "--from=http://" + source.endpoint())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        while (!Files.readString(output).contains("copied all keys")) {
            assertThat(copy.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS))
                    .as(Files.readString(output))
                    .isFalse();
        }
        return copy;
    }

    /** Writes keys and deletes each tenth one, for at least a thousand writes. Returns the number of keys. */
    private static int write(ServerProcess server, AtomicBoolean writing) {
        long start = System.nanoTime();
        int count = 0;
        try {
            for (int i = 0; writing.get() || i < WRITES_MIN || count % 10 != 0; i++) {
                request(server, "PUT", key(count), "value=" + count);
                if (count % 10 == 9) {
                    request(server, "DELETE", key(count - 4), "");
                    i++;
                }
                count++;
                Conditions.pause(Duration.ofNanos(start + (i + 1) * SECOND_NANOS / 200 - System.nanoTime()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return count;
    }

    private static void request(ServerProcess server, String method, String key, String form) throws IOException {
        HttpURLConnection connection = (HttpURLConnection) URI.create("http://" + server.endpoint() + "/v2/keys" + key)
                .toURL()
                .openConnection();
        connection.setRequestMethod(method);
        if (method.equals("PUT")) {
            connection.setDoOutput(true);
            connection.setRequestProperty("Content-Type", "application/x-www-form-urlencoded");
            try (OutputStream out = connection.getOutputStream()) {
                out.write(form.getBytes(StandardCharsets.US_ASCII));
            }
        }
        connection.getInputStream().readAllBytes();
    }
}
