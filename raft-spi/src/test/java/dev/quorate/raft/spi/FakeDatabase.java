/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.SharedLog.Catalog;
import dev.quorate.raft.spi.SharedLog.Match;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Pruned;
import dev.quorate.raft.spi.SharedLog.Row;
import dev.quorate.raft.spi.SharedLog.Server;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import dev.quorate.raft.spi.SharedLog.Tail;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One database server with the tables of a {@link SharedLog}, in memory. Thread-safe. The calls of a client from
 * {@link #connect} complete at once. A simulation calls the statements itself, each of which is atomic.
 */
public final class FakeDatabase implements LogDatabase {
    private static final int MAX_ROWS = 64;
    private static final int MAX_BYTES = 4 << 20;

    /** The stored data, which tests may inspect and damage. */
    public static final class Tables {
        /** 0 if the store's row is missing. */
        public long storeId;

        public int format = SharedLog.FORMAT;
        public long durable;
        public final TreeMap<Long, Row> rows = new TreeMap<>();
        /** The published snapshots by their rows. */
        public final TreeMap<Long, StoredSnapshot> snapshots = new TreeMap<>();
        /** The parts by the IDs of their snapshots, and by their numbers. */
        public final Map<Long, Map<Integer, Bytes>> parts = new TreeMap<>();
        /** The rows on unreadable pages. They cannot be deleted. */
        public final TreeSet<Long> unreadableRows = new TreeSet<>();
        /** The IDs of the snapshots whose first part is on an unreadable page. */
        public final TreeSet<Long> unreadableParts = new TreeSet<>();

        public Tables copy() {
            Tables copy = new Tables();
            copy.storeId = storeId;
            copy.format = format;
            copy.durable = durable;
            copy.rows.putAll(rows);
            copy.unreadableRows.addAll(unreadableRows);
            copy.unreadableParts.addAll(unreadableParts);
            copy.snapshots.putAll(snapshots);
            parts.forEach((id, own) -> copy.parts.put(id, new TreeMap<>(own)));
            return copy;
        }

        public boolean has(Position position) {
            Row row = rows.get(position.row());
            return row != null && row.position().equals(position);
        }

        /** Returns whether all parts exist, and the log has the snapshot's position. */
        public boolean isComplete(StoredSnapshot snapshot) {
            Map<Integer, Bytes> own = parts.getOrDefault(snapshot.id(), Map.of());
            return has(snapshot.position())
                    && own.keySet().stream().filter(n -> n < snapshot.parts()).count() == snapshot.parts();
        }
    }

    private final List<Client> clients = new CopyOnWriteArrayList<>();
    /** The server as each unanswered append has seen it under the log's lock, by the number of its row. */
    private final Map<Long, Server> inserters = new TreeMap<>();

    private final LongSupplier clockMicros;
    private final AtomicLong identities;
    private Tables tables = new Tables();
    private String identity;
    private @Nullable SharedLogException failure;

    /** Creates an empty store with the system's clock. */
    public FakeDatabase() {
        this(0x5eed, () -> System.currentTimeMillis() * 1000);
    }

    public FakeDatabase(long storeId, LongSupplier clockMicros) {
        this(clockMicros, new AtomicLong());
        tables.storeId = storeId;
        tables.rows.put(0L, new Row(Position.ORIGIN, Bytes.EMPTY));
    }

    private FakeDatabase(LongSupplier clockMicros, AtomicLong identities) {
        this.clockMicros = clockMicros;
        this.identities = identities;
        identity = "server-" + identities.incrementAndGet();
    }

    @Override
    public SharedLog connect() {
        Client client = new Client();
        clients.add(client);
        return client;
    }

    public int openClients() {
        return clients.size();
    }

    /** Lets every statement fail; null ends that. */
    public synchronized void failWith(@Nullable SharedLogException next) {
        failure = next;
    }

    /** Changes the identity, and loses the rows that are not durable. */
    public synchronized void restart() {
        tables.rows.tailMap(tables.durable, false).clear();
        identity = "server-" + identities.incrementAndGet();
    }

    public synchronized Tables backup() {
        return tables.copy();
    }

    public synchronized void restore(Tables backup) {
        rewind(backup);
        restart();
    }

    /** Restores without a change of the identity, as a resumed memory snapshot does. */
    public synchronized void rewind(Tables backup) {
        tables = backup.copy();
    }

    /** Returns another server with the same data: a clone, or a promoted standby. */
    public synchronized FakeDatabase copy() {
        FakeDatabase copy = new FakeDatabase(clockMicros, identities);
        copy.tables = tables.copy();
        return copy;
    }

    public synchronized void tamper(Consumer<Tables> change) {
        change.accept(tables);
    }

    /** Returns the live tables, for a test with one thread. */
    public synchronized Tables tables() {
        return tables;
    }

    public synchronized Server server() {
        return new Server(identity, clockMicros.getAsLong());
    }

    /** Runs a statement after the checks that each call makes. */
    public synchronized <T> T checked(long storeId, Supplier<T> statement) {
        if (failure != null) {
            throw failure;
        }
        if (tables.storeId == 0 || tables.rows.isEmpty()) {
            throw unusable("the tables hold no complete store");
        }
        if (tables.storeId != storeId) {
            throw unusable("the tables hold another store");
        }
        if (tables.format > 2) {
            throw unusable("the store has the newer format " + tables.format);
        }
        return statement.get();
    }

    /** Reads the durable rows after a position, as the result of a read or of an append. */
    public synchronized Tail tail(Position known, long appended) {
        Match match = match(known);
        List<Row> rows = new ArrayList<>();
        if (match == Match.PRESENT && known.row() < tables.durable) {
            long bytes = 0;
            for (Row row :
                    tables.rows.subMap(known.row(), false, tables.durable, true).values()) {
                requireReadable(!tables.unreadableRows.contains(row.position().row()));
                rows.add(row);
                bytes += row.data().length();
                if (rows.size() == MAX_ROWS || bytes >= MAX_BYTES) {
                    break;
                }
            }
        }
        Server inserter = inserters.remove(appended);
        return new Tail(inserter == null ? server() : inserter, match, tables.durable, rows, appended);
    }

    /** The first step of an append. Returns the new row's number, or 0 if it is rejected. */
    public synchronized long insert(String expected, Position known, Bytes data) {
        if (match(known) != Match.PRESENT || !identity.equals(expected)) {
            return 0;
        }
        Server server = server();
        Bytes stored = stored(data, server);
        Position next = tables.rows.lastEntry().getValue().position().next(stored);
        tables.rows.put(next.row(), new Row(next, stored));
        inserters.put(next.row(), server);
        return next.row();
    }

    /** Returns what this server stores for the data of an append. */
    public static Bytes stored(Bytes data, Server server) {
        ByteBuffer row = ByteBuffer.allocate(data.length() + Long.BYTES);
        return Bytes.wrap(row.put(data.toArray()).putLong(server.clockMicros()).array());
    }

    /** The second step of an append, which makes this row and all before it visible. */
    public synchronized void markDurable(long row) {
        tables.durable = Math.max(tables.durable, row);
    }

    public synchronized Catalog catalog() {
        List<StoredSnapshot> usable = tables.snapshots.descendingMap().values().stream()
                .filter(snapshot -> tables.has(snapshot.position()))
                .toList();
        return new Catalog(server(), usable, tables.has(Position.ORIGIN));
    }

    public synchronized boolean putPart(String expected, long snapshotId, int number, Bytes data) {
        requireIdentity(expected);
        return tables.parts.computeIfAbsent(snapshotId, id -> new TreeMap<>()).putIfAbsent(number, data) == null;
    }

    public synchronized Bytes part(long snapshotId, int number) {
        requireReadable(number != 0 || !tables.unreadableParts.contains(snapshotId));
        return tables.parts.getOrDefault(snapshotId, Map.of()).getOrDefault(number, Bytes.EMPTY);
    }

    public synchronized boolean publish(String expected, StoredSnapshot snapshot) {
        long row = snapshot.position().row();
        if (!identity.equals(expected) || !tables.isComplete(snapshot) || tables.snapshots.ceilingKey(row) != null) {
            return false;
        }
        tables.snapshots.put(row, snapshot);
        return true;
    }

    public synchronized boolean beginWith(String expected, StoredSnapshot snapshot) {
        if (!identity.equals(expected)) {
            return false;
        }
        if (tables.rows.lastKey() == 0
                && tables.isComplete(
                        new StoredSnapshot(snapshot.id(), Position.ORIGIN, snapshot.parts(), Bytes.EMPTY))) {
            tables.rows.clear();
            tables.rows.put(1L, new Row(snapshot.position(), Bytes.EMPTY));
            tables.snapshots.put(1L, snapshot);
            markDurable(1);
        }
        return tables.rows.lastKey() == 1 && tables.has(snapshot.position());
    }

    public synchronized SharedLog.Condition inspect() {
        long bytes = tables.rows.values().stream()
                .mapToLong(row -> row.data().length())
                .sum();
        return new SharedLog.Condition(bytes, true, false, false, "");
    }

    public synchronized Pruned prune(String expected, long keptRow) {
        requireIdentity(expected);
        List<StoredSnapshot> kept =
                tables.snapshots.descendingMap().values().stream().limit(2).toList();
        requireReadable(kept.stream()
                .noneMatch(one -> tables.unreadableRows.contains(one.position().row())));
        if (!kept.stream().allMatch(tables::isComplete)) {
            return Pruned.UNSAFE;
        }
        tables.snapshots.values().retainAll(kept);
        tables.parts.keySet().retainAll(kept.stream().map(StoredSnapshot::id).toList());
        long wanted =
                kept.size() < 2 ? 0 : Math.min(keptRow, kept.get(1).position().row());
        long first = Math.min(wanted, tables.rows.firstKey() + MAX_ROWS);
        requireReadable(tables.unreadableRows.lower(first) == null);
        tables.rows.headMap(first).clear();
        requireReadable(first < wanted || tables.parts.keySet().containsAll(tables.unreadableParts));
        return first < wanted ? Pruned.SOME : Pruned.ALL;
    }

    private static void requireReadable(boolean readable) {
        if (!readable) {
            throw unusable("invalid page");
        }
    }

    private Match match(Position known) {
        requireReadable(!tables.unreadableRows.contains(known.row()));
        if (known.row() < tables.rows.firstKey()) {
            return Match.TRUNCATED;
        }
        if (known.row() < tables.rows.lastKey() && !tables.rows.containsKey(known.row())) {
            throw unusable("the log lacks row " + known.row());
        }
        return tables.has(known) ? Match.PRESENT : Match.LOST;
    }

    private void requireIdentity(String expected) {
        if (!identity.equals(expected)) {
            throw new SharedLogException(Kind.UNAVAILABLE, "the database has restarted", "Wait.");
        }
    }

    private static SharedLogException unusable(String cause) {
        return new SharedLogException(Kind.UNUSABLE, cause, "Restore the tables from a backup.");
    }

    @Override
    public String toString() {
        return "a fake database";
    }

    private final class Client implements SharedLog {
        private volatile long storeId;
        private volatile LongConsumer hints = row -> {};

        private <T> CompletableFuture<T> call(Supplier<T> statement) {
            try {
                if (!clients.contains(this)) {
                    throw new SharedLogException(Kind.UNAVAILABLE, "the client is closed", "Connect again.");
                }
                return CompletableFuture.completedFuture(checked(storeId, statement));
            } catch (SharedLogException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        @Override
        public CompletableFuture<Long> open() {
            storeId = tables().storeId;
            return call(() -> storeId);
        }

        @Override
        public CompletableFuture<Tail> read(Position known) {
            return call(() -> tail(known, 0));
        }

        @Override
        public CompletableFuture<Tail> reread(Position known) {
            return read(known);
        }

        @Override
        public CompletableFuture<Tail> append(String expected, Position known, Bytes data, boolean announce) {
            CompletableFuture<Tail> result = call(() -> {
                long row = insert(expected, known, data);
                markDurable(row);
                return tail(known, row);
            });
            if (announce && !result.isCompletedExceptionally() && result.join().appended() != 0) {
                announce(result.join().appended(), data.length());
            }
            return result;
        }

        @Override
        public void announce(long row, int bytes) {
            clients.forEach(client -> client.hints.accept(row));
        }

        @Override
        public void listen(LongConsumer receiver) {
            hints = receiver;
        }

        @Override
        public CompletableFuture<Catalog> catalog() {
            return call(FakeDatabase.this::catalog);
        }

        @Override
        public CompletableFuture<?> putPart(String expected, long snapshotId, int number, Bytes data) {
            return call(() -> FakeDatabase.this.putPart(expected, snapshotId, number, data));
        }

        @Override
        public CompletableFuture<Bytes> part(long snapshotId, int number) {
            return call(() -> FakeDatabase.this.part(snapshotId, number));
        }

        @Override
        public CompletableFuture<Boolean> publish(String expected, StoredSnapshot snapshot) {
            return call(() -> FakeDatabase.this.publish(expected, snapshot));
        }

        @Override
        public CompletableFuture<Pruned> prune(String expected, long keptRow) {
            return call(() -> FakeDatabase.this.prune(expected, keptRow));
        }

        @Override
        public CompletableFuture<Boolean> restore(String expected, StoredSnapshot snapshot) {
            return call(() -> beginWith(expected, snapshot));
        }

        @Override
        public CompletableFuture<Condition> inspect() {
            return call(FakeDatabase.this::inspect);
        }

        @Override
        public void reconnect() {
            // This client reaches only one server.
        }

        @Override
        public void close() {
            clients.remove(this);
        }
    }
}
