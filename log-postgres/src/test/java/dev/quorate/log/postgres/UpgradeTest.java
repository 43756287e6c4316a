/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static dev.quorate.log.postgres.Clients.DATA;
import static dev.quorate.log.postgres.Clients.append;
import static dev.quorate.log.postgres.Clients.identity;
import static dev.quorate.raft.spi.contract.SharedLogContract.assertAllCallsFail;
import static dev.quorate.raft.spi.contract.SharedLogContract.await;
import static dev.quorate.raft.spi.contract.SharedLogContract.failure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The upgrade of a store to format 2, by a client or by hand. */
@Tag("slow")
class UpgradeTest {
    private static final String UPGRADE = Schema.script("upgrade-2.sql");
    private static final int STAMPED = DATA.length() + Long.BYTES;
    private static final String ROUTINES = " FROM pg_proc WHERE pronamespace = to_regnamespace('quorate')";
    private static final String BODIES = "SELECT md5(string_agg(prosrc, '' ORDER BY oid))" + ROUTINES;

    private final TestPostgres server = TestPostgres.shared();
    private final Database database = server.createDatabase();

    @AutoClose
    private final Clients clients = new Clients();

    /** Runs a statement as a client of format 1 sends it, with # for the store's ID. Returns its SQLSTATE. */
    private String oldCall(String sql) {
        try (Connection connection = database.connect()) {
            new Session(connection).execute(sql.replace("#", database.sql("SELECT id FROM quorate.store")));
            return "00000";
        } catch (SQLException e) {
            return String.valueOf(e.getSQLState());
        }
    }

    @Test
    void rejectsEveryCallOfFormat1() {
        String identity = identity(clients.open(database));
        List<String> calls = List.of(
                "SELECT quorate.state_v1(0)",
                "SELECT quorate.read_v1(#, 0, '')",
                "SELECT quorate.catalog_v1(#)",
                "SELECT quorate.part_v1(#, 1, 0)",
                "CALL quorate.append_v1(#, 0, '', '@', 1, '')",
                "CALL quorate.put_part_v1(#, '@', 1, 0, '')",
                "CALL quorate.publish_v1(#, '@', 0, '', 1, 0, '')",
                "CALL quorate.restore_v1(#, '@', '', 1, 0, '')",
                "CALL quorate.prune_v1(#, '@', 0)");

        assertThat(calls).map(sql -> oldCall(sql.replace("@", identity))).containsOnly("QS003");
    }

    @Test
    void isLeftToTheOwnerAndKeepsTheGrants() {
        String role = server.createRole();
        database.createStore(1);
        database.sql("""
                REVOKE ALL ON ALL ROUTINES IN SCHEMA quorate FROM PUBLIC; GRANT USAGE ON SCHEMA quorate TO #;
                GRANT SELECT, INSERT, DELETE ON ALL TABLES IN SCHEMA quorate TO #;
                GRANT EXECUTE ON ALL ROUTINES IN SCHEMA quorate TO #""".replace("#", role));
        String grants = "SELECT array_agg((oid, proowner, proacl) ORDER BY oid)" + ROUTINES;
        String before = database.sql(grants);
        SharedLog log = clients.of(database.as(role).url());
        Path dump = server.dump(database);
        assertThat(failure(Kind.REJECTED, log.open()))
                .contains("has format 1", "owner", "upgrade-2.sql")
                .doesNotContain("CREATE");

        server.psql(database.as("postgres"), UPGRADE.replace("\n", "\r\n"));
        assertThat(database.sql(grants)).isEqualTo(before);
        await(log.open());
        String identity = await(append(log)).server().identity();

        server.restore(dump, database, "--clean", "--single-transaction");
        assertAllCallsFail(Kind.UNUSABLE, log, identity);
        assertThat(failure(Kind.UNUSABLE, log.read(Position.ORIGIN))).contains("has format 1", "upgrade-2.sql");
        database.upgradeStore();
        assertThat(await(append(log)).appended()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"read committed", "serializable"})
    void isRunByClientsThatOpenTheStoreAtOnce(String isolation) throws SQLException {
        database.createStore(1);
        database.sql("ALTER ROLE CURRENT_USER SET default_transaction_isolation = '" + isolation + "'");
        SharedLog log = clients.of(database.url());
        try (Connection connection = database.connect()) {
            Session other = new Session(connection);
            other.execute("BEGIN;" + UPGRADE);
            String sql = "SELECT current_setting('enable_seqscan') || ' ' || current_setting('synchronous_commit')";
            String settings = other.query(sql, row -> row.getString(1));
            assertThat(settings).as("the settings for the rest of a migration").isEqualTo("on on");
            CompletableFuture<Long> opening = log.open();
            database.await(Clients.WAITERS + 1);
            other.execute("COMMIT");
            await(opening);
        }
        assertThat(await(append(log)).rows()).map(row -> row.data().length()).containsExactly(STAMPED);
    }

    /** Format 1 may be a server from before a move, which an instance recognizes only by its identity. */
    @Test
    void isRunByANewClientButByNoRunningOne() {
        database.createStore(1);
        Path dump = server.dump(database);
        SharedLog log = clients.open(database);
        Runnable restoreData = () -> database.sql("UPDATE quorate.store SET format = 1");
        Runnable restoreAll = () -> server.restore(dump, database, "--clean", "--single-transaction");
        for (Runnable restore : List.of(restoreAll, restoreData)) {
            String before = identity(log);
            restore.run();
            assertAllCallsFail(Kind.UNUSABLE, log, before);
            assertThat(failure(Kind.UNUSABLE, log.read(Position.ORIGIN))).contains("format 1 again", "former server");
            assertThat(database.sql("SELECT format FROM quorate.store")).isEqualTo("1");

            assertThat(identity(clients.open(database))).isNotEqualTo(before);
            assertThat(await(log.append(before, Position.ORIGIN, DATA, false)).appended())
                    .isZero();
            assertThat(await(append(log)).rows())
                    .isNotEmpty()
                    .allMatch(row -> row.data().length() == STAMPED);
        }
    }

    @Test
    void isNotAdvisedForAnIncompleteStoreOrAnotherOne() {
        database.createStore(1);
        Path dump = server.dump(database);
        SharedLog log = clients.open(database);
        database.sql("DROP SCHEMA quorate CASCADE");
        server.restore(dump, database, "--section=pre-data", "--section=data");
        assertThat(failure(Kind.UNUSABLE, log.read(Position.ORIGIN))).contains("no complete store");
        assertThat(failure(Kind.UNUSABLE, clients.of(database.url()).open())).contains("no complete store");

        database.sql("DROP SCHEMA quorate CASCADE");
        database.createStore(1);
        assertThat(failure(Kind.UNUSABLE, log.read(Position.ORIGIN))).contains("another store", "last copy");
        assertThat(database.sql("SELECT format FROM quorate.store")).isEqualTo("1");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DROP SCHEMA quorate CASCADE         | tables or routines are missing
            DROP TABLE quorate.part             | tables or routines are missing
            DROP PROCEDURE quorate.append_v1    | tables or routines are missing
            DELETE FROM quorate.store           | has 0 rows
            DELETE FROM quorate.log             | lacks its last rows
            UPDATE quorate.store SET format = 3 | newer format 3
            """)
    void changesNothingButACompleteStore(String damage, String cause) {
        database.createStore(1);
        database.sql(damage);
        String before = database.sql(BODIES);

        assertThatThrownBy(database::upgradeStore).cause().hasMessageContaining(cause);
        assertThat(database.sql(BODIES)).isEqualTo(before);
    }

    @Test
    void appendsNothingThroughTheFormerProcedure() {
        database.createStore(1);
        String former = database.sql("SELECT pg_get_functiondef('quorate.append_v1'::regproc)");
        database.upgradeStore();
        SharedLog log = clients.open(database);
        String identity = identity(log);
        database.sql(former);

        assertThat(failure(Kind.UNUSABLE, log.append(identity, Position.ORIGIN, DATA, false)))
                .contains("routines of format 1", "upgrade-2.sql");
        database.upgradeStore();
        assertThat(await(append(log)).appended()).isEqualTo(1);
    }
}
