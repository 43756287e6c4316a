/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.migration.V2History.Kind;
import dev.quorate.tests.migration.V2History.Options;
import dev.quorate.tests.migration.V2History.Step;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Offline migrations of what real servers have written. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class EtcdMigrationIT {
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    Path work;

    @Test
    void theGuideMigratesFromEtcd() throws IOException, InterruptedException {
        setFoo(TestPrograms.oldEtcdProgramOrSkip("etcd"));
        try (ServerProcess refused = spawn(compat("etcd"), Ports.next(), "--enable-v2")) {
            assertThat(refused.awaitEnd()).isEqualTo(1);
            assertThat(String.join("\n", refused.log())).contains("quoratectl migrate --data-dir=default.etcd");
        }
        migrateAndGetFoo("finished transforming keys");
    }

    @Test
    void theGuideMigratesFromQuorate() throws IOException, InterruptedException {
        setFoo(compat("etcd"));
        migrateAndGetFoo("no v2 keys to migrate");
    }

    @Test
    void theFlagOfEtcdDiscardsTheKeys() throws IOException, InterruptedException {
        V2History history = V2History.of(V2History.set("/foo", "bar"));
        EtcdFiles.single().write(work.resolve("default.etcd"), 0, history, EtcdFiles.Progress.inLog(history));
        try (ServerProcess server = spawn(compat("etcd"), Ports.next(), "--v2-deprecation=write-only-drop-data")) {
            server.awaitReady();
            assertThat(String.join("\n", server.log()))
                    .contains("discarding the data of the v2 API")
                    .doesNotContain("ignoring user input");
        }
    }

    private static Path compat(String name) {
        return TestPrograms.quorate().toAbsolutePath().resolveSibling(name);
    }

    /** Starts a server on {@code default.etcd} in the working directory. */
    private ServerProcess spawn(Path program, int port, String... flags) throws IOException {
        return ServerCommand.of(program, work)
                .without("data-dir")
                .port(port)
                .flags(flags)
                .process(builder -> builder.directory(work.toFile()))
                .spawn();
    }

    /** Runs a shell line in the working directory, with our programs first on the path. */
    private String shell(String line, String endpoint) throws IOException, InterruptedException {
        String prelude = "cd \"$1\" && PATH=\"$2:$PATH\" E=$3 && ";
        String programs = String.valueOf(compat("etcdctl").getParent());
        Program result = Program.run(List.of("sh", "-c", prelude + line, "sh", work.toString(), programs, endpoint));
        assertThat(result.exitCode()).as("%s: %s", line, result).isZero();
        return result.out();
    }

    private void setFoo(Path program) throws IOException, InterruptedException {
        try (ServerProcess server = spawn(program, Ports.next(), "--enable-v2")) {
            server.awaitLine("serving");
            String line = "ETCDCTL_API=2 etcdctl --total-timeout=1m --timeout=1m --endpoints=http://$E set foo bar";
            assertThat(shell(line, server.endpoint())).isEqualTo("bar\n");
            server.stop();
        }
    }

    private void migrateAndGetFoo(String outcome) throws IOException, InterruptedException {
        int port = Ports.next();
        String line = "etcdctl --endpoints=$E migrate --data-dir=default.etcd --wal-dir=default.etcd/member/wal";
        assertThat(shell("ETCDCTL_API=3 " + line, "127.0.0.1:" + port))
                .isEqualTo("using default transformer\n" + outcome + "\n");
        try (ServerProcess server = spawn(compat("etcd"), port)) {
            server.awaitReady();
            assertThat(shell("etcdctl --command-timeout=1m --endpoints=$E get /foo", server.endpoint()))
                    .isEqualTo("/foo\nbar\n");
        }
    }

    /** One member stops halfway, and the other two are killed before they have written their v3 stores. */
    @Test
    void aClusterOfEtcdHasTheDataOfTheModel() throws IOException, InterruptedException {
        Path etcd = TestPrograms.oldEtcdProgramOrSkip("etcd");
        Random random = TestSeed.random();
        V2History history = V2History.random(
                random,
                Stream.of(Kind.values()).filter(kind -> kind != Kind.EXPIRE).toList(),
                false);
        Options options = Options.of(random);
        try (MigratedCluster cluster = new MigratedCluster(work)) {
            writeAndKill(
                    etcd, cluster, history, 1 + random.nextInt(history.steps().size() - 1));
            for (int member = 0; member < MigratedCluster.SIZE; member++) {
                assertThat(new CommandLines(() -> {})
                                .run("quoratectl migrate --data-dir DIR" + options.flags(), cluster.data(member)))
                        .startsWith("0 ");
            }

            MigratedCluster.assertServe(
                    history.state().migrated(options).orElseThrow(),
                    cluster.launch(0),
                    cluster.launch(1),
                    cluster.launch(2));
        }
    }

    private void writeAndKill(Path etcd, MigratedCluster cluster, V2History history, int stopAt)
            throws IOException, InterruptedException {
        List<ServerProcess> servers = new ArrayList<>();
        try {
            for (int member = 0; member < MigratedCluster.SIZE; member++) {
                servers.add(ServerCommand.of(etcd, work.resolve("log" + member))
                        .dataDir(cluster.data(member))
                        .member("m" + member, cluster.peerUrls().get(member))
                        .cluster(cluster.initialCluster())
                        .flags("--enable-v2", "--bcrypt-cost=4", "--backend-batch-interval=1m")
                        .flags("--snapshot-count=" + (20 + 30 * member))
                        .spawn());
            }
            for (ServerProcess server : servers) {
                server.awaitLine("serving");
            }
            for (int i = 0; i < history.steps().size(); i++) {
                if (i == stopAt) {
                    send(servers.get(0), "GET", "/v2/keys/?quorum=true", ""); // waits until it has a key
                    servers.get(0).stop();
                    send(servers.get(1), "GET", "/v2/keys/?quorum=true", ""); // waits for a leader
                }
                write(servers.get(1), history.steps().get(i));
            }
        } finally {
            servers.forEach(ServerProcess::kill);
        }
    }

    private void write(ServerProcess server, Step step) throws IOException, InterruptedException {
        String path = "/v2/keys" + step.key();
        String ttl = step.number() == 0 ? "" : "&ttl=3600";
        String key = "\"key\":\"" + base64(step.key()) + "\"";
        String value = "\"value\":\"" + base64(step.value()) + "\"";
        String second = "\"key\":\"" + base64(step.key() + "-too") + "\"";
        String name = "{\"name\":\"" + step.key() + "\"";
        HttpResponse<String> response = switch (step.kind()) {
            case SET -> send(server, "PUT", path + "?value=" + step.value() + ttl, "");
            case DELETE -> send(server, "DELETE", path + "?recursive=true", "");
            case MAKE_DIRECTORY -> send(server, "PUT", path + "?dir=true", "");
            case DIRECTORY_TTL -> send(server, "PUT", path + "?dir=true&prevExist=true" + ttl, "");
            case EXPIRE -> throw new IllegalArgumentException("only the clock of etcd lets keys expire");
            case PUT -> v3(server, "kv/put", "{" + key + "," + value + ",\"lease\":" + step.number() + "}");
            case REMOVE -> v3(server, "kv/deleterange", "{" + key + "}");
            case TXN ->
                v3(
                        server,
                        "kv/txn",
                        "{\"success\":[{\"requestPut\":{" + key + "," + value + "}},{\"requestPut\":{" + second + ","
                                + value + "}}]}");
            case GRANT -> v3(server, "lease/grant", "{\"TTL\":3600,\"ID\":" + step.number() + "}");
            case REVOKE -> v3(server, "lease/revoke", "{\"ID\":" + step.number() + "}");
            case COMPACT -> v3(server, "kv/compaction", "{\"revision\":" + step.number() + "}");
            case ROLE -> v3(server, "auth/role/add", name + "}");
            case USER -> v3(server, "auth/user/add", name + ",\"options\":{\"no_password\":true}}");
        };
        assertThat(response.statusCode()).as("%s: %s", step, response.body()).isBetween(200, 201);
    }

    private HttpResponse<String> v3(ServerProcess server, String call, String body)
            throws IOException, InterruptedException {
        return send(server, "POST", "/v3/" + call, body);
    }

    private HttpResponse<String> send(ServerProcess server, String method, String path, String body)
            throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(URI.create("http://" + server.endpoint() + path))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
