/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Keeps one client away from former primaries. A restart gives such a server a new identity, but only a promotion
 * raises the timeline. Thread-safe.
 */
final class Primaries implements Connector {
    /** The timeline in the control file changes only with a checkpoint, minutes after a promotion. */
    private static final String TIMELINE = """
            SELECT identity, system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8)
            FROM pg_control_system(),\s""" + Tables.STATE;

    /** Both numbers are 0 if the server does not tell them. */
    private record Timeline(String identity, long system, long number) {}

    private final List<Connector> rotations;
    private final Schema schema;
    private final Tables tables;
    private final AtomicInteger turn = new AtomicInteger();
    private final Map<Long, Long> floors = new ConcurrentHashMap<>(); // the least timeline, by system identifier
    private volatile Timeline last = new Timeline("", 0, 0);

    Primaries(Connector connector, Schema schema, Tables tables) {
        rotations = connector.rotations();
        this.schema = schema;
        this.tables = tables;
    }

    @Override
    public Connection open() throws SQLException {
        return rotations.get(Math.floorMod(turn(), rotations.size())).open();
    }

    /** Returns how often the order of the hosts has changed. */
    int turn() {
        return turn.get();
    }

    /** Rejects the answer of a server whose timeline is lower than one on which this client has written. */
    void check(Session session, String identity, boolean wrote) throws SQLException {
        Timeline timeline = last;
        if (!timeline.identity.equals(identity)) {
            timeline = ask(session, identity);
            if (!timeline.identity.equals(identity)) {
                throw new SQLException("the database was replaced, restored or upgraded during a call", "QW002");
            }
            last = timeline;
        }
        long floor = floors.getOrDefault(timeline.system, 0L);
        if (timeline.number < floor) {
            throw new SQLException(
                    "the database server is a former primary or an older backup: it has timeline " + timeline.number
                            + ", but this instance has used timeline " + floor,
                    "QS004");
        } else if (wrote && timeline.number > floor) {
            floors.merge(timeline.system, timeline.number, Math::max);
        }
    }

    private Timeline ask(Session session, String identity) throws SQLException {
        Session.Reader<Timeline> reader =
                row -> new Timeline(row.getString(1), row.getLong(2), Long.parseLong(row.getString(3), 16));
        try {
            return tables.call(session, timeline -> true, layout -> session.query(schema.qualify(TIMELINE), reader));
        } catch (SQLException e) {
            if (String.valueOf(e.getSQLState()).matches("42501|42883|0A000|55000|XX000")) { // denied or unsupported
                return new Timeline(identity, 0, 0);
            }
            throw e;
        }
    }

    /**
     * Puts the next host first after a failure that a former primary causes. Returns whether it has.
     *
     * @param before the turn at which the failed call was made
     */
    boolean movesOn(SQLException failure, Session session, int before) throws SQLException {
        if (rotations.size() == 1) {
            return false;
        }
        boolean moves = "QS004".equals(failure.getSQLState());
        if ("QW001".equals(failure.getSQLState())) {
            // Its standby may have been promoted. If it is merely down, the next host may be a former primary.
            Timeline waiting = ask(session, "");
            moves = floors.merge(waiting.system, waiting.number, Math::max) > 0;
        }
        return moves && turn.compareAndSet(before, before + 1);
    }
}
