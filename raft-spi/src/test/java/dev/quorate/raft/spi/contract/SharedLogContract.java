/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.FakeDatabase;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Catalog;
import dev.quorate.raft.spi.SharedLog.Match;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Pruned;
import dev.quorate.raft.spi.SharedLog.Row;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import dev.quorate.raft.spi.SharedLog.Tail;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The behaviour of each {@link SharedLog}. Each test needs a database without a store. */
public abstract class SharedLogContract {
    private static final Bytes DATA = Bytes.utf8("data");

    private final List<SharedLog> clients = new ArrayList<>();
    private final List<Position> positions = new ArrayList<>(List.of(Position.ORIGIN));
    private SharedLog log;
    private String identity;

    /** Returns a new client of this test's database. */
    protected abstract SharedLog connect();

    /** Takes a backup, and returns the action that restores it. */
    protected abstract Runnable backUp();

    protected abstract void deleteRow(long row);

    protected abstract void deletePart(long snapshotId, int number);

    /** Gives the store another ID. */
    protected abstract void replaceStore();

    protected boolean deliversHints() {
        return true;
    }

    public static <T> T await(CompletableFuture<T> call) {
        return call.orTimeout(1, TimeUnit.MINUTES).join();
    }

    /** Returns the message and the remedy of a call that has to fail. */
    public static String failure(Kind kind, CompletableFuture<?> call) {
        Throwable thrown = await(call.handle((result, e) -> e instanceof CompletionException ? e.getCause() : e));
        assertThat(thrown).isInstanceOf(SharedLogException.class).hasNoCause();
        SharedLogException failure = (SharedLogException) thrown;
        assertThat(failure.kind()).as("%s", failure).isEqualTo(kind);
        assertThat(failure.remedy()).isNotBlank();
        return failure.getMessage() + "; " + failure.remedy();
    }

    private SharedLog opened() {
        SharedLog client = connect();
        clients.add(client);
        assertThat(await(client.open())).isPositive();
        return client;
    }

    @BeforeEach
    void open() {
        log = opened();
        identity = read(0).server().identity();
    }

    @AfterEach
    void close() {
        clients.forEach(SharedLog::close);
    }

    private Tail read(int row) {
        return await(log.read(positions.get(row)));
    }

    private void append(int rows, Bytes data) {
        for (int i = 0; i < rows; i++) {
            Position last = positions.getLast();
            Tail tail = await(log.append(identity, last, data, true));
            assertThat(tail.appended()).isEqualTo(last.row() + 1).isEqualTo(tail.head());
            Bytes stored = FakeDatabase.stored(data, tail.server());
            assertThat(tail.rows()).containsExactly(new Row(last.next(stored), stored));
            positions.add(last.next(stored));
        }
    }

    /** Stores two parts, with the row as the snapshot's ID. */
    private StoredSnapshot upload(int row) {
        await(log.putPart(identity, row, 0, DATA));
        await(log.putPart(identity, row, 1, DATA));
        return new StoredSnapshot(row, positions.get(row), 2, Bytes.utf8("manifest"));
    }

    private void publish(int... rows) {
        for (int row : rows) {
            assertThat(await(log.publish(identity, upload(row)))).isTrue();
        }
    }

    private Pruned prune(long keptRow) {
        Pruned result = Pruned.SOME;
        for (int i = 0; i < 100 && result == Pruned.SOME; i++) {
            result = await(log.prune(identity, keptRow));
        }
        return result;
    }

    private void assertRefused(String presented, Position known, Match match) {
        long head = read(0).head();
        Tail tail = await(log.append(presented, known, DATA, false));
        assertThat(tail.match()).isEqualTo(match);
        assertThat(tail.appended()).isZero();
        assertThat(tail.rows()).hasSize(match == Match.PRESENT ? (int) (head - known.row()) : 0);
        assertThat(await(log.read(known)).match()).isEqualTo(match);
        assertThat(read(0).head()).isEqualTo(head).isEqualTo(tail.head());
    }

    @Test
    void beginsWithOnlyTheOrigin() {
        Tail tail = read(0);
        assertThat(tail).isEqualTo(new Tail(tail.server(), Match.PRESENT, 0, List.of(), 0));
        assertThat(tail.server().clockMicros()).isBetween(1_600_000_000_000_000L, 9_000_000_000_000_000L);
        Catalog catalog = await(opened().catalog());
        assertThat(catalog.server().identity()).isEqualTo(identity);
        assertThat(catalog.hasOrigin()).isTrue();
        assertThat(catalog.snapshots()).isEmpty();
    }

    @Test
    void returnsMissedRowsWithAnAppend() {
        append(1, Bytes.EMPTY);
        append(2, Bytes.wrap(new byte[] {1, 0, -1, '\\', '\'', 2}, 1, 4));
        Tail tail = await(opened().append(identity, Position.ORIGIN, DATA, false));
        positions.add(positions.get(3).next(FakeDatabase.stored(DATA, tail.server())));
        assertThat(tail.appended()).isEqualTo(4);
        assertThat(tail.rows()).isEqualTo(read(0).rows()).map(Row::position).isEqualTo(positions.subList(1, 5));
    }

    @Test
    void numbersConcurrentAppendsWithoutGaps() {
        List<SharedLog> writers = List.of(log, opened(), opened());
        List<CompletableFuture<Tail>> calls = IntStream.range(0, 60)
                .mapToObj(i -> writers.get(i % 3).append(identity, Position.ORIGIN, Bytes.utf8("row " + i), false))
                .toList();
        List<Long> numbers = calls.stream().map(call -> await(call).appended()).toList();
        Position last = Position.ORIGIN;
        long clock = 0;
        while (last.row() < 60) {
            Row row = await(log.read(last)).rows().get(0);
            int call = numbers.indexOf(last.row() + 1);
            SharedLog.Server server = await(calls.get(call)).server();
            assertThat(server.clockMicros()).isGreaterThan(clock);
            clock = server.clockMicros();
            last = last.next(FakeDatabase.stored(Bytes.utf8("row " + call), server));
            assertThat(row.position()).isEqualTo(last);
        }
    }

    @Test
    void pagesByBytesButReturnsAtLeastOneRow() {
        append(1, Bytes.wrap(new byte[5 << 20]));
        append(1, DATA);
        for (Tail tail : List.of(read(0), await(log.append(identity, Position.ORIGIN, DATA, false)))) {
            assertThat(tail.rows().stream().map(Row::position)).containsExactly(positions.get(1));
            assertThat(tail.head()).isGreaterThan(1);
        }
        assertThat(read(1).rows()).hasSize(2);
    }

    @Test
    void appendsOnlyUnderTheIdentityAndAfterAPresentRow() {
        append(2, DATA);
        assertRefused("another", positions.get(1), Match.PRESENT);
        assertRefused(identity, new Position(1, DATA), Match.LOST);
        assertRefused(identity, new Position(2, DATA), Match.LOST);
        assertRefused(identity, positions.get(2).next(DATA), Match.LOST);
        append(1, DATA);
    }

    @Test
    void refusesAWriterWhoseRowWasTruncated() {
        append(4, DATA);
        publish(3, 4);
        assertThat(prune(Long.MAX_VALUE)).isEqualTo(Pruned.ALL);
        assertRefused(identity, positions.get(2), Match.TRUNCATED);
        assertRefused(identity, new Position(2, DATA), Match.TRUNCATED);
        append(1, DATA);
    }

    @Test
    void publishesOnlyACompleteAndNewerSnapshotOfTheLog() {
        append(3, DATA);
        StoredSnapshot snapshot = upload(2);
        await(log.putPart(identity, 2, 1, DATA));
        await(log.putPart(identity, 2, 3, DATA));
        assertThat(await(log.part(2, 1))).isEqualTo(DATA);
        assertThat(await(log.part(2, 2))).isEqualTo(Bytes.EMPTY);
        assertThat(await(log.publish("another", snapshot))).isFalse();
        assertThat(await(log.publish(identity, new StoredSnapshot(2, positions.get(2), 3, DATA))))
                .isFalse();
        assertThat(await(log.publish(identity, new StoredSnapshot(2, new Position(2, DATA), 2, DATA))))
                .isFalse();
        assertThat(await(log.publish(identity, snapshot))).isTrue();
        assertThat(await(log.publish(identity, snapshot))).isFalse();
        assertThat(await(log.publish(identity, upload(1)))).isFalse();
        assertThat(await(log.catalog()).snapshots()).containsExactly(snapshot);
    }

    @Test
    void keepsTwoSnapshotsAndTheLogFromTheOlderOne() {
        append(6, DATA);
        publish(2);
        assertThat(prune(6)).isEqualTo(Pruned.ALL);
        assertThat(await(log.catalog()).hasOrigin()).isTrue();
        publish(4, 5);
        StoredSnapshot abandoned = upload(6);
        assertThat(prune(3)).isEqualTo(Pruned.ALL);
        assertThat(List.of(read(2).match(), read(3).match())).containsExactly(Match.TRUNCATED, Match.PRESENT);
        assertThat(prune(6)).isEqualTo(Pruned.ALL);
        assertThat(List.of(read(3).match(), read(4).match())).containsExactly(Match.TRUNCATED, Match.PRESENT);
        Catalog catalog = await(log.catalog());
        assertThat(catalog.hasOrigin()).isFalse();
        assertThat(catalog.snapshots()).map(StoredSnapshot::id).containsExactly(5L, 4L);
        assertThat(Stream.of(2, 4, 5, 6).map(id -> await(log.part(id, 1))))
                .containsExactly(Bytes.EMPTY, DATA, DATA, Bytes.EMPTY);
        assertThat(await(log.publish(identity, abandoned))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void deletesNothingWhileAKeptSnapshotIsBroken(boolean lacksPart) {
        append(4, DATA);
        publish(1, 2, 3);
        if (lacksPart) {
            deletePart(3, 1);
        } else {
            deleteRow(2);
        }
        assertThat(prune(4)).isEqualTo(Pruned.UNSAFE);
        assertThat(await(log.part(1, 0))).isEqualTo(DATA);
        Catalog catalog = await(log.catalog());
        assertThat(catalog.hasOrigin()).isTrue();
        assertThat(catalog.snapshots()).hasSize(lacksPart ? 3 : 2);
    }

    @Test
    void fencesTheCallsFromBeforeARestore() {
        append(2, DATA);
        publish(1, 2);
        Runnable restore = backUp();
        append(2, DATA);
        publish(3);
        restore.run();
        log.reconnect();
        assertRefused(identity, positions.get(2), Match.PRESENT);
        failure(Kind.UNAVAILABLE, log.prune(identity, 4));
        failure(Kind.UNAVAILABLE, log.putPart(identity, 4, 0, DATA));

        identity = read(0).server().identity();
        assertRefused(identity, positions.get(4), Match.LOST);
        assertThat(await(log.publish(identity, upload(4)))).isFalse();
        assertThat(prune(4)).isEqualTo(Pruned.ALL);
        assertThat(await(log.catalog()).snapshots()).map(StoredSnapshot::id).containsExactly(2L, 1L);
    }

    @Test
    void failsAtAHole() {
        append(3, DATA);
        deleteRow(2);
        failure(Kind.UNUSABLE, log.read(positions.get(2)));
        failure(Kind.UNUSABLE, log.append(identity, positions.get(2), DATA, false));
    }

    @Test
    void rejectsAnotherStoreInEveryCall() {
        replaceStore();
        assertAllCallsFail(Kind.UNUSABLE, log, identity);
    }

    @Test
    void failsCallsAfterItIsClosed() {
        log.close();
        assertAllCallsFail(Kind.UNAVAILABLE, log, identity);
    }

    public static void assertAllCallsFail(Kind kind, SharedLog log, String identity) {
        failure(kind, log.read(Position.ORIGIN));
        failure(kind, log.append(identity, Position.ORIGIN, DATA, false));
        failure(kind, log.catalog());
        failure(kind, log.putPart(identity, 1, 0, DATA));
        failure(kind, log.part(1, 0));
        failure(kind, log.publish(identity, new StoredSnapshot(1, Position.ORIGIN, 0, DATA)));
        failure(kind, log.prune(identity, 1));
        failure(kind, log.restore(identity, new StoredSnapshot(1, Position.ORIGIN.next(DATA), 0, DATA)));
        failure(kind, log.inspect());
    }

    @Test
    void beginsAnUnwrittenLogWithACompleteSnapshot() {
        positions.add(Position.ORIGIN.next(Bytes.utf8("import")));
        StoredSnapshot snapshot = upload(1);
        assertThat(await(log.restore("another", snapshot))).isFalse();
        deletePart(1, 1);
        assertThat(await(log.restore(identity, snapshot))).isFalse();
        assertThat(await(log.catalog()).hasOrigin()).isTrue();

        assertThat(await(log.restore(identity, upload(1)))).isTrue();
        assertThat(await(log.restore(identity, snapshot))).as("repeated").isTrue();
        assertThat(await(log.restore(identity, new StoredSnapshot(1, Position.ORIGIN.next(DATA), 2, DATA))))
                .isFalse();
        assertThat(await(log.append(identity, Position.ORIGIN, DATA, false)).match())
                .isEqualTo(Match.TRUNCATED);
        assertThat(prune(1)).isEqualTo(Pruned.ALL);
        assertThat(await(log.catalog()).snapshots()).containsExactly(snapshot);
        assertThat(await(log.catalog()).hasOrigin()).isFalse();
        assertThat(read(1).head()).isEqualTo(1);
        append(1, DATA);
        assertThat(await(log.restore(identity, snapshot))).isFalse();
    }

    @Test
    void restoresNothingIntoAWrittenLog() {
        positions.add(Position.ORIGIN.next(Bytes.utf8("import")));
        await(log.append(identity, Position.ORIGIN, DATA, false));

        assertThat(await(log.restore(identity, upload(1)))).isFalse();
        assertThat(read(0).rows()).hasSize(1);
        assertThat(await(log.catalog()).snapshots()).isEmpty();
    }

    @Test
    void reportsItsSize() {
        long before = await(log.inspect()).sizeBytes();
        append(1, Bytes.wrap(new byte[100_000]));

        assertThat(await(log.inspect()).sizeBytes()).isGreaterThanOrEqualTo(before + 100_000);
        assertThat(await(log.inspect()).synchronousStandby()).isFalse();
    }

    @Test
    void announcesTheLastRowOfABurst() throws InterruptedException {
        BlockingQueue<Long> hints = new LinkedBlockingQueue<>();
        opened().listen(hints::add);
        boolean heard = false;
        for (int i = 0; i < (deliversHints() ? 600 : 5) && !heard; i++) {
            append(1, DATA);
            heard = hints.poll(50, TimeUnit.MILLISECONDS) != null;
        }
        assertThat(heard).isEqualTo(deliversHints());
        append(20, DATA);
        for (Long hint = 0L; heard && hint < positions.size() - 1; ) {
            hint = hints.poll(1, TimeUnit.MINUTES);
            assertThat(hint).isNotNull();
        }
    }
}
