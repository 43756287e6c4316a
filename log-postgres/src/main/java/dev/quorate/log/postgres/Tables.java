/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.raft.spi.SharedLog;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.function.Predicate;

/**
 * Ensures that one client is answered from its own, current tables, and that they have its format. Thread-safe.
 *
 * <p>A routine takes its snapshot before it locks the tables. If pg_repack or a restore replaces a table's file in
 * between, the routine misses rows. So an answer counts only if the files are those that were known before the call.
 * The routines cannot check that, since those of format 1 never change.
 */
final class Tables {
    /** A column that identifies the tables' present files, whatever the statement's snapshot is. */
    static final String FILES = """
            concat_ws('/', pg_relation_filenode('"quorate".store'), pg_relation_filenode('"quorate".log'),
              pg_relation_filenode('"quorate".durable'), pg_relation_filenode('"quorate".snapshot'),
              pg_relation_filenode('"quorate".part')) AS files""";

    /** The checks of every call, for a store with any ID. */
    static final String STATE =
            "\"quorate\".state_v1((SELECT min(CASE format WHEN 1 THEN id ELSE -id END) FROM \"quorate\".store))";

    /** Reads the layout. Row-level security counts as hiding rows if it has no policy, or if rows are missing. */
    private static final String SURVEY = """
            SELECT (SELECT max(format) FROM "quorate".store) AS format,
              (SELECT max(xmin::text) FROM "quorate".store) AS version,
              (SELECT nullif(substring(prosrc FROM '"[^"]+"'), '"quorate"') FROM pg_proc
               WHERE oid = to_regproc('"quorate".lock_v1')) AS former,
              (SELECT prosrc !~ 'stamped' FROM pg_proc WHERE oid = to_regproc('"quorate".append_v1')) AS outdated,
              (SELECT string_agg(name, ', ')
               FROM unnest(ARRAY['store', 'log', 'durable', 'snapshot', 'part']) name, to_regclass('"quorate".' || name) id
               WHERE row_security_active(id) AND (? OR NOT EXISTS (SELECT FROM pg_policy WHERE polrelid = id))) AS hidden,
            """ + FILES;

    private static final String ID = "SELECT id FROM " + STATE;
    private static final int ATTEMPTS = 5;

    private final Schema schema;
    private volatile Layout known = new Layout(0, "", "");
    private volatile long storeId; // 0 until it is open

    /**
     * The state of the tables that a call assumes.
     *
     * @param version changes with each upgrade, also with that of another client
     */
    record Layout(int format, String version, String files) {
        /** Checks the column {@link Tables#FILES} of an answer, which saves a second query. */
        void confirm(ResultSet row) throws SQLException {
            if (!files.equals(row.getString("files"))) {
                throw rewritten();
            }
        }
    }

    interface Attempt<T> {
        T run(Layout assumed) throws SQLException;
    }

    Tables(Schema schema) {
        this.schema = schema;
    }

    /**
     * Returns the store's ID, and upgrades a store of format 1. Only an instance's first opening does so, because the
     * upgrade changes the identity, by which a running instance recognizes a server that was replaced.
     *
     * @param former the ID of the store that this instance has opened before; 0 for none
     */
    long open(Session session, long former) throws SQLException {
        long id = call(session, any -> false, layout -> session.query(schema.qualify(ID), row -> row.getLong(1)));
        if (former != 0 && id != former) {
            throw KnownStore.lost("the schema holds another store: " + Long.toHexString(id) + " instead of "
                    + Long.toHexString(former));
        } else if (known.format == 1 && former != 0) {
            throw returnedToFormat1();
        } else if (known.format == 1) {
            schema.upgrade(session);
        }
        storeId = id;
        return id;
    }

    private static SQLException returnedToFormat1() {
        return new SQLException("the store has format 1 again", "QS009");
    }

    /**
     * Runs a statement, and retries it if the tables were rewritten or upgraded.
     *
     * @param conclusive whether a result holds in any case. Otherwise its statement must be safe to retry
     */
    <T> T call(Session session, Predicate<T> conclusive, Attempt<T> attempt) throws SQLException {
        for (int i = 0; i < ATTEMPTS; i++) {
            Layout assumed = known;
            T result;
            try {
                result = attempt.run(assumed);
            } catch (SQLException e) {
                String state = String.valueOf(e.getSQLState());
                if (state.matches("3F000|42P01|42883")) {
                    survey(session, false); // the routines may look for their schema under its former name
                } else if (state.matches("QS00[123]|QW003|23505")) { // these have changed nothing
                    if (!survey(session, false).equals(assumed)) {
                        continue;
                    } else if (state.equals("QS001")) {
                        survey(session, true);
                    }
                }
                throw e;
            }
            if (conclusive.test(result) || survey(session, false).equals(assumed)) {
                return result;
            }
        }
        throw rewritten();
    }

    /** Reads the layout, and fails if this client cannot use the tables. */
    private Layout survey(Session session, boolean missesRows) throws SQLException {
        Layout found = session.query(schema.qualify(SURVEY), this::read, missesRows);
        if (found.format == 1 && storeId != 0) {
            long id = session.query(schema.qualify(ID), row -> row.getLong(1)); // fails for an incomplete store
            throw id == storeId
                    ? returnedToFormat1()
                    : new SQLException(
                            schema.qualify("the schema \"quorate\" holds another store: ") + Long.toHexString(id)
                                    + " instead of " + Long.toHexString(storeId),
                            "QS002");
        }
        known = found;
        return found;
    }

    private Layout read(ResultSet row) throws SQLException {
        Layout layout =
                new Layout(row.getInt("format"), String.valueOf(row.getString("version")), row.getString("files"));
        String place = schema.qualify("the schema \"quorate\"");
        String former = row.getString("former");
        String hidden = row.getString("hidden");
        if (layout.format > SharedLog.FORMAT) {
            throw new SQLException("the store has the newer format " + layout.format, "QS003");
        } else if (former != null) {
            throw new SQLException(place + " was renamed, and its routines still use the tables of " + former, "QS005");
        } else if (layout.format == SharedLog.FORMAT && row.getBoolean("outdated")) {
            throw new SQLException(place + " has data of format 2, but the routines of format 1", "QS006");
        } else if (hidden != null) {
            throw new SQLException("row-level security restricts these tables in " + place + ": " + hidden, "QS007");
        }
        return layout;
    }

    private static SQLException rewritten() {
        return new SQLException("the store's tables were rewritten during a call", "QW003");
    }
}
