/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.MILLI;
import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.shared.log.Fields;
import dev.quorate.raft.spi.FakeDatabase;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLogException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The connections of one instance, which delay and lose statements and replies. Checks the rules on calls. */
final class SharedConnection implements SharedLog {
    private static final Pattern VALUE = Pattern.compile("<value \\d+>");
    private static final long TIMEOUT_NANOS = 10 * SECOND;

    private enum Lane {
        READS,
        APPENDS,
        CHORES
    }

    /** If set, the only server that it reaches. */
    @Nullable
    FakeDatabase clone;

    long cutOffUntil;
    boolean mayHaveSeenLoss;
    /** Whether each answer has at most one row, and each query takes a second. */
    boolean trickles;
    /** The time that each append needs to reach the server, beside the usual latency. */
    long appendDelayNanos;
    /** When the last append that has succeeded was sent. */
    long confirmedNanos;
    /** The number of calls that could have changed the tables. */
    int writes;

    long announcedRow;

    private final SharedSimulation world;
    private final Executor process; // an answer may be applied on the thread that delivers it
    private final SharedDatabase database;
    private final Map<Lane, FakeDatabase> routes = new EnumMap<>(Lane.class);
    private final Map<String, Position> sentAfter = new HashMap<>();
    private final List<String> identities = new ArrayList<>(); // under which it has sent writes of clients
    private @Nullable FakeDatabase confirmedBy;
    private LongConsumer hints = row -> {};
    private int pending;

    SharedConnection(SharedSimulation world, Executor process) {
        this.process = process;
        this.world = world;
        database = world.database;
    }

    /** Returns whether a request of this time may get a stale answer, on the slowest clock. */
    boolean trustsDeposed(long nanos) {
        return confirmedBy != null
                && !confirmedBy.equals(database.primary)
                && nanos - confirmedNanos < 15 * SECOND * 20 / 19;
    }

    private boolean strikes() {
        return world.dice(1000) < database.faultsPerMille;
    }

    private long latency() {
        return strikes() ? world.dice(1 << (4 + world.dice(9))) * MILLI : (1 + world.dice(30)) * MILLI / 10;
    }

    /** A statement on its way. */
    private final class Call<T> {
        final CompletableFuture<T> result = new CompletableFuture<>();
        final Lane lane;
        final FakeDatabase server;

        Call(Lane lane) {
            this.lane = lane;
            server = clone != null
                    ? clone
                    : routes.computeIfAbsent(
                            lane,
                            any -> database.deposed != null && world.dice(2) == 0
                                    ? database.deposed
                                    : database.primary);
            database.statements++;
            pending++;
            world.require(pending <= Lane.values().length, "calls do not pile up");
        }

        CompletableFuture<T> send(Runnable statement) {
            CompletableFuture<T> answer = result.whenCompleteAsync((value, failure) -> {}, process);
            if (world.nanos() < cutOffUntil) {
                fail(latency(), SharedDatabase.AWAY);
                return answer;
            }
            boolean late = world.tally.applies(SharedEvent.LATE_STATEMENT, strikes());
            if (late) {
                fail(latency(), SharedDatabase.AWAY);
            }
            long delay = late ? world.dice(1 << (5 + world.dice(11))) * MILLI : latency();
            world.after(delay + (lane == Lane.APPENDS ? appendDelayNanos : trickles ? SECOND : 0), () -> {
                mayHaveSeenLoss |= database.deposed != null;
                try {
                    server.checked(SharedDatabase.STORE_ID, () -> true);
                    statement.run();
                } catch (SharedLogException e) {
                    fail(latency(), e);
                }
            });
            return answer;
        }

        void reply(T value, Runnable delivered) {
            if (world.tally.applies(SharedEvent.LOST_REPLY, strikes())) {
                fail(world.dice(20) == 0 ? TIMEOUT_NANOS : latency(), SharedDatabase.AWAY);
                return;
            }
            world.after(latency(), () -> {
                if (result.complete(value)) {
                    pending--;
                    delivered.run();
                }
            });
        }

        void fail(long delayNanos, SharedLogException failure) {
            world.after(delayNanos, () -> {
                if (result.completeExceptionally(failure)) {
                    pending--;
                    routes.remove(lane);
                }
            });
        }
    }

    private <T> CompletableFuture<T> call(Lane lane, Function<FakeDatabase, T> statement) {
        Call<T> call = new Call<>(lane);
        return call.send(() -> call.reply(statement.apply(call.server), () -> {}));
    }

    private <T> CompletableFuture<T> change(Function<FakeDatabase, T> statement) {
        writes++;
        return call(Lane.CHORES, server -> {
            if (database.readOnly || lacksStandby(server)) {
                throw SharedDatabase.AWAY;
            }
            return statement.apply(server);
        });
    }

    private Tail tail(FakeDatabase server, Position known, long appended) {
        Tail all = server.tail(known, appended);
        return trickles && !all.rows().isEmpty()
                ? new Tail(all.server(), all.match(), all.head(), all.rows().subList(0, 1), all.appended())
                : all;
    }

    private boolean lacksStandby(FakeDatabase server) {
        return server.equals(database.primary) ? database.standby != null : clone == null && !database.deposedCommits;
    }

    @Override
    public CompletableFuture<Long> open() {
        return call(Lane.CHORES, server -> SharedDatabase.STORE_ID);
    }

    @Override
    public CompletableFuture<Tail> read(Position known) {
        return call(Lane.READS, server -> tail(server, known, 0));
    }

    @Override
    public CompletableFuture<Tail> reread(Position known) {
        database.partStatements++;
        return call(Lane.CHORES, server -> tail(server, known, 0));
    }

    @Override
    public CompletableFuture<Tail> append(String identity, Position known, Bytes data, boolean announce) {
        writes++;
        checkValues(identity, known, data);
        long sentNanos = world.nanos();
        Call<Tail> call = new Call<>(Lane.APPENDS);
        FakeDatabase server = call.server;
        return call.send(() -> {
            if (database.readOnly) {
                throw SharedDatabase.AWAY;
            }
            Position parent = SharedDatabase.last(server.tables());
            if (server.insert(identity, known, data) == 0) {
                call.reply(tail(server, known, 0), () -> {});
                return;
            }
            Position row = SharedDatabase.last(server.tables());
            world.history.inserted(parent, row);
            requireFormat(server, data);
            world.after(Math.max(0, database.stalledUntil - world.nanos()) + latency(), () -> {
                if (mark(call, identity, row)) {
                    try {
                        call.reply(tail(server, known, row.row()), () -> {
                            confirmedBy = server;
                            confirmedNanos = sentNanos;
                        });
                    } catch (SharedLogException e) {
                        call.fail(latency(), e);
                    }
                    if (announce) {
                        announce(row.row(), data.length());
                    }
                }
            });
        });
    }

    private void requireFormat(FakeDatabase server, Bytes data) {
        world.require(
                new Fields(data).number() == server.tables().format,
                "rows and snapshots have the format of their store");
    }

    /** The second step of an append. Returns false if the call fails. */
    private boolean mark(Call<Tail> call, String identity, Position row) {
        FakeDatabase server = call.server;
        if (!server.server().identity().equals(identity) || !server.tables().has(row) || strikes()) {
            call.fail(latency(), SharedDatabase.AWAY);
        } else if (!lacksStandby(server)) {
            server.markDurable(row.row());
            return true;
        } else if (world.tally.applies(
                SharedEvent.INTERRUPTED_WAIT, server.equals(database.primary) && world.dice(4) > 0)) {
            server.markDurable(row.row());
            call.fail(latency(), SharedDatabase.AWAY);
        } else {
            call.fail(TIMEOUT_NANOS, SharedDatabase.AWAY);
        }
        return false;
    }

    @Override
    public void announce(long row, int bytes) {
        announcedRow = row;
        if (database.hints && world.nanos() >= cutOffUntil) {
            world.instances.forEach(other -> other.connection.hint(row));
        }
    }

    private void hint(long row) {
        if (!world.tally.applies(SharedEvent.LOST_HINT, strikes())) {
            world.after(latency(), () -> hints.accept(strikes() ? row + world.dice(1000) : row));
        }
    }

    static String text(Bytes data) {
        return new String(data.toArray(), StandardCharsets.ISO_8859_1);
    }

    private void checkValues(String identity, Position known, Bytes data) {
        for (Matcher value = VALUE.matcher(text(data)); value.find(); ) {
            Position first = sentAfter.putIfAbsent(value.group(), known);
            world.tally.countIf(SharedEvent.RESENT_WRITE, first != null);
            world.require(
                    first == null || world.history.continues(known, first), "no batch crosses a fork", value.group());
            if (!identities.contains(identity)) {
                identities.add(identity);
            }
            world.require(
                    identities.indexOf(identity) == identities.size() - 1,
                    "no instance returns to a replaced server",
                    identity,
                    identities);
        }
    }

    @Override
    public void listen(LongConsumer receiver) {
        hints = receiver;
    }

    @Override
    public CompletableFuture<Catalog> catalog() {
        return call(Lane.CHORES, FakeDatabase::catalog);
    }

    @Override
    public CompletableFuture<?> putPart(String identity, long snapshotId, int number, Bytes data) {
        database.partStatements++;
        boolean corrupt = number == 0 && world.dice(200) < database.faultsPerMille;
        return change(server -> {
            boolean stored = server.putPart(identity, snapshotId, number, corrupt ? Bytes.utf8("noise") : data);
            if (stored && corrupt) {
                world.tally.count(SharedEvent.CORRUPT_UPLOAD);
            }
            return stored;
        });
    }

    @Override
    public CompletableFuture<Bytes> part(long snapshotId, int number) {
        database.partStatements++;
        return call(Lane.CHORES, server -> server.part(snapshotId, number));
    }

    @Override
    public CompletableFuture<Boolean> publish(String identity, StoredSnapshot snapshot) {
        return change(server -> {
            boolean published = world.tally.applies(SharedEvent.SNAPSHOT, server.publish(identity, snapshot));
            world.require(
                    !published || !server.part(snapshot.id(), 0).equals(Bytes.utf8("noise")),
                    "only an intact snapshot is published");
            if (published) {
                requireFormat(server, snapshot.manifest());
            }
            return published;
        });
    }

    @Override
    public CompletableFuture<Pruned> prune(String identity, long keptRow) {
        return change(server -> server.prune(identity, keptRow));
    }

    @Override
    public CompletableFuture<Boolean> restore(String identity, StoredSnapshot snapshot) {
        return change(server -> server.beginWith(identity, snapshot));
    }

    @Override
    public CompletableFuture<Condition> inspect() {
        return call(Lane.CHORES, FakeDatabase::inspect);
    }

    @Override
    public void reconnect() {
        routes.clear();
    }

    @Override
    public void close() {
        routes.clear();
    }
}
