/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static dev.quorate.log.postgres.Clients.DATA;
import static dev.quorate.log.postgres.Clients.append;
import static dev.quorate.log.postgres.Clients.identity;
import static dev.quorate.raft.spi.contract.SharedLogContract.assertAllCallsFail;
import static dev.quorate.raft.spi.contract.SharedLogContract.await;
import static dev.quorate.raft.spi.contract.SharedLogContract.failure;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Pruned;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import dev.quorate.raft.spi.SharedLog.Tail;
import dev.quorate.raft.spi.SharedLogException.Kind;
import dev.quorate.raft.spi.contract.SharedLogContract;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The creation of a store, and tables that others have changed. */
@Tag("slow")
class SchemaTest {
    private final TestPostgres server = TestPostgres.shared();
    private final Database database = server.createDatabase();

    @AutoClose
    private final Clients clients = new Clients();

    @ParameterizedTest
    @ValueSource(strings = {"read committed", "serializable"})
    void createsOneStoreForTenInstancesAtOnce(String isolation) {
        database.sql("ALTER ROLE CURRENT_USER SET default_transaction_isolation = '" + isolation + "'");
        List<SharedLog> logs =
                Stream.generate(() -> clients.of(database.url())).limit(10).toList();
        List<CompletableFuture<Long>> opens = logs.stream().map(SharedLog::open).toList();
        assertThat(opens.stream().map(SharedLogContract::await).distinct()).hasSize(1);
        List<CompletableFuture<Tail>> appends =
                logs.stream().map(Clients::append).toList();
        assertThat(appends.stream().map(call -> await(call).appended()).distinct())
                .hasSize(10);
    }

    @Test
    void keepsStoresApartAndIgnoresTheSearchPath() {
        database.sql("CREATE SCHEMA AUTHORIZATION CURRENT_USER; CREATE TABLE log (n int); CREATE SCHEMA \"My-Store\"");
        PostgresDatabase place = PostgresDatabase.of(database.url());
        assertThat(await(append(clients.open(database))).appended()).isEqualTo(1);
        assertThat(await(append(clients.open(place.withSchema("My-Store").connect())))
                        .appended())
                .isEqualTo(1);
        assertThat(failure(
                        Kind.UNUSABLE,
                        clients.add(place.withSchema(database.user()).connect()).open()))
                .contains("unused schema");
        assertThat(database.sql("SELECT count(*) FROM pg_tables WHERE schemaname = user"))
                .isEqualTo("1");
    }

    @Test
    void runsOnTheShippedScriptWithTheNamedPrivileges() {
        String role = server.createRole();
        SharedLog log = clients.of(database.as(role).url());
        assertThat(failure(Kind.REJECTED, log.open())).contains("permission denied", "schema.sql", "upgrade-2.sql");
        assertThat(database.sql("SELECT to_regnamespace('quorate')")).isEqualTo("null");
        server.psql(database, (Schema.script("schema.sql") + Schema.script("upgrade-2.sql")).repeat(2));
        for (String grant : List.of("USAGE ON", "SELECT, INSERT ON ALL TABLES IN", "DELETE ON ALL TABLES IN")) {
            assertThat(failure(Kind.REJECTED, log.open())).contains("grant USAGE");
            database.sql("GRANT " + grant + " SCHEMA quorate TO " + role);
        }
        await(log.open());
        assertThat(await(append(log)).appended()).isEqualTo(1);
        assertThat(await(log.prune(identity(log), 0))).isEqualTo(Pruned.ALL);
    }

    @Test
    void writesNothingUntilARestoreIsComplete() {
        SharedLog log = clients.open(database);
        String before = await(append(log)).server().identity();
        Path dump = server.dump(database);
        database.sql("DROP SCHEMA quorate CASCADE");
        assertAllCallsFail(Kind.UNUSABLE, log, before);
        for (String section : List.of("pre-data", "data")) {
            server.restore(dump, database, "--section=" + section);
            assertAllCallsFail(Kind.UNUSABLE, log, before);
            failure(Kind.UNUSABLE, clients.of(database.url()).open());
        }
        server.restore(dump, database, "--section=post-data");
        assertThat(identity(log)).isNotEqualTo(before);
        assertThat(await(append(log)).appended()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DELETE FROM quorate.store                          | table store
            TRUNCATE quorate.log                               | last rows
            DELETE FROM quorate.log WHERE n = 1                | last rows
            DELETE FROM quorate.log WHERE n = 0                | no snapshot
            ALTER TABLE quorate.part DROP CONSTRAINT part_pkey | primary key
            UPDATE quorate.store SET format = 3                | upgrade Quorate
            """)
    void neitherWritesNorInitializesDamagedTables(String damage, String cause) {
        SharedLog log = clients.open(database);
        String identity = await(append(log)).server().identity();
        database.sql(damage);
        String content = "SELECT schema_to_xml('quorate', true, true, '')";
        String before = database.sql(content);
        assertAllCallsFail(Kind.UNUSABLE, log, identity);
        assertThat(failure(Kind.UNUSABLE, clients.of(database.url()).open())).contains(cause);
        assertThat(database.sql(content)).isEqualTo(before);
    }

    @Test
    void appendsNothingAcrossAHole() {
        SharedLog log = clients.open(database);
        await(append(log));
        await(append(log));
        database.sql("DELETE FROM quorate.log WHERE n = 1");
        assertThat(failure(Kind.UNUSABLE, log.read(Position.ORIGIN)))
                .containsSubsequence("snapshot save", "from a backup");
        failure(Kind.UNUSABLE, append(log));
        assertThat(database.sql("SELECT max(n) FROM quorate.log")).isEqualTo("2");
    }

    @Test
    void keepsTheIdentityThroughVacuumAndTimeZones() {
        String before = identity(clients.open(database));
        database.sql("VACUUM (FULL, FREEZE) quorate.store, quorate.log");
        Connector tokyo = () -> {
            Connection connection = database.connect();
            new Session(connection).execute("SET TIME ZONE 'Asia/Tokyo'");
            return connection;
        };
        assertThat(identity(clients.open(PostgresDatabase.reachedBy(tokyo, "").connect())))
                .isEqualTo(before);
    }

    @Test
    void prunesInSmallStepsAndNeverScansOrUpdatesTheLog() {
        SharedLog log = clients.open(database);
        String identity = identity(log);
        database.sql("VACUUM ANALYZE quorate.log, quorate.durable");
        await(append(log));
        database.sql("INSERT INTO quorate.log SELECT n, 'data', '' FROM generate_series(2, 5000) n;"
                + "INSERT INTO quorate.durable SELECT generate_series(2, 5000)");
        assertThat(await(append(log)).rows().size()).isBetween(1, 2000);
        for (int row : List.of(4999, 5000)) {
            await(log.publish(identity, new StoredSnapshot(row, new Position(row, DATA), 0, DATA)));
        }
        assertThat(Stream.generate(() -> await(log.prune(identity, 5000))).limit(20))
                .startsWith(Pruned.SOME, Pruned.SOME)
                .endsWith(Pruned.ALL);
        log.close();
        String tables = " FROM pg_stat_user_tables WHERE relname IN ('log', 'durable')";
        database.await("SELECT sum(n_tup_del) = 2 * 4999 AND sum(n_tup_ins) = 2 * 5002" + tables);
        assertThat(database.sql("SELECT sum(seq_tup_read + n_tup_upd)" + tables))
                .isEqualTo("0");
    }
}
