/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static dev.quorate.log.postgres.Clients.DATA;
import static dev.quorate.log.postgres.Clients.append;
import static dev.quorate.log.postgres.Clients.first;
import static dev.quorate.log.postgres.Clients.head;
import static dev.quorate.log.postgres.Clients.identity;
import static dev.quorate.raft.spi.contract.SharedLogContract.assertAllCallsFail;
import static dev.quorate.raft.spi.contract.SharedLogContract.await;
import static dev.quorate.raft.spi.contract.SharedLogContract.failure;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.raft.spi.LogDatabase;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Match;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Pruned;
import dev.quorate.raft.spi.SharedLog.Tail;
import dev.quorate.raft.spi.SharedLogException.Kind;
import dev.quorate.raft.spi.contract.FreePort;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Crashes, standbys and promotions. */
@Tag("slow")
class FailoverTest {
    private static final String WAITING = " FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND usename = user";

    @AutoClose
    private static TestPostgres server;

    private Database database;

    @AutoClose
    private final Clients clients = new Clients();

    @BeforeAll
    static void start() {
        server = TestPostgres.newest(
                "synchronous_commit = off", "wal_writer_delay = 10s", "client_min_messages = error");
    }

    @BeforeEach
    void createDatabase() {
        database = server.createDatabase();
    }

    @AfterEach
    void releaseWaitingCommits() {
        server.set("synchronous_standby_names", "");
    }

    /** The checkpointer activates this setting. */
    private static void requireAnAbsentStandby() {
        server.set("synchronous_standby_names", "absent");
        server.admin().sql("CHECKPOINT");
    }

    @Test
    void keepsAnAcknowledgedRowThroughACrashDespiteAsynchronousCommits() {
        SharedLog log = clients.open(database);
        String before = await(append(log)).server().identity();
        server.crash();
        failure(Kind.UNAVAILABLE, log.read(Position.ORIGIN));
        server.start();
        Tail tail = await(log.read(Position.ORIGIN));
        assertThat(tail.head()).isEqualTo(1);
        assertThat(tail.server().identity()).isNotEqualTo(before);
    }

    @Test
    void failsAnAppendWhoseWaitForTheStandbyIsCancelled() {
        SharedLog log = clients.open(database);
        requireAnAbsentStandby();
        CompletableFuture<Tail> waiting = append(log);
        database.await("SELECT count(*) = 1" + WAITING);
        assertThat(head(log)).isZero();
        String link = database.sql("SELECT encode(link, 'hex') FROM quorate.log WHERE n = 1");
        Position inserted = new Position(1, Bytes.wrap(HexFormat.of().parseHex(link)));
        assertThat(await(log.read(inserted)).match()).isEqualTo(Match.PRESENT);
        database.sql("SELECT pg_cancel_backend(pid)" + WAITING);
        assertThat(failure(Kind.UNAVAILABLE, waiting)).contains("canceling wait for synchronous replication");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void leavesOneBackendAndNoVisibleRowWhileTheStandbyIsAway(boolean pooled) {
        clients.open(database);
        database.sql("ALTER ROLE CURRENT_USER SET statement_timeout = '2s'");
        String url = (pooled ? server.pooled(database) : database).url();
        SharedLog log = clients.open(PostgresDatabase.of(url).connect(3000));
        requireAnAbsentStandby();
        failure(Kind.UNAVAILABLE, append(log));
        for (int i = 0; i < 5; i++) {
            assertThat(failure(Kind.UNAVAILABLE, append(log))).contains("synchronous standby");
        }
        assertThat(failure(Kind.UNAVAILABLE, clients.of(url).open())).contains("synchronous standby");
        await(log.putPart(identity(log), 1, 0, DATA));
        assertThat(await(log.prune(identity(log), 0))).isEqualTo(Pruned.ALL);
        assertThat(database.sql("SELECT count(*)" + WAITING)).isEqualTo("1");
        assertThat(head(log)).isZero();

        releaseWaitingCommits();
        database.await("SELECT count(*) = 0 FROM pg_locks WHERE locktype = 'advisory'");
        assertThat(await(append(log)).appended()).isEqualTo(2);
    }

    @Test
    void assumesADeadConnectionOnceIfItCannotSeeWhatItsBackendWaitsFor() {
        Database member = database.as(server.createRole());
        server.admin().sql("GRANT " + database.user() + " TO " + member.user());
        member.sql("ALTER ROLE CURRENT_USER SET role = " + database.user());
        SharedLog log = clients.open(PostgresDatabase.of(member.url()).connect(2000));
        requireAnAbsentStandby();
        for (int i = 0; i < 6; i++) {
            failure(Kind.UNAVAILABLE, append(log));
        }

        assertThat(server.admin().sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"))
                .isEqualTo("2");
    }

    @Test
    void leavesADeposedPrimaryAndDoesNotReturnAfterItsRestart() {
        try (TestPostgres standby = server.standby(true)) {
            String url = database.at(standby.port()).url().replace("@", "@127.0.0.1:" + server.port() + ",")
                    + "?hostRecheckSeconds=0";
            SharedLog log = clients.open(PostgresDatabase.of(url).connect(3000));
            await(append(log));
            assertThat(await(log.inspect()).hidesTimeline()).isFalse();
            assertThat(await(log.inspect()).synchronousStandby()).isTrue();

            standby.promote();
            failure(Kind.UNAVAILABLE, append(log));
            assertThat(failure(Kind.UNAVAILABLE, append(log))).contains("promoted", "waiting for SyncRep");
            assertThat(await(append(log)).appended()).isEqualTo(2);
            String promoted = identity(log);
            assertThat(identity(clients.open(clients.of(url)))).isEqualTo(promoted);

            server.crash();
            SharedLog later = clients.open(clients.of(url));
            await(append(later));
            server.start();
            later.reconnect();
            assertThat(failure(Kind.UNUSABLE, later.read(Position.ORIGIN)))
                    .contains("timeline 1", "timeline 2", "restored it on purpose");
            assertThat(identity(later)).isEqualTo(promoted);

            standby.stop();
            later.reconnect();
            failure(Kind.UNUSABLE, later.catalog());
            failure(Kind.UNUSABLE, later.append(promoted, Position.ORIGIN, DATA, false));
        }
    }

    private String urlOf(TestPostgres first, TestPostgres second) {
        return database.at(second.port()).url().replace("@", "@127.0.0.1:" + first.port() + ",");
    }

    /** PgBouncer greets each client with the settings of its first connection to the server. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void findsThePromotedPrimaryBehindPoolersThatReportFormerRoles(boolean formerAnswers) {
        clients.open(database);
        Database former = server.pooled(database);
        try (TestPostgres standby = server.standby(false)) {
            int first = formerAnswers ? former.port() : FreePort.next();
            String url = standby.pooled(database).url().replace("@", "@127.0.0.1:" + first + ",");
            standby.promote();
            database.sql("ALTER ROLE CURRENT_USER SET default_transaction_read_only = on");
            server.admin()
                    .sql("SELECT count(pg_terminate_backend(pid, 60000)) FROM pg_stat_activity WHERE usename = '"
                            + database.user() + "'");

            assertThat(await(append(clients.open(clients.of(url)))).appended()).isOne();
            assertThat(head(clients.open(database.at(standby.port())))).isOne();
        }
    }

    @Test
    void followsAnAddressThatMovesLongAfterThePromotion() {
        PGSimpleDataSource address = new PGSimpleDataSource();
        address.setUrl(database.jdbcUrl());
        SharedLog log = clients.open(PostgresDatabase.of(address).connect(3000));
        String former = identity(log);
        try (TestPostgres standby = server.standby(true)) {
            standby.promote();
            failure(Kind.UNAVAILABLE, append(log));
            assertThat(failure(Kind.UNAVAILABLE, append(log))).contains("promoted");

            address.setUrl(database.at(standby.port()).jdbcUrl());
            assertThat(await(append(log)).server().identity()).isNotEqualTo(former);
        }
    }

    @Test
    void passesTheTimelinesOnToTheNextClientOfAnInstance() {
        clients.open(database);
        PGSimpleDataSource address = new PGSimpleDataSource();
        LogDatabase pinned = PostgresDatabase.of(address).pinned();
        try (TestPostgres standby = server.standby(false)) {
            standby.promote();
            address.setUrl(database.at(standby.port()).jdbcUrl());
            await(append(clients.open(pinned.connect())));
        }
        address.setUrl(database.jdbcUrl());

        assertThat(failure(Kind.UNUSABLE, clients.open(pinned.connect()).catalog()))
                .contains("timeline 1", "timeline 2");
        address.setDatabaseName("absent"); // which would fail a first startup
        failure(Kind.UNUSABLE, clients.add(pinned.connect()).open());
    }

    @Test
    void comparesTheTimelinesOfAllHostsBeforeTheFirstWrite() {
        SharedLog former = clients.open(database);
        try (TestPostgres promoted = server.standby(false)) {
            promoted.promote();
            await(append(clients.open(clients.of(urlOf(server, promoted)))));
            assertThat(head(clients.open(database.at(promoted.port())))).isOne();

            try (TestPostgres follower = promoted.standby(false)) {
                SharedLog log = clients.open(clients.of(urlOf(server, follower)));
                assertThat(failure(Kind.UNUSABLE, log.catalog())).contains("timeline 1", "timeline 2");
            }
            assertThat(head(former)).isZero();
        }
    }

    @Test
    void reportsTheCauseOfAnEarlierHostIfTheLastOneIsDown() {
        try (TestPostgres standby = server.standby(false)) {
            standby.stop();
            String url = database.at(standby.port()).url().replace("@", "wrong@127.0.0.1:" + server.port() + ",");

            assertThat(failure(Kind.REJECTED, clients.of(url).open())).contains("password authentication failed");
        }
    }

    @Test
    void worksOnAServerThatHidesItsTimeline() {
        database.as("postgres").sql("REVOKE EXECUTE ON FUNCTION pg_control_system FROM PUBLIC");

        SharedLog log = clients.open(clients.of(urlOf(server, server)));
        assertThat(await(append(log)).appended()).isEqualTo(1);
        assertThat(await(log.inspect()).hidesTimeline()).isTrue();
    }

    @Test
    void rejectsAStandbyAndSeesTheLossAfterItsPromotion() {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(database.jdbcUrl());
        SharedLog log = clients.open(PostgresDatabase.of(source).connect());
        try (TestPostgres standby = server.standby(true)) {
            String before = await(append(log)).server().identity();
            assertThat(failure(
                            Kind.REJECTED,
                            clients.of(database.at(standby.port()).url()).open()))
                    .contains("standby", "primary");
            String standbys = database.at(standby.port()).url().replace("@", "@localhost:" + standby.port() + ",");
            assertThat(failure(Kind.UNAVAILABLE, clients.of(standbys).open())).contains("promote a standby");
            await(clients.of(database.url().replace("@", "@127.0.0.1:" + standby.port() + ","))
                    .open());
            source.setUrl(database.at(standby.port()).jdbcUrl());
            log.reconnect();
            assertAllCallsFail(Kind.REJECTED, log, before);

            standby.promote();
            releaseWaitingCommits();
            Position lost = await(append(clients.open(database))).rows().get(1).position();
            assertThat(identity(log)).isNotEqualTo(before);
            assertThat(await(log.read(first(clients.open(database)))).match()).isEqualTo(Match.PRESENT);
            assertThat(await(log.read(lost)).match()).isEqualTo(Match.LOST);
        }
    }
}
