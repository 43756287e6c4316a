/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the lines of etcd's demo guide, and of scripts for etcd 3.4, that etcd 3.7 has lost. Needs no real etcd. */
@Timeout(300)
@Tag("extended")
class DemoGuideIT {
    private static final String V2 = "ETCDCTL_API=2 etcdctl --timeout=1m --total-timeout=1m ";

    @TempDir
    static Path work;

    private static ServerProcess plain;
    private static ServerProcess withV2;
    private static TestAuthority authority;
    private static String secureAddress;

    @BeforeAll
    @Timeout(300)
    static void start() throws IOException, InterruptedException {
        plain = ServerProcess.start(TestPrograms.quorate(), Files.createDirectory(work.resolve("plain")), List.of());
        authority = TestAuthority.create(work, "authority");
        TestCertificate own =
                authority.issue("server", CertificateSpec.named("server").addresses("127.0.0.1"));
        int port = Ports.next();
        secureAddress = "127.0.0.1:" + Ports.next();
        withV2 = ServerCommand.quorate(work.resolve("v2"))
                .clients(ServerCommand.url(port) + ",https://" + secureAddress, port)
                .advertise(ServerCommand.url(port))
                .flags("--enable-v2", "--bcrypt-cost=4")
                .flags(
                        "--cert-file=" + own.cert(),
                        "--key-file=" + own.key(),
                        "--trusted-ca-file=" + authority.write("ca.crt"),
                        "--client-cert-auth")
                .start();
    }

    @AfterAll
    static void stop() {
        if (plain != null) {
            plain.close();
        }
        if (withV2 != null) {
            withV2.close();
        }
    }

    /** Runs a line in the notation of {@code command-lines.txt}. */
    private static Program run(ServerProcess server, String line) throws IOException, InterruptedException {
        Path programs =
                Objects.requireNonNull(TestPrograms.quorate().toAbsolutePath().getParent());
        return new CommandLineRun(server.endpoint(), programs, true, work).result(CommandLine.parse(line));
    }

    private static Program printed(String out) {
        return new Program(0, out, "");
    }

    private static void assertFails(Program result, int exitCode, String error) {
        assertThat(result.err()).contains(error);
        assertThat(result.exitCode()).as(result.err()).isEqualTo(exitCode);
        assertThat(result.out()).isEmpty();
    }

    private static HttpResponse<String> curl(ServerProcess server, String path)
            throws IOException, InterruptedException {
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create("http://" + server.endpoint() + path))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void acceptsTheVariableOfVersion3Silently() throws IOException, InterruptedException {
        assertThat(run(plain, "ETCDCTL_API=3 etcdctl --endpoints=$ENDPOINT put foo \"Hello World!\""))
                .isEqualTo(printed("OK\n"));
    }

    @Test
    void checksRestoresAndDefragmentsUnderTheNameEtcdctl() throws IOException, InterruptedException {
        run(plain, "etcdctl put saved value");
        assertThat(run(plain, "etcdctl --endpoints=$ENDPOINT snapshot save $DIR/my.db")
                        .exitCode())
                .isZero();

        assertThat(run(plain, "etcdctl --write-out=table --endpoints=$ENDPOINT snapshot status $DIR/my.db")
                        .out())
                .containsPattern("HASH\\W+REVISION\\W+TOTAL KEYS\\W+TOTAL SIZE")
                .doesNotContain("VERSION");
        assertThat(run(plain, "etcdctl snapshot status $DIR/my.db").out()).matches("[0-9a-f]+, \\d+, \\d+, \\d+ kB\n");
        assertThat(run(plain, "etcdctl snapshot status $DIR/my.db -w json").out())
                .matches(".*\"totalSize\":\\d+}\n");
        assertThat(run(plain, "etcdctl snapshot s $DIR/abbreviated.db").out()).startsWith("Snapshot saved");
        assertFails(run(plain, "etcdctl snapshot status $DIR/missing.db"), 1, "no such file");

        String restore = "etcdctl snapshot restore $DIR/my.db --data-dir $DIR/new --name one --initial-cluster ";
        assertFails(run(plain, restore + "one=h:2380 --initial-advertise-peer-urls h:2380"), 1, "URL scheme must be");
        Program restored = run(
                plain,
                restore + "\"one=http://10.0.0.1:2380 ,two=http://10.0.0.2:2380,\""
                        + " --initial-advertise-peer-urls http://10.0.0.1:2380");
        assertThat(restored.exitCode()).as(restored.err()).isZero();
        assertThat(work.resolve("new/member/snap/db")).isNotEmptyFile();

        assertThat(run(plain, "etcdctl defrag --data-dir $DIR/new"))
                .isEqualTo(new Program(0, "", "finished defragmenting directory " + work.resolve("new") + "\n"));
        assertFails(run(plain, "etcdctl defrag --data-dir $DIR/new --cluster"), 128, "--cluster and --data-dir");
        assertFails(run(plain, "etcdctl defrag --data-dir $DIR/plain/data"), 1, "Failed to defragment");
    }

    @Test
    void failsOnUnknownSubcommands() throws IOException, InterruptedException {
        for (String line : List.of(
                "etcdctl member lsit",
                "etcdctl member \"\"",
                "etcdctl snapshot check my.db --data-dir x",
                "etcdutl snapshot save my.db",
                "quoratectl storage -- check")) {
            assertFails(run(plain, line), 1, "Error: unknown command");
        }
        assertThat(run(plain, "etcdctl member help add").out()).contains("--peer-urls");
        assertThat(run(plain, "etcdctl member").exitCode()).isZero();
    }

    @Test
    void setsAndGetsKeysOfTheV2Api() throws IOException, InterruptedException {
        assertThat(run(withV2, "! ETCDCTL_API=2 etcdctl --endpoints=http://$ENDPOINT set foo bar"))
                .isEqualTo(printed("bar\n"));
        assertThat(run(withV2, "ETCDCTL_API=2 etcdctl --endpoints=$ENDPOINT --output=json get foo")
                        .out())
                .matches("\\{\"action\":\"get\",\"node\":\\{\"key\":\"/foo\",\"value\":\"bar\",\"nodes\":null,"
                        + "\"createdIndex\":\\d+,\"modifiedIndex\":\\d+},\"prevNode\":null}\n");
        assertThat(run(withV2, "etcdctl get /foo")).isEqualTo(printed("/foo\nbar\n"));
    }

    @Test
    void runsEachKeyCommandOfTheV2Api() throws IOException, InterruptedException {
        assertThat(run(withV2, V2 + "mkdir app")).isEqualTo(printed(""));
        String index = run(withV2, V2 + "-o extended ls app").out().replaceAll("(?s).*\nIndex: (\\d+).*", "$1");
        assertThat(run(withV2, V2 + "setdir app/empty")).isEqualTo(printed(""));
        assertThat(run(withV2, V2 + "updatedir app/empty -ttl 1000")).isEqualTo(printed(""));
        assertThat(run(withV2, V2 + "mk app/count -1")).isEqualTo(printed("-1\n"));
        assertFails(run(withV2, V2 + "mk app/count 2"), 4, "Error:  105: Key already exists (/app/count)");
        assertThat(run(withV2, V2 + "update app/count <<< \"3\"")).isEqualTo(printed("3\n"));
        assertThat(run(withV2, V2 + "ls app --sort -p")).isEqualTo(printed("/app/count\n/app/empty/\n"));
        assertThat(run(withV2, V2 + "watch -r app --after-index " + index))
                .isEqualTo(printed("[create] /app/count\n-1\n"));
        assertFails(run(withV2, V2 + "rm app/count --with-valu 2"), 1, "unknown flag: --with-valu");
        assertThat(run(withV2, V2 + "rm app/count")).isEqualTo(printed("PrevNode.Value: 3\n"));
        assertThat(run(withV2, V2 + "rmdir app/empty")).isEqualTo(printed(""));
        assertThat(run(withV2, V2 + "ls app")).isEqualTo(printed(""));

        ProcessBuilder watch = new ProcessBuilder(
                TestPrograms.quorate().resolveSibling("etcdctl").toString(),
                "watch",
                "-f",
                "-r",
                "app",
                "--after-index=" + index);
        watch.environment().putAll(Map.of("ETCDCTL_API", "2", "ETCDCTL_ENDPOINTS", withV2.endpoint()));
        try (ServerProcess watching = ServerProcess.spawn(watch, Files.createDirectory(work.resolve("watch")), 0)) {
            watching.awaitLine("PrevNode.Value: 3");
            run(withV2, V2 + "set app/late last");
            watching.awaitLine("last");
            assertThat(String.join(" ", watching.log()))
                    .isEqualTo("[create] /app/count -1 [update] /app/count 3 [delete] /app/count PrevNode.Value: 3"
                            + " [set] /app/late last");
        }
    }

    @Test
    void leavesOtherCommandsToVersion3() throws IOException, InterruptedException {
        Program put = run(plain, "ETCDCTL_API=2 etcdctl --command-timeout 1m put kept value");
        assertThat(put.out()).isEqualTo("OK\n");
        assertThat(put.err())
                .startsWith("warning: this command uses the v3 API")
                .hasLineCount(1);
        assertThat(run(plain, "ETCDCTL_API=2 etcdctl get kep --prefix").out()).isEqualTo("kept\nvalue\n");
        assertThat(run(plain, "ETCDCTL_API=2 quoratectl get kept").out()).isEqualTo("kept\nvalue\n");
        assertThat(run(plain, "ETCDCTL_API=2 etcdctl member list").out()).contains("started");
        assertFails(run(plain, "ETCDCTL_API=2 etcdctl --no-sync member list"), 1, "uses the v3 API");
        assertFails(run(plain, V2 + "backup --data-dir x"), 1, "the v2 command backup is not offered");
        assertFails(run(plain, V2 + "-D example.invalid get foo"), 1, "--discovery-srv is not offered");
    }

    @Test
    void usesCertificatesAndPasswords() throws IOException, InterruptedException {
        TestCertificate client = authority.issue("client", CertificateSpec.named("client"));
        String secure = V2 + "--endpoints " + secureAddress + " --ca-file $DIR/ca.crt ";
        String files = "ETCDCTL_CERT_FILE=" + client.cert() + " ETCDCTL_KEY_FILE=" + client.key() + " ";
        assertThat(run(withV2, files + secure + "set secret one")).isEqualTo(printed("one\n"));
        assertThat(run(withV2, secure + "get secret").exitCode()).isNotZero();

        run(withV2, "etcdctl user add root:1:23");
        run(withV2, "etcdctl user grant-role root root");
        assertThat(run(withV2, "etcdctl auth enable").exitCode()).isZero();
        try {
            assertFails(run(withV2, V2 + "set secret two"), 4, "110: The request requires user authentication");
            assertThat(run(withV2, V2 + "-u root:1:23 get secret")).isEqualTo(printed("one\n"));
            assertThat(run(withV2, "ETCDCTL_USERNAME=root " + V2 + "set secret <<< \"1:23\\nthree\"")
                            .out())
                    .isEqualTo("Password: \nthree\n");
        } finally {
            run(withV2, "etcdctl --user root:1:23 auth disable");
        }
    }

    @Test
    void passesOverSilentEndpointOnlyToRead() throws IOException, InterruptedException {
        run(withV2, V2 + "set once first");
        try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            String both = V2 + "--endpoints 127.0.0.1:" + silent.getLocalPort() + ",$ENDPOINT ";
            assertFails(run(withV2, both + "--timeout 200ms set once second"), 4, "exceeded header timeout");
            assertFails(run(withV2, both + "--total-timeout 200ms get once"), 4, "context deadline exceeded");
            assertThat(run(withV2, both + "--timeout 2s get once")).isEqualTo(printed("first\n"));
        }
    }

    @Test
    void namesTheFlagOfTheV2Api() throws IOException, InterruptedException {
        for (String path : List.of("/new?size=3", "/v2", "/v2/keys/foo", "/v2/members")) {
            HttpResponse<String> response = curl(plain, path);
            assertThat(response.statusCode()).isEqualTo(404);
            assertThat(response.body()).contains("--enable-v2");
        }
        assertFails(run(plain, V2 + "set foo bar"), 4, "--enable-v2");
        assertThat(curl(withV2, "/new?size=3").body()).startsWith("http://" + withV2.endpoint() + "/v2/keys/");
    }
}
