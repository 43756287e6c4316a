/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static dev.quorate.log.postgres.Clients.DATA;
import static dev.quorate.log.postgres.Clients.append;
import static dev.quorate.log.postgres.Clients.head;
import static dev.quorate.log.postgres.Clients.identity;
import static dev.quorate.raft.spi.contract.SharedLogContract.await;
import static dev.quorate.raft.spi.contract.SharedLogContract.failure;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import dev.quorate.raft.spi.SharedLog.Tail;
import dev.quorate.raft.spi.SharedLogException.Kind;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.raft.spi.contract.SlowRelay;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.PGConnection;

/** Logins, pools, and connections that hang. */
@Tag("slow")
class ConnectionsTest {
    private static final String OURS = " FROM pg_stat_activity WHERE usename = user AND application_name = 'quorate'";

    private final TestPostgres server = TestPostgres.shared();
    private final Database database = server.createDatabase();

    @AutoClose
    private final Clients clients = new Clients();

    @Test
    void namesTheCauseOfAFailedLoginAndLogsNoPassword() {
        Database pooled = server.pooled(database);
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        StreamHandler handler = new StreamHandler(output, new SimpleFormatter());
        handler.setLevel(Level.ALL);
        Logger driver = Logger.getLogger("org.postgresql");
        driver.setLevel(Level.ALL);
        driver.addHandler(handler);
        try {
            for (Database each : List.of(database, pooled)) {
                assertLoginFails(each.jdbcUrl() + "x", Kind.REJECTED, "check the user and the password");
                assertLoginFails(each.url() + "?sslmode=require", Kind.REJECTED, "sslmode=prefer");
                assertLoginFails(each.url() + "?options=-cunknown=1", Kind.REJECTED, "correct the parameters");
                assertLoginFails(each.url() + "x", Kind.REJECTED, "create that database");
            }
            assertLoginFails(database.url().replace(TestPostgres.PASSWORD, ""), Kind.REJECTED, "no password");
            assertLoginFails(database.jdbcUrl() + "&socketFactory=a.Missing", Kind.REJECTED, "correct the parameters");
            assertLoginFails(database.url() + "?require_auth=md5", Kind.REJECTED, "correct the parameters");
            assertLoginFails(database.at(FreePort.next()).url(), Kind.UNAVAILABLE, "refused");
        } finally {
            driver.removeHandler(handler);
            driver.setLevel(null);
            handler.close();
        }
        assertThat(output.toString(StandardCharsets.UTF_8))
                .contains("Connecting with URL")
                .doesNotContain(TestPostgres.PASSWORD);
    }

    @Test
    void logsInBehindAFirstHostThatNeverAnswers() throws SQLException {
        URI uri = URI.create(database.url());
        List<String> hosts = List.of("127.0.0.1:" + DistantSockets.SILENT_PORT, uri.getHost() + ":" + uri.getPort());
        String parameters = "?connect_timeout=1&socketFactory=" + DistantSockets.class.getName();
        Login login =
                new Login(hosts, uri.getPath().substring(1), new PostgresUrl(uri + parameters).properties(), null);
        try (Connection connection = login.open()) {
            assertThat(connection.isValid(0)).isTrue();
        }
    }

    private void assertLoginFails(String url, Kind kind, String text) {
        assertThat(failure(kind, clients.of(url).open())).contains(text).doesNotContain(TestPostgres.PASSWORD);
    }

    @Test
    void readsThePasswordFileForEachConnection(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("password");
        String url = database.url().replace(":" + TestPostgres.PASSWORD, "");
        SharedLog log = clients.add(
                new PostgresProvider().of(url, file.toString(), "quorate", true).connect());
        assertThat(failure(Kind.REJECTED, log.open())).contains(file.toString());
        Files.writeString(file, "one\ntwo\n");
        assertThat(failure(Kind.REJECTED, log.open())).contains("several lines");
        Files.writeString(file, TestPostgres.PASSWORD + " \n");
        assertThat(failure(Kind.REJECTED, log.open())).contains("white space");
        Files.writeString(file, TestPostgres.PASSWORD, StandardCharsets.UTF_16);
        assertThat(failure(Kind.REJECTED, log.open())).contains("as UTF-8");
        Files.writeString(file, "\ufeff" + TestPostgres.PASSWORD + "\r\n\r\n");
        await(log.open());
        database.sql("ALTER ROLE CURRENT_USER PASSWORD 'next one'");
        Files.writeString(file, "next one");
        log.reconnect();
        assertThat(await(append(log)).appended()).isEqualTo(1);
    }

    @Test
    void runsNoTimeoutWhileTheCallerAppliesAnAnswer() {
        Lane lane = new Lane("test", database::connect, 60_000);
        Lane.Work<Integer> backend = session -> session.query("SELECT pg_backend_pid()", row -> row.getInt(1));
        CompletableFuture<Boolean> subscribed = new CompletableFuture<>();
        try {
            CompletableFuture<Integer> first = lane.submit(session -> await(subscribed) ? backend.run(session) : 0);
            CompletableFuture<Integer> second = first.thenCompose(answer -> {
                CompletableFuture<Integer> queued = lane.submit(backend);
                for (int tick = 0; tick < 3 * Lane.TICKS_PER_TIMEOUT; tick++) {
                    lane.tick();
                }
                return queued;
            });
            subscribed.complete(true);
            assertThat(await(second)).isEqualTo(await(first));
        } finally {
            lane.abort(true);
        }
    }

    @Test
    void commitsOnItsOwnThreadsIfThePoolHasNoAutocommit() {
        List<String> threads = new CopyOnWriteArrayList<>();
        Connector pool = () -> {
            threads.add(Thread.currentThread().getName());
            Connection connection = database.connect();
            connection.setAutoCommit(false);
            connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            return connection;
        };
        await(append(clients.open(PostgresDatabase.reachedBy(pool, "").connect())));
        assertThat(head(clients.open(database))).isEqualTo(1);
        assertThat(threads).isNotEmpty().allMatch(name -> name.startsWith("quorate-database-"));
    }

    @Test
    void opensFourConnectionsAndReplacesAndClosesThemAll() {
        SharedLog log = clients.open(database);
        log.listen(row -> {});
        for (int round = 1; round <= 2; round++) {
            await(append(log));
            assertThat(head(log)).isEqualTo(round);
            database.await("SELECT count(*) = 4" + OURS);
            String pids = database.sql("SELECT array_agg(pid)" + OURS);
            log.reconnect();
            database.await("SELECT count(*) = 0" + OURS + " AND pid = ANY('" + pids + "')");
        }
        log.close();
        database.await("SELECT count(*) = 0" + OURS);
    }

    @Test
    void leavesNoStateInTheSessionsOfAPooler() {
        Database pooled = server.pooled(database);
        SharedLog log = clients.open(pooled);
        log.listen(row -> {});
        for (int i = 0; i < 10; i++) {
            await(append(log));
        }
        for (int i = 0; i < 8; i++) { // the pooler takes its backends in turn
            assertThat(pooled.sql("""
                    SELECT pg_listening_channels() UNION SELECT name FROM pg_prepared_statements
                    UNION SELECT name FROM pg_settings WHERE setting <> reset_val AND source = 'session'
                      AND name NOT IN ('application_name', 'DateStyle', 'TimeZone', 'extra_float_digits')""")).isEmpty();
        }
    }

    @Test
    void sendsNoNotificationsIfTheyAreOff() throws SQLException {
        SharedLog silent = clients.open(
                PostgresDatabase.of(database.url()).withNotifications(false).connect());
        try (Connection connection = database.connect()) {
            Session listener = new Session(connection);
            listener.execute("LISTEN quorate_" + database.sql("SELECT id FROM quorate.store"));
            await(append(silent));
            await(append(clients.open(database)));
            assertThat(listener.awaitNotifications(60_000)).containsExactly("2");
        }
    }

    @Test
    void blocksNoOtherClientWhenFrozenWithinACall() throws IOException {
        SharedLog other = clients.open(database);
        String identity = identity(other);
        try (FreezingProxy proxy = new FreezingProxy(server.port())) {
            SharedLog frozen =
                    clients.open(PostgresDatabase.of(database.at(proxy.port()).url())
                            .withNotifications(false)
                            .connect());
            Position first = await(append(frozen)).rows().get(0).position();
            proxy.freezeNext();
            CompletableFuture<Tail> appending = frozen.append(identity, first, DATA, false);
            database.await("SELECT max(n) = 2 FROM quorate.log");
            proxy.freezeNext();
            CompletableFuture<Boolean> publishing = frozen.publish(identity, new StoredSnapshot(1, first, 0, DATA));
            database.await("SELECT count(*) = 1 FROM quorate.snapshot");
            assertThat(await(append(other)).rows()).hasSize(3);
            frozen.close();
            failure(Kind.UNAVAILABLE, appending);
            failure(Kind.UNAVAILABLE, publishing);
        }
    }

    @Test
    void appendsAgainWhileTheBackendOfADeadConnectionRemains() throws IOException {
        database.createStore(2);
        try (FreezingProxy proxy = new FreezingProxy(server.port())) {
            SharedLog log =
                    clients.open(PostgresDatabase.of(database.at(proxy.port()).url())
                            .withNotifications(false)
                            .connect(2000));
            String identity = await(append(log)).server().identity();
            proxy.freezeNext();
            failure(Kind.UNAVAILABLE, log.append(identity, Position.ORIGIN, DATA, false));
            database.await("SELECT count(*) = 1" + OURS + " AND xact_start < now() - interval '2 s'");

            assertThat(failure(Kind.UNAVAILABLE, append(log)))
                    .contains("backend ", "waiting for Client")
                    .doesNotContain("standby");
            assertThat(await(append(log)).rows()).hasSize(3);
        }
    }

    @Test
    void asksPgpoolToSendEachQueryToThePrimary() {
        SharedLog log = clients.open(database);
        await(append(log));
        head(log);

        assertThat(database.sql("SELECT bool_and(starts_with(query, '/*NO LOAD BALANCE*/'))" + OURS))
                .isEqualTo("t");
    }

    @Test
    void namesTheBackendThatHoldsALock() throws SQLException {
        SharedLog log = clients.open(database);
        try (Connection blocker = database.connect()) {
            new Session(blocker).execute("BEGIN; LOCK quorate.log IN SHARE MODE");
            assertThat(failure(Kind.UNAVAILABLE, append(log)))
                    .contains(
                            "lock timeout",
                            "backend " + blocker.unwrap(PGConnection.class).getBackendPID());
        }
        assertThat(await(append(log)).appended()).isEqualTo(1);
    }

    @Test
    void replacesConnectionsThatHangInAReadOrAWrite() throws IOException {
        String identity = identity(clients.open(database));
        try (FreezingProxy proxy = new FreezingProxy(server.port())) {
            SharedLog log = clients.open(
                    PostgresDatabase.of(database.at(proxy.port()).url()).connect(2000));
            assertThat(head(log)).isZero();
            proxy.freezeNext();
            failure(Kind.UNAVAILABLE, log.read(Position.ORIGIN));
            proxy.freezeNext();
            assertThat(failure(Kind.UNAVAILABLE, log.putPart(identity, 1, 0, Bytes.wrap(new byte[32 << 20]))))
                    .contains("has not answered");
            await(append(log));
            assertThat(head(log)).isEqualTo(1);
        }
    }

    @Test
    void readsARowThatTakesLongerThanTheLimitOfACall() throws IOException {
        SharedLog near = clients.open(database);
        Bytes large = Bytes.wrap(new byte[800_000]);
        await(near.append(Clients.identity(near), Position.ORIGIN, large, true));
        try (SlowRelay link = new SlowRelay("tcp://127.0.0.1:" + server.port(), 200_000)) {
            int port = URI.create(link.url()).getPort();
            SharedLog far =
                    clients.open(PostgresDatabase.of(database.at(port).url()).connect(2000));
            assertThat(await(far.read(Position.ORIGIN)).rows()).hasSize(1);
        }
    }
}
