/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.raft.spi.SharedLogException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Keeps one client away from former primaries. A restart gives such a server a new identity, but only a promotion
 * raises the timeline. Thread-safe.
 */
final class Primaries implements Connector {
    /** The timeline in the control file changes only with a checkpoint, minutes after a promotion. */
    private static final String TIMELINE = """
            SELECT identity, system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8)
            FROM pg_control_system(),\s""" + Tables.STATE;

    /** Needs no store. A standby learns of a promotion with its next restartpoint at the latest. */
    private static final String PROBE = """
            SELECT pg_is_in_recovery(), system_identifier, CASE WHEN pg_is_in_recovery()
              THEN (SELECT to_hex(greatest(timeline_id, min_recovery_end_timeline)) FROM pg_control_checkpoint(), pg_control_recovery())
              ELSE left(pg_walfile_name(pg_current_wal_lsn()), 8) END
            FROM pg_control_system()""";

    /** Both numbers are 0 if the server does not tell them. */
    private record Timeline(String identity, long system, long number) {
        Timeline(String identity, ResultSet row) throws SQLException {
            this(identity, row.getLong(2), Long.parseLong(row.getString(3), 16));
        }
    }

    private final List<Connector> rotations;
    private final Schema schema;
    private final Tables tables;
    private final AtomicInteger turn = new AtomicInteger();
    private final Map<Long, Long> floors; // the least timeline, by system identifier
    private volatile Timeline last = new Timeline("", 0, 0);
    private volatile boolean compared;
    private volatile boolean written;

    Primaries(Connector connector, Schema schema, Tables tables, Map<Long, Long> floors) {
        this.floors = floors;
        rotations = connector.rotations();
        this.schema = schema;
        this.tables = tables;
    }

    @Override
    public Connection open() throws SQLException {
        if (!compared && rotations.size() > 1) {
            compareHosts();
        }
        compared = written; // before the first write, a failed connection repeats the comparison of hosts
        Connection connection = rotation(turn()).open();
        compared = true;
        return connection;
    }

    private Connector rotation(int at) {
        return rotations.get(Math.floorMod(at, rotations.size()));
    }

    /** Learns the timelines of all hosts that answer. If one is a former primary, puts a current one first. */
    private void compareHosts() {
        int before = turn();
        Map<Integer, Timeline> writable = new LinkedHashMap<>(); // by the turn that puts the host first
        for (int at : IntStream.range(before, before + rotations.size()).toArray()) {
            try (Connection connection = rotation(at).probe()) {
                new Session(connection).query(PROBE, row -> {
                    Timeline timeline = new Timeline("", row);
                    if (!row.getBoolean(1)) {
                        writable.put(at, timeline);
                    }
                    return floors.merge(timeline.system, timeline.number, Math::max);
                });
            } catch (SQLException | SharedLogException ignored) {
                // Waiting for every host would prevent startups during a failover.
            }
        }
        if (writable.values().removeIf(one -> one.number < floors.getOrDefault(one.system, 0L))) {
            writable.keySet().stream().findFirst().ifPresent(at -> turn.compareAndSet(before, at));
        }
    }

    boolean hidesTimeline() {
        Timeline timeline = last;
        return !timeline.identity.isEmpty() && timeline.number == 0;
    }

    /** Returns how often the order of the hosts has changed. */
    int turn() {
        return turn.get();
    }

    /** Rejects the answer of a server whose timeline is lower than one that this client has used or compared. */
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
                            + ", but this instance has seen timeline " + floor,
                    "QS004");
        } else if (wrote) {
            written = true;
            floors.merge(timeline.system, timeline.number, Math::max);
        }
    }

    private Timeline ask(Session session, String identity) throws SQLException {
        Session.Reader<Timeline> reader = row -> new Timeline(row.getString(1), row);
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
        compared = written;
        boolean moves = "QS004".equals(failure.getSQLState());
        if ("QW001".equals(failure.getSQLState())) {
            // The awaited standby may have been promoted. Move on only if the timeline can expose a former primary.
            Timeline waiting = ask(session, "");
            moves = floors.merge(waiting.system, waiting.number, Math::max) > 0;
        }
        return moves && turn.compareAndSet(before, before + 1);
    }
}
