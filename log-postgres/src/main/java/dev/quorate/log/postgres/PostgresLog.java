/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.postgres.Tables.Layout;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLogException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLWarning;

/** Each call is one statement, which runs a routine of {@code schema.sql} or {@code upgrade-2.sql}. */
final class PostgresLog implements SharedLog {
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
            1, body -> Lane.thread("timer", body), new ThreadPoolExecutor.DiscardPolicy());
    private final AtomicInteger client = new AtomicInteger(new SecureRandom().nextInt());
    private final Schema schema;
    private final KnownStore knownStore;
    private final Tables tables;
    private final Primaries primaries;
    private final boolean notifies;
    private final int timeoutMillis;
    private final Lane appends;
    private final Lane reads;
    private final Lane chores;
    private final Lane listener;
    private volatile long storeId;
    private volatile boolean guessed; // whether it has assumed a dead connection since its last append
    private volatile String wraparound = ""; // the warning of the last append
    private volatile @Nullable Hints hints;

    private interface Call<T> {
        T run(Session session, Layout assumed) throws SQLException;
    }

    PostgresLog(Connector connector, Schema schema, boolean notifies, int timeoutMillis, KnownStore knownStore) {
        this.knownStore = knownStore;
        this.schema = schema;
        this.notifies = notifies;
        this.timeoutMillis = timeoutMillis;
        tables = new Tables(schema);
        primaries = new Primaries(connector, schema, tables, knownStore.floors);
        appends = new Lane("append", primaries, timeoutMillis);
        reads = new Lane("read", primaries, timeoutMillis);
        chores = new Lane("chores", primaries, timeoutMillis);
        listener = new Lane("listen", primaries, timeoutMillis);
        int tick = timeoutMillis / Lane.TICKS_PER_TIMEOUT;
        timer.scheduleWithFixedDelay(this::tick, tick, tick, TimeUnit.MILLISECONDS);
    }

    private void tick() {
        try {
            lanes().forEach(Lane::tick);
        } catch (OutOfMemoryError ignored) {
            // The next tick makes up for this one. The timer would never repeat a task that has thrown.
        }
    }

    private List<Lane> lanes() {
        return List.of(appends, reads, chores, listener);
    }

    /** Runs a statement whose first argument is the store's ID, which the routines of format 2 expect negated. */
    private <T> T query(Session session, String sql, Session.Reader<T> reader, Object... further) throws SQLException {
        Object[] arguments = new Object[further.length + 1];
        arguments[0] = -storeId;
        System.arraycopy(further, 0, arguments, 1, further.length);
        return session.query(schema.qualify(sql), reader, arguments);
    }

    private <T> CompletableFuture<T> call(Lane lane, Predicate<T> conclusive, Call<T> call) {
        return submit(lane, session -> tables.call(session, conclusive, layout -> call.run(session, layout)));
    }

    /** Runs a maintenance statement. One that returns true has stored something, so it is not retried. */
    private <T> CompletableFuture<T> chore(String sql, Session.Reader<T> reader, Object... further) {
        return call(chores, Boolean.TRUE::equals, (session, layout) -> query(session, sql, reader, further));
    }

    private <T> CompletableFuture<T> submit(Lane lane, Lane.Work<T> work) {
        int turn = primaries.turn();
        return lane.submit(session -> {
            try {
                T result = work.run(session);
                if (result instanceof Tail tail) {
                    primaries.check(session, tail.server().identity(), tail.appended() != 0);
                } else if (result instanceof Catalog catalog) {
                    primaries.check(session, catalog.server().identity(), false);
                }
                return result;
            } catch (SQLException e) {
                SQLException failure = explain(e, session);
                if (primaries.movesOn(failure, session, turn)) {
                    reconnect();
                }
                throw failure;
            }
        });
    }

    /**
     * Names the backend that blocks a call. An earlier append whose connection has died keeps this client's lock until
     * TCP gives up, so the client takes another number. Ending that backend could interrupt a wait for the standby.
     */
    private SQLException explain(SQLException failure, Session session) throws SQLException {
        if (!(failure instanceof PSQLException && "QW001".equals(failure.getSQLState()))) { // not from admit_v1
            return schema.explain(failure, session);
        }
        String own = "objid = ?::int::oid";
        String dead = schema.holders(session, own + " AND wait_event_type = 'Client'", client.get());
        if (!dead.isEmpty()) {
            client.incrementAndGet();
            return new SQLException("the connection of an earlier append has died: " + dead, "QW002");
        }
        // PostgreSQL hides what another role's backend waits for. Assume once that its connection is dead. A wrong
        // guess costs only one more backend.
        if (!guessed
                && !schema.holders(session, own + " AND state IS NULL", client.get())
                        .isEmpty()) {
            guessed = true;
            client.incrementAndGet();
        }
        String waiting = schema.holders(session, own, client.get());
        return waiting.isEmpty()
                ? failure
                : new SQLException("an earlier append still waits for its commit: " + waiting, "QW001");
    }

    @Override
    public CompletableFuture<Long> open() {
        return open(null);
    }

    @Override
    public CompletableFuture<Long> openExisting(SharedLogException absent) {
        return open(absent);
    }

    private CompletableFuture<Long> open(@Nullable SharedLogException absent) {
        long former = knownStore.id;
        Lane.Work<Long> opening = session -> {
            schema.prepare(session, former == 0, absent);
            return tables.open(session, former);
        };
        return submit(chores, opening).handle((id, failure) -> {
            if (failure != null) {
                throw former == 0 ? Failures.of(failure) : KnownStore.duringRestart(Failures.of(failure));
            }
            knownStore.id = id;
            storeId = id;
            hints = notifies ? new Hints(id, chores, listener, timer, timeoutMillis / 2) : null;
            return id;
        });
    }

    @Override
    public CompletableFuture<Tail> read(Position known) {
        return read(reads, known);
    }

    @Override
    public CompletableFuture<Tail> reread(Position known) {
        return read(chores, known);
    }

    private CompletableFuture<Tail> read(Lane lane, Position known) {
        String sql = "SELECT *, " + Tables.FILES + " FROM \"quorate\".read_v1(?, ?, ?)";
        return call(lane, tail -> true, (session, layout) -> {
            Session.Reader<Tail> reader = result -> {
                layout.confirm(result);
                return tail(result, page(result), 0);
            };
            return query(session, sql, reader, known.row(), known.link());
        });
    }

    @Override
    public CompletableFuture<Tail> append(String identity, Position known, Bytes data, boolean announce) {
        String sql = "CALL \"quorate\".append_v1(?, ?, ?, ?, ?, ?)";
        // An append that misses the last rows violates the primary key, so a success is conclusive.
        return call(appends, tail -> tail.appended() != 0, (session, layout) -> {
            Object[] all = {known.row(), known.link(), "stamped " + identity, client.get(), data};
            Tail tail = query(session, sql, result -> appended(result, known, data), all);
            if (announce && tail.appended() != 0) {
                announce(tail.appended(), data.length());
            }
            return tail;
        });
    }

    private Tail appended(ResultSet result, Position known, Bytes data) throws SQLException {
        wraparound = checkWarnings(result);
        List<Row> rows = page(result);
        byte[] link = result.getBytes("own_link");
        if (link == null) {
            return tail(result, rows, 0);
        }
        guessed = false;
        long own = result.getLong("head");
        if (own == known.row() + rows.size() + 1) {
            Bytes stored = stamped(data, result.getLong("clock"));
            rows.add(new Row(new Position(own, Bytes.wrap(link)), stored));
        }
        return tail(result, rows, own);
    }

    private static Bytes stamped(Bytes data, long stamp) {
        return Bytes.wrap(ByteBuffer.allocate(data.length() + Long.BYTES)
                .put(data.sharedArray(), data.sharedOffset(), data.length())
                .putLong(stamp)
                .array());
    }

    /**
     * PostgreSQL reports an interrupted wait for the standby as a success with a warning, and a fork may have other
     * such warnings. So only that of a transaction ID wraparound is accepted, and returned. Class 00 is a mere notice.
     */
    private static String checkWarnings(ResultSet result) throws SQLException {
        String accepted = "";
        for (SQLWarning each = result.getStatement().getWarnings(); each != null; each = each.getNextWarning()) {
            String routine = each instanceof PSQLWarning sent
                    ? sent.getServerErrorMessage().getRoutine()
                    : "";
            if ("GetNewTransactionId".equals(routine)) {
                accepted = FailureText.of(each);
            } else if (!"00000".equals(each.getSQLState())) {
                throw new SQLException(
                        "an append may not be durable: " + FailureText.of(each),
                        "SyncRepWaitForLSN".equals(routine) ? "QW001" : "QW004");
            }
        }
        return accepted;
    }

    private static Server server(ResultSet result) throws SQLException {
        return new Server(result.getString("identity"), result.getLong("clock"));
    }

    private static Tail tail(ResultSet result, List<Row> rows, long appended) throws SQLException {
        Match match = Match.valueOf(result.getString("match"));
        return new Tail(server(result), match, result.getLong("head"), rows, appended);
    }

    private static List<Row> page(ResultSet result) throws SQLException {
        List<Row> rows = new ArrayList<>();
        ByteBuffer page = ByteBuffer.wrap(result.getBytes("page"));
        while (page.hasRemaining()) {
            rows.add(new Row(new Position(page.getLong(), field(page)), field(page)));
        }
        return rows;
    }

    /** Returns a copy, so that a stored value does not retain its page. */
    private static Bytes field(ByteBuffer page) {
        byte[] field = new byte[page.getInt()];
        page.get(field);
        return Bytes.wrap(field);
    }

    @Override
    public void announce(long row, int bytes) {
        Hints active = hints;
        if (active != null) {
            active.announce(row, bytes);
        }
    }

    @Override
    public void listen(LongConsumer receiver) {
        Hints active = hints;
        if (active != null) {
            active.listen(receiver);
        }
    }

    @Override
    public CompletableFuture<Catalog> catalog() {
        String sql = "SELECT * FROM \"quorate\".catalog_v1(?)";
        return call(chores, catalog -> false, (session, layout) -> {
            try {
                return query(session, sql, PostgresLog::readCatalog);
            } catch (SQLException e) {
                Salvage.requireUnreadable(e);
                return query(session, Salvage.CATALOG, PostgresLog::readCatalog);
            }
        });
    }

    private static Catalog readCatalog(ResultSet result) throws SQLException {
        Server server = server(result);
        boolean origin = result.getBoolean("origin");
        List<StoredSnapshot> snapshots = new ArrayList<>();
        for (boolean more = result.getBytes("link") != null; more; more = result.next()) {
            Position position = new Position(result.getLong("n"), Bytes.wrap(result.getBytes("link")));
            snapshots.add(new StoredSnapshot(
                    result.getLong("id"), position, result.getInt("parts"), Bytes.wrap(result.getBytes("manifest"))));
        }
        return new Catalog(server, snapshots, origin);
    }

    @Override
    public CompletableFuture<?> putPart(String identity, long snapshotId, int number, Bytes data) {
        String sql = "CALL \"quorate\".put_part_v1(?, ?, ?, ?, ?)";
        return chore(sql, result -> true, identity, snapshotId, number, data);
    }

    @Override
    public CompletableFuture<Bytes> part(long snapshotId, int number) {
        String sql = "SELECT \"quorate\".part_v1(?, ?, ?)";
        return chore(sql, result -> Bytes.wrap(result.getBytes(1)), snapshotId, number);
    }

    @Override
    public CompletableFuture<Boolean> publish(String identity, StoredSnapshot snapshot) {
        Position at = snapshot.position();
        Object[] all = {identity, at.row(), at.link(), snapshot.id(), snapshot.parts(), snapshot.manifest()};
        return chore("CALL \"quorate\".publish_v1(?, ?, ?, ?, ?, ?, ?)", result -> result.getBoolean(1), all);
    }

    @Override
    public CompletableFuture<Boolean> restore(String identity, StoredSnapshot snapshot) {
        Session.Reader<Boolean> reader = result -> {
            checkWarnings(result);
            return result.getBoolean(1);
        };
        Object[] all = {identity, snapshot.position().link(), snapshot.id(), snapshot.parts(), snapshot.manifest()};
        return chore("CALL \"quorate\".restore_v1(?, ?, ?, ?, ?, ?)", reader, all);
    }

    @Override
    public CompletableFuture<Condition> inspect() {
        // Neon runs with fsync=off, because its storage service makes commits durable.
        String sql = """
                SELECT (SELECT sum(pg_total_relation_size('"quorate".' || name))
                        FROM unnest(ARRAY['store', 'log', 'durable', 'snapshot', 'part']) name),
                  current_setting('fsync')::boolean OR coalesce(current_setting('neon.tenant_id', true), '') <> '',
                  current_setting('synchronous_standby_names') <> ''
                FROM "quorate".state_v1(?)""";
        return chore(
                sql,
                row -> new Condition(
                        row.getLong(1), row.getBoolean(2), row.getBoolean(3), primaries.hidesTimeline(), wraparound));
    }

    @Override
    public CompletableFuture<Pruned> prune(String identity, long keptRow) {
        String sql = "CALL \"quorate\".prune_v1(?, ?, ?)";
        return call(chores, pruned -> false, (session, layout) -> {
            try {
                return query(session, sql, result -> Pruned.valueOf(result.getString(1)), identity, keptRow);
            } catch (SQLException e) {
                Salvage.requireUnreadable(e);
                session.execute(schema.qualify(Salvage.pruning(-storeId, identity, keptRow)));
                return Pruned.SOME;
            }
        });
    }

    @Override
    public void reconnect() {
        lanes().forEach(Lane::reconnect);
        listener.abort(false);
    }

    @Override
    public void close() {
        lanes().forEach(lane -> lane.abort(true));
        timer.shutdownNow();
    }
}
