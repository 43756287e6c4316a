/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.log.postgres.PostgresDatabase;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Instances;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.wire.etcdserverpb.WatchRequest;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ways into and out of a database, its stored tables, and what operators see of it. */
class PostgresOperationsIT {
    private static final String ROOT = "--user=root:secret";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    Path work;

    private static Program ctl(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(arguments));
        command.add(
                0, TestPrograms.quorate().resolveSibling("../bin/quoratectl").toString());
        return Program.run(command);
    }

    private static String call(ServerProcess server, String... arguments) throws Exception {
        List<String> all = new ArrayList<>(List.of("--command-timeout=60s", "--dial-timeout=60s"));
        all.addAll(List.of(arguments));
        Program run = server.etcdctl(all.toArray(String[]::new));
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }

    private static String content(ServerProcess server) throws Exception {
        return call(server, ROOT, "get", "", "--prefix", "-wjson").replaceFirst("\"header\":\\{.*?}", "")
                + call(server, ROOT, "lease", "list")
                + call(server, ROOT, "user", "get", "root")
                + call(server, ROOT, "auth", "status").replaceAll("\\d", "");
    }

    @Test
    void takesASnapshotOfEtcdAndGivesOneThatEtcdServes() throws Exception {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        String in = work.resolve("in.db").toString();
        String out = work.resolve("out.db").toString();
        String expected;
        try (ServerProcess source = ServerCommand.of(etcd, work.resolve("source"))
                .flags("--bcrypt-cost=4")
                .start()) {
            String lease = call(source, "lease", "grant", "9000").split(" ", -1)[1];
            for (String line : List.of(
                    "put a 1",
                    "put a 2",
                    "put b 3 --lease=" + lease,
                    "put c 4",
                    "del c",
                    "user add root:secret",
                    "auth enable")) {
                call(source, line.split(" ", -1));
            }
            expected = content(source);
            call(source, ROOT, "snapshot", "save", in);
        }
        Database database = TestPostgres.shared().createDatabase();
        String url = "--database-url=" + database.url().replace(":" + TestPostgres.PASSWORD, "");
        String password =
                "--database-password-file=" + Files.writeString(work.resolve("password"), TestPostgres.PASSWORD);
        String schema = "--database-schema=moved";

        assertThat(ctl("snapshot", "restore", in, url, "--name=a").err()).contains("remove --name");
        assertThat(ctl("snapshot", "restore", in, schema).err()).contains("needs --database-url");
        assertThat(ctl("snapshot", "restore", in, url, "--dry-run").err()).contains("would restore 2 keys");
        String unusual = url + (url.contains("?") ? "&" : "?") + "keepalives_idle=5";
        assertThat(ctl("snapshot", "restore", in, unusual, password, schema)
                        .err()
                        .lines())
                .satisfiesExactly(
                        line -> assertThat(line).startsWith("warning: ").contains("keepalives_idle"),
                        line -> assertThat(line).startsWith("restored 2 keys at revision 6"));
        try (ServerProcess instance =
                Instances.command(database.url(), work).flags(schema).start()) {
            assertThat(ctl("snapshot", "restore", in, url, password, schema).err())
                    .contains("has been written");
            assertThat(content(instance)).isEqualTo(expected);
            call(instance, ROOT, "put", "d", "5");
            expected = content(instance);
            call(instance, ROOT, "snapshot", "save", out);
        }

        Path data = work.resolve("restored");
        String peer = ServerCommand.url(FreePort.next());
        Program restore = Program.run(List.of(
                TestPrograms.etcdProgramOrSkip("etcdutl").toString(),
                "snapshot",
                "restore",
                out,
                "--data-dir=" + data,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=default=" + peer));
        assertThat(restore.exitCode()).as(restore.err()).isZero();
        try (ServerProcess target =
                ServerCommand.of(etcd, work.resolve("target")).dataDir(data).start()) {
            assertThat(content(target)).isEqualTo(expected);
            call(target, ROOT, "put", "e", "6");
        }
    }

    /** The dump also has the routines of its release. Never write it again: a new format gets a further dump. */
    @Test
    void opensStoredTablesFromEitherSnapshot() throws Exception {
        for (String damage :
                List.of("", "DELETE FROM quorate.snapshot WHERE n = (SELECT max(n) FROM quorate.snapshot);")) {
            Database database = TestPostgres.shared().createDatabase();
            try (InputStream dump =
                    Objects.requireNonNull(getClass().getResourceAsStream("postgres-format-1.sql.gz"))) {
                TestPostgres.shared()
                        .psql(
                                database,
                                new String(new GZIPInputStream(dump).readAllBytes(), StandardCharsets.UTF_8) + damage);
            }
            assertThat(database.sql("SELECT min(n) FROM quorate.log")).isNotEqualTo("0");
            try (EmbeddedMember member = EmbeddedMember.inMemory()
                    .database(PostgresDatabase.of(database.url()))
                    .start(Duration.ofMinutes(2))) {
                var keys = member.as("reader")
                        .kv()
                        .range(RangeRequest.of(KeyRange.prefix(Bytes.utf8("k/"))))
                        .join()
                        .kvs();
                assertThat(keys)
                        .map(one -> one.key().toUtf8() + "=" + one.value().toUtf8())
                        .containsExactly("k/early=2", "k/late=4", "k/leased=3");
                for (var leased : keys.subList(1, 3)) {
                    assertThat(member.as("root")
                                    .leases()
                                    .timeToLive(leased.lease(), false)
                                    .join()
                                    .ttlSeconds())
                            .isBetween(8000L, 9000L);
                }
                assertThat(member.auth().authenticate("root", "secret").join().token())
                        .isNotEmpty();
                assertThat(member.as("root")
                                .kv()
                                .put(PutRequest.of(Bytes.utf8("new"), Bytes.EMPTY))
                                .join()
                                .header()
                                .revision())
                        .isGreaterThan(keys.get(1).modRevision());
            }
        }
    }

    private HttpResponse<String> get(int port, String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(ServerCommand.url(port) + path))
                .timeout(Duration.ofMinutes(1))
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
    }

    private void awaitWhileAlive(int port, String path, String text) {
        List<Integer> alive = new ArrayList<>();
        Conditions.retry(
                path + " has " + text,
                () -> {
                    String body = get(port, path).body();
                    alive.add(get(port, "/livez").statusCode());
                    return body;
                },
                body -> body.contains(text));
        assertThat(alive).containsOnly(200);
    }

    private static String doctor(int port, int exitCode) throws Exception {
        Program run = ctl("doctor", "--command-timeout=60s", "--endpoints=" + ServerCommand.url(port));
        assertThat(run.exitCode()).as("%s", run).isEqualTo(exitCode);
        assertThat(run.out()).doesNotContain("quorum", "voter", "peer", "leader", "backup", "cluster");
        return run.out();
    }

    @Test
    void savesTheLastCopyWithAPassword() throws Exception {
        try (TestPostgres postgres = TestPostgres.newest();
                ServerProcess server =
                        Instances.command(postgres.createDatabase().url(), work).start()) {
            String revision =
                    call(server, "put", "key", "last", "-wjson").replaceAll("(?s).*\"revision\":(\\d+).*", "$1");
            call(server, "user", "add", "root:secret");
            call(server, "auth", "enable");
            postgres.stop();
            awaitWhileAlive(server.port(), "/readyz", "cannot use its database");
            String endpoints = "--endpoints=" + server.endpoint();
            String file = work.resolve("last.db").toString();
            call(server, ROOT, "snapshot", "save", file);
            Program saved = ctl(endpoints, ROOT, "--dial-timeout=60s", "snapshot", "save", file, "--latest=false");
            assertThat(saved.exitCode()).as("%s", saved).isZero();
            assertThat(ctl("snapshot", "status", file, "-wjson").out()).contains(revision);
            Program refused = ctl(
                    endpoints, "--user=root:wrong", "--dial-timeout=60s", "snapshot", "save", file, "--latest=false");
            assertThat(refused.err()).contains("authentication failed");
            assertThat(server.etcdctl(ROOT, "--dial-timeout=60s", "watch", "key")
                            .err())
                    .as("a new watch waits for the database, as its login would")
                    .contains("request timed out")
                    .doesNotContain("no leader");

            HttpRequest login = HttpRequest.newBuilder(
                            URI.create(ServerCommand.url(server.port()) + "/v3/auth/authenticate"))
                    .timeout(Duration.ofMinutes(1))
                    .POST(HttpRequest.BodyPublishers.ofString("{\"name\":\"root\",\"password\":\"secret\"}"))
                    .build();
            String answer =
                    http.send(login, HttpResponse.BodyHandlers.ofString()).body();
            postgres.start();
            assertThatThrownBy(() -> watchAsGo(server, answer.replaceAll("(?s).*\"token\":\"([^\"]+).*", "$1")))
                    .as("Go's client reopens only an unavailable watch")
                    .hasMessage("UNAVAILABLE: the token permits only a snapshot; log in again");
        }
    }

    @Test
    @Tag("extended")
    void namesTheCauseOfAStuckReload() throws Exception {
        try (TestPostgres postgres = TestPostgres.newest();
                ServerProcess server =
                        Instances.command(postgres.createDatabase().url(), work).start();
                TestPostgres standby = postgres.standby(false)) {
            standby.promote();
            standby.set("synchronous_standby_names", "absent");
            standby.stop();
            call(server, "put", "key", "lost");
            postgres.stop();
            standby.startAt(postgres.port());
            awaitWhileAlive(server.port(), "/problems", "SyncRep");

            String endpoints = "--endpoints=" + server.endpoint();
            assertThat(ctl(endpoints, "doctor", "--command-timeout=10s").out())
                    .contains("SyncRep", "has lost")
                    .doesNotContain("firewall");
            Path file = work.resolve("stuck.db");
            for (String flag : List.of("--latest=false", "--latest", ROOT)) {
                Program save = ctl(endpoints, "snapshot", "save", file.toString(), flag);
                assertThat(save.exitCode()).as("%s", save).isNotZero();
                assertThat(save.err()).as(flag).contains("cannot use its database", "SyncRep");
            }
            assertThat(file).doesNotExist();
        }
    }

    private static void watchAsGo(ServerProcess server, String token) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        headers.put(Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER), "3.7");
        var empty = ProtoUtils.marshaller(WatchRequest.getDefaultInstance());
        ManagedChannel channel = Rpc.channel(server.endpoint());
        try {
            var _ = ClientCalls.blockingUnaryCall(
                    ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
                    MethodDescriptor.newBuilder(empty, empty)
                            .setType(MethodDescriptor.MethodType.UNARY)
                            .setFullMethodName("etcdserverpb.Watch/Watch")
                            .build(),
                    CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MINUTES),
                    WatchRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void logsTheCreationOfAStoreAndAdvisesASnapshotBeforeTheRestart() throws Exception {
        Database database = TestPostgres.shared().createDatabase();
        try (ServerProcess server = Instances.command(database.url(), work).start()) {
            assertThat(server.log()).anyMatch(line -> line.contains("an empty one was created"));
            database.sql("DROP SCHEMA quorate CASCADE");
            database.createStore(2);
            awaitWhileAlive(server.port(), "/problems", "another store");
            assertThat(get(server.port(), "/problems").body())
                    .containsSubsequence("another store", "snapshot save", "restart this instance");
        }
    }

    @Test
    void showsTheDatabaseAndStaysAliveWithoutIt() throws Exception {
        try (TestPostgres postgres = TestPostgres.newest()) {
            Database database = postgres.createDatabase();
            postgres.stop();
            int metrics = FreePort.next();
            try (ServerProcess server = Instances.command(database.url(), work)
                    .flags("--name=same", "--listen-metrics-urls=" + ServerCommand.url(metrics))
                    .spawn()) {
                server.awaitLine("waits for the database");
                awaitWhileAlive(metrics, "/readyz", "cannot use its database");
                assertThat(doctor(metrics, 1)).contains("No instance that responded can use the database", "refused");

                postgres.start();
                server.awaitReady();
                awaitWhileAlive(metrics, "/metrics", "\nquorate_database_fsync 1");
                awaitWhileAlive(metrics, "/metrics", "\nquorate_log_info{kind=\"database\"} 1");
                Path backup = postgres.dump(database);
                try (EmbeddedMember other = EmbeddedMember.inMemory()
                        .name("same")
                        .database(PostgresDatabase.of(database.url()))
                        .start()) {
                    String id = Long.toHexString(
                            other.maintenance().status().join().header().memberId());
                    call(server, "put", "key", "lost");
                    assertThat(doctor(server.port(), 0))
                            .contains(
                                    "The database works; 1 of 2",
                                    "No standby is synchronous",
                                    "same/" + id + ": it has no client URL");
                }
                assertThat(get(metrics, "/metrics").body())
                        .contains("\netcd_server_has_leader 1")
                        .doesNotContain("quorate_problem{");

                postgres.set("fsync", "off");
                postgres.stop();
                awaitWhileAlive(metrics, "/metrics", "\nquorate_database_fsync NaN");
                awaitWhileAlive(server.port(), "/readyz", "cannot use its database");
                assertThat(doctor(server.port(), 1))
                        .contains("problem [database] same", "refused", "settings are unknown");

                postgres.start();
                awaitWhileAlive(metrics, "/metrics", "\nquorate_database_fsync 0");
                postgres.restore(backup, database, "--clean");
                awaitWhileAlive(metrics, "/metrics", "\nquorate_database_losses_total 1");
                awaitWhileAlive(metrics, "/health", "true");
                awaitWhileAlive(metrics, "/metrics", "\nquorate_database_fsync 0");
                assertThat(doctor(server.port(), 1)).contains("The database works", "has lost", "fsync=off");
            }
        }
    }
}
