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

import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Pruned;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import dev.quorate.raft.spi.SharedLog.Tail;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tables that an administrator rewrites, renames, copies or restricts. */
@Tag("slow")
class TablesTest {
    private final TestPostgres server = TestPostgres.shared();
    private final Database database = server.createDatabase();

    @AutoClose
    private final Clients clients = new Clients();

    /** As pg_repack does, gives a table a new file whose last rows a waiting call cannot see. */
    private <T> T duringARewrite(String table, String lastRows, Supplier<CompletableFuture<T>> call)
            throws SQLException {
        // The last rows leave the table first, and return in the transaction that swaps the file.
        database.sql(("CREATE TABLE late AS WITH gone AS (DELETE FROM quorate.# WHERE " + lastRows
                        + " RETURNING *) TABLE gone")
                .replace("#", table));
        try (Connection connection = database.connect()) {
            Session repack = new Session(connection);
            repack.execute("BEGIN; CLUSTER quorate.# USING #_pkey; INSERT INTO quorate.# TABLE late; DROP TABLE late"
                    .replace("#", table));
            CompletableFuture<T> waiting = call.get();
            database.await(Clients.WAITERS + 1);
            repack.execute("COMMIT");
            return await(waiting);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"read committed", "serializable"})
    void retriesEachCallThatWaitedForARewrite(String isolation) throws SQLException {
        database.createStore(2);
        database.sql("ALTER ROLE CURRENT_USER SET default_transaction_isolation = '" + isolation + "'");
        SharedLog log = clients.open(database);
        String identity = await(append(log)).server().identity();
        Position first = first(log);
        Supplier<CompletableFuture<Tail>> read = () -> log.read(first);
        Supplier<CompletableFuture<Tail>> append = () -> log.append(identity, first, DATA, false);
        StoredSnapshot snapshot = new StoredSnapshot(1, first, 1, DATA);
        await(log.putPart(identity, 1, 0, DATA));

        assertThat(duringARewrite("durable", "n > 0", read).head()).isEqualTo(1);
        assertThat(duringARewrite("log", "n > 0", read).head()).isEqualTo(1);
        assertThat(duringARewrite("log", "n > 0", append).appended()).isEqualTo(2);
        database.sql("DELETE FROM quorate.durable WHERE n = 2"); // as if that append were still in flight
        assertThat(duringARewrite("log", "n > 1", append).appended()).isEqualTo(3);
        assertThat(duringARewrite("part", "true", () -> log.part(1, 0))).isEqualTo(DATA);
        assertThat(duringARewrite("part", "true", () -> log.publish(identity, snapshot)))
                .isTrue();
        assertThat(duringARewrite("part", "true", () -> log.prune(identity, 1))).isEqualTo(Pruned.ALL);
        assertThat(duringARewrite("snapshot", "true", log::catalog).snapshots()).containsExactly(snapshot);
        assertThat(duringARewrite("store", "true", read).head()).isEqualTo(3);
    }

    @Test
    void rejectsARenamedSchemaUntilItsRoutinesFollow() {
        database.createStore(2);
        Path dump = server.dump(database);
        SharedLog live = clients.open(database);
        await(append(live));
        database.sql("ALTER SCHEMA quorate RENAME TO kept");
        SharedLog kept = clients.add(
                PostgresDatabase.of(database.url()).withSchema("kept").connect());
        String alone = failure(Kind.UNUSABLE, kept.open());
        server.restore(dump, database);
        assertThat(failure(Kind.UNUSABLE, kept.open()))
                .isEqualTo(alone)
                .contains("\"kept\" was renamed", "tables of \"quorate\"", "postgresql-upgrade-2.sql");

        server.psql(
                database,
                new Schema("kept").qualify(Schema.script("upgrade-2.sql")).repeat(2));
        await(kept.open());
        assertThat(await(append(kept)).appended()).isEqualTo(2);
        assertThat(head(live)).isZero();
        assertThat(database.sql("SELECT count(*) FROM pg_proc"
                        + " WHERE pronamespace = 'kept'::regnamespace AND prosrc ~ 'quorate'"))
                .isEqualTo("0");

        String identity = identity(kept);
        database.sql("ALTER SCHEMA kept RENAME TO aside; ALTER SCHEMA quorate RENAME TO kept");
        server.restore(dump, database);
        assertThat(failure(Kind.UNUSABLE, kept.read(Position.ORIGIN))).isEqualTo(alone);
        assertThat(failure(Kind.UNUSABLE, kept.append(identity, Position.ORIGIN, DATA, false)))
                .isEqualTo(alone);
        database.sql("DROP SCHEMA kept CASCADE; ALTER SCHEMA aside RENAME TO kept");
        assertThat(List.of(head(live), head(kept))).containsExactly(0L, 2L);
    }

    @Test
    void namesRowLevelSecurityUnlessAPolicyShowsAllRows() {
        database.createStore(2);
        SharedLog log = clients.open(database);
        await(log.putPart(identity(log), 1, 0, DATA));
        for (String table : List.of("store", "log", "durable", "snapshot", "part")) {
            database.sql("ALTER TABLE quorate." + table + " ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY");
            assertThat(failure(Kind.REJECTED, log.part(1, 0)))
                    .isEqualTo(failure(Kind.REJECTED, clients.of(database.url()).open()))
                    .contains("row-level security", ": " + table + ";")
                    .doesNotContain("backup");
            database.sql("CREATE POLICY rows ON quorate." + table + " USING (true)");
            assertThat(await(log.part(1, 0))).isEqualTo(DATA);
        }
        String identity = await(append(log)).server().identity();
        database.sql("ALTER POLICY rows ON quorate.log USING (false)");
        assertAllCallsFail(Kind.REJECTED, log, identity);
        database.sql("ALTER TABLE quorate.log DISABLE ROW LEVEL SECURITY");
        assertThat(await(append(log)).appended()).isEqualTo(2);
    }

    @Test
    void givesACopyFromATemplateAnotherIdentity() {
        database.createStore(2);
        Database copy = new Database(database.port(), database.name() + "_copy", database.user());
        server.admin().sql("CREATE DATABASE " + copy.name() + " TEMPLATE " + database.name());

        assertThat(identity(clients.open(copy))).isNotEqualTo(identity(clients.open(database)));
    }
}
