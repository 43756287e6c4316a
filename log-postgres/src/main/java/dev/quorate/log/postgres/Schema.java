/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.raft.spi.SharedLogException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The schema of one store. In all SQL, {@code "quorate"} stands for its name. */
final class Schema {
    private static final System.Logger LOG = System.getLogger(PostgresDatabase.class.getName());
    private static final int TABLES = 5;

    /** Reads only the catalog, which needs no privilege. */
    private static final String SURVEY = """
            SELECT pg_is_in_recovery(), current_setting('transaction_read_only')::boolean, count(c.oid),
              EXISTS (SELECT FROM pg_proc WHERE pronamespace = to_regnamespace('"quorate"') AND proname = 'admit_v1'),
              string_agg(c.relname, ', ') FILTER (WHERE NOT (has_table_privilege(c.oid, 'SELECT')
                AND (c.relname = 'store' OR has_table_privilege(c.oid, 'INSERT') AND has_table_privilege(c.oid, 'DELETE'))))
            FROM pg_class c
            WHERE c.relnamespace = to_regnamespace('"quorate"') AND c.relname IN ('store', 'log', 'durable', 'snapshot', 'part')""";

    /** The backends that have held one of the store's locks for a while. Other roles hide their times. */
    private static final String HOLDERS = """
            SELECT string_agg(DISTINCT 'backend ' || pid || ' (' || concat_ws(', ', usename, nullif(application_name, ''), 'waiting for ' || wait_event) || ')', ', ')
            FROM pg_locks l JOIN pg_stat_activity a USING (pid) JOIN pg_class c ON c.oid IN (l.relation, l.classid)
            WHERE granted AND datname = current_database() AND c.relnamespace = to_regnamespace('"quorate"')
              AND coalesce(xact_start < now() - interval '2 s', true) AND\s""";

    private final String quoted;

    Schema(String name) {
        quoted = '"' + name + '"';
    }

    String qualify(String sql) {
        return sql.replace("\"quorate\"", quoted);
    }

    static String script(String name) {
        try (InputStream in = Objects.requireNonNull(Schema.class.getResourceAsStream(name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns one statement that creates a store. It upgrades no store that another transaction has created. */
    private static String creation() {
        return "DO $new$ BEGIN\n" + script("schema.sql")
                + "IF (SELECT xmin FROM \"quorate\".store) = pg_current_xact_id()::xid THEN\n"
                + script("upgrade-2.sql") + "END IF; END $new$";
    }

    /** Returns one statement that upgrades a store. The first stores of format 1 lack the routine for restores. */
    private static String migration() {
        String schema = script("schema.sql");
        int start = schema.indexOf("CREATE PROCEDURE \"quorate\".restore_v1");
        return "DO $old$ BEGIN PERFORM pg_advisory_xact_lock(hashtextextended('\"quorate\"', 0));\n"
                + "IF to_regproc('\"quorate\".restore_v1') IS NULL THEN\n"
                + schema.substring(start, schema.indexOf("CREATE PROCEDURE", start + 1)) + "END IF;\n"
                + script("upgrade-2.sql") + "END $old$";
    }

    /**
     * Checks the server and the privileges. If no part of the store exists, creates it, or fails, if possible with
     * {@code absent}.
     */
    void prepare(Session session, boolean creates, @Nullable SharedLogException absent) throws SQLException {
        if (!exists(session)) {
            if (!creates) {
                throw KnownStore.lost("the schema " + quoted + " no longer holds a store");
            } else if (absent != null) {
                throw absent;
            }
            try {
                session.execute(qualify(creation()));
                LOG.log(
                        System.Logger.Level.INFO,
                        "the schema " + quoted + " held no store, so an empty one was created");
            } catch (SQLException e) {
                // Above READ COMMITTED, the script does not see a store that was created while it waited for its lock.
                if (!String.valueOf(e.getSQLState()).matches("42P0[67]|23505") || !exists(session)) {
                    throw e;
                }
            }
        }
        // Fail while commits wait for a standby, or each restart of an instance would add a waiting backend.
        String waiting = holders(session, "wait_event = 'SyncRep'");
        if (!waiting.isEmpty()) {
            throw new SQLException("commits wait for a synchronous standby: " + waiting, "QW001");
        }
    }

    /** Upgrades a store of format 1 in one transaction, which only the owner of its tables and routines may do. */
    void upgrade(Session session) throws SQLException {
        try {
            session.execute(qualify(migration()));
            LOG.log(System.Logger.Level.INFO, "the store in the schema " + quoted + " was upgraded to format 2");
        } catch (SQLException e) {
            if ("42501".equals(e.getSQLState())) {
                throw new SQLException(
                        "the store in the schema " + quoted + " has format 1, and this role cannot upgrade it: "
                                + Failures.of(e).getMessage(),
                        "QS008");
            } else if (!"40001".equals(e.getSQLState())) { // above READ COMMITTED, another client has come first
                throw e;
            }
        }
    }

    private boolean exists(Session session) throws SQLException {
        return session.query(qualify(SURVEY), row -> {
            if (row.getBoolean(2)) {
                throw new SQLException(
                        row.getBoolean(1)
                                ? "the database server is a standby"
                                : "the database is read-only (default_transaction_read_only)",
                        "25006");
            }
            int tables = row.getInt(3);
            if (tables == 0 && !row.getBoolean(4)) { // pg_restore begins with the routines, in the order of their names
                return false;
            } else if (tables < TABLES) {
                throw new SQLException(
                        "the schema " + quoted + " holds no complete store: it has " + tables
                                + " of the tables store, log, durable, snapshot and part",
                        "QS001");
            } else if (row.getString(5) != null) {
                throw new SQLException(
                        "permission denied for these tables in the schema " + quoted + ": " + row.getString(5),
                        "42501");
            }
            return true;
        });
    }

    /** Adds the holders of the lock to a lock timeout. */
    SQLException explain(SQLException failure, Session session) throws SQLException {
        if (!"55P03".equals(failure.getSQLState())) {
            return failure;
        }
        String holders = holders(session, "mode <> 'AccessShareLock' AND wait_event_type IS DISTINCT FROM 'Lock'");
        return holders.isEmpty()
                ? failure
                : new SQLException("lock timeout: the store is locked by " + holders, "55P03");
    }

    /** Names the backends that hold a lock of the store and meet a condition. Empty if there is none. */
    String holders(Session session, String condition, Object... arguments) throws SQLException {
        return session.query(
                qualify(HOLDERS + condition), row -> Objects.requireNonNullElse(row.getString(1), ""), arguments);
    }
}
