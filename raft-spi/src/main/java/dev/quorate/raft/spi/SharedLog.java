/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.apiguardian.api.API;

/**
 * A log of opaque rows in a database that several instances share, with the snapshots that permit its truncation.
 *
 * <p>The database numbers the rows without gaps, and never deletes the last one. A new store has only the row
 * {@link Position#ORIGIN}. Calls return only durable rows. A row whose append was interrupted may become durable later,
 * at the latest together with a later row.
 *
 * <p>An append adds a stamp to its data: the server's clock under the log's lock, in microseconds since 1970, as 8
 * bytes in big-endian order. The stamp is part of the row's data, and so of its link. {@link #open} upgrades a store of
 * an earlier format, whose rows have no stamp.
 *
 * <p>All methods are thread-safe and do not block. Each future completes within a bounded time, on a thread that its
 * callback may keep busy, and fails only with a {@link SharedLogException}. A call that has failed may still take
 * effect, also after later calls. Appends, reads and the other calls do not wait for each other. Every call rejects a
 * standby. After {@link #open}, every call also rejects a store with another ID or an unknown format, and tables that
 * lack the store's row or the log.
 */
@API(status = API.Status.INTERNAL)
public interface SharedLog extends AutoCloseable {
    /** The format of the store, and of all new rows. */
    int FORMAT = 2;

    /** A row's number, and the hash that links it to all rows before it. */
    record Position(long row, Bytes link) {
        public static final Position ORIGIN = new Position(0, Bytes.EMPTY);

        /** Returns the position of the next row. Its link is the SHA-256 of this link and its data. */
        public Position next(Bytes data) {
            try {
                MessageDigest sha = MessageDigest.getInstance("SHA-256");
                sha.update(link.sharedArray(), link.sharedOffset(), link.length());
                sha.update(data.sharedArray(), data.sharedOffset(), data.length());
                return new Position(row + 1, Bytes.wrap(sha.digest()));
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException("this JVM has no SHA-256", e);
            }
        }
    }

    /** A row with its stored number and link, which the caller verifies. */
    record Row(Position position, Bytes data) {}

    /**
     * The server that has answered a call.
     *
     * @param identity changes with every restart, failover, restore, clone and upgrade
     * @param clockMicros the server's clock, since 1970. If the call has stamped a row, it is that stamp
     */
    record Server(String identity, long clockMicros) {}

    /** What the log has at the caller's position. A hole between the first and the last row fails the call. */
    enum Match {
        /** The same row, even if it is not known to be durable. */
        PRESENT,
        /** The log begins after it. */
        TRUNCATED,
        /** The log ends before it, or has another row there. */
        LOST
    }

    /**
     * The log after the caller's position, at one moment during the call.
     *
     * @param head the last durable row
     * @param rows the next durable rows: a few MiB at most, but at least one if any exists. Empty without a match
     * @param appended the number of the row that this call has appended and made durable; otherwise 0
     */
    record Tail(Server server, Match match, long head, List<Row> rows, long appended) {}

    /**
     * A snapshot of the state after a row. Its parts have the numbers from 0 on.
     *
     * @param id drawn by its writer
     * @param manifest opaque and small
     */
    record StoredSnapshot(long id, Position position, int parts, Bytes manifest) {}

    /**
     * The places from which the log can be applied. If one of them is unreadable, it has all snapshots and no origin.
     *
     * @param snapshots the published snapshots whose positions are in the log, the newest first
     * @param hasOrigin whether the log begins with {@link Position#ORIGIN}
     */
    record Catalog(Server server, List<StoredSnapshot> snapshots, boolean hasOrigin) {}

    /**
     * Checks the server and the privileges, and creates an empty store if none of its tables exists. It is called until
     * it has succeeded once, and before any other call.
     *
     * @return the store's ID, which is positive
     */
    CompletableFuture<Long> open();

    /** Like {@link #open}, but fails with {@code absent} instead of creating a store. By default, it always fails. */
    default CompletableFuture<Long> openExisting(SharedLogException absent) {
        return CompletableFuture.failedFuture(absent);
    }

    /** Reads the log after a position, with a query that begins after this call. */
    CompletableFuture<Tail> read(Position known);

    /** Reads as {@link #read} does, without delaying such a call. */
    CompletableFuture<Tail> reread(Position known);

    /**
     * Appends a row if the server has this identity and the position is present. Otherwise it only reads. It fails
     * unless the row is as durable as the database's replication promises.
     *
     * @param announce whether to send a hint to all listeners
     */
    CompletableFuture<Tail> append(String identity, Position known, Bytes data, boolean announce);

    /** Sends a hint of a durable row to all listeners. The more bytes it has, the longer the next hint may wait. */
    void announce(long row, int bytes);

    /** Sets the receiver of hints: the numbers of announced rows, including own ones. Hints may be lost or wrong. */
    void listen(LongConsumer hints);

    CompletableFuture<Catalog> catalog();

    /** Stores a part of an unpublished snapshot. It may be repeated. Fails if the server has another identity. */
    CompletableFuture<?> putPart(String identity, long snapshotId, int number, Bytes data);

    /** Returns a part of a snapshot; empty if it is missing. */
    CompletableFuture<Bytes> part(long snapshotId, int number);

    /**
     * Publishes a snapshot, atomically with these checks: the server has this identity, the snapshot's position is in
     * the log, no published snapshot has that row or a later one, and all parts exist.
     *
     * @return false if a check has failed
     */
    CompletableFuture<Boolean> publish(String identity, StoredSnapshot snapshot);

    /**
     * Lets a store that was never written begin with a snapshot: an empty row 1 with the snapshot's link replaces the
     * origin, and the snapshot is published there. That is atomic with these checks: the server has this identity, the
     * log has only its origin, and all parts exist. The result is as durable as an append. If the log ends at the
     * snapshot's position already, the call only makes that row durable.
     *
     * @return false if a check has failed
     */
    CompletableFuture<Boolean> restore(String identity, StoredSnapshot snapshot);

    /**
     * Facts about the database, for operators.
     *
     * @param sizeBytes of the store's tables, with their indexes and dead rows
     * @param fsync whether commits are flushed to the disk
     * @param synchronousStandby whether commits wait for a standby
     * @param hidesTimeline whether the client is unable to recognize a restarted former primary
     * @param wraparound the server's warning that it runs out of transaction IDs; otherwise empty
     */
    record Condition(
            long sizeBytes, boolean fsync, boolean synchronousStandby, boolean hidesTimeline, String wraparound) {}

    CompletableFuture<Condition> inspect();

    /** The result of {@link #prune}. */
    enum Pruned {
        ALL,
        /** A further call would delete more. */
        SOME,
        /** Nothing was deleted, because a kept snapshot lacks a part, or its position is not in the log. */
        UNSAFE
    }

    /**
     * Keeps the two newest published snapshots, and deletes a bounded amount of the rest: other snapshots, unpublished
     * parts, and the first rows of the log. Rows are deleted only if two snapshots are kept, and only before the older
     * one. The checks and the deletion are atomic. Fails if the server has another identity. If the database cannot
     * read a part or a row, that part or the whole log stays, and the call fails once nothing else is left.
     *
     * @param keptRow a further row from which the log is kept
     */
    CompletableFuture<Pruned> prune(String identity, long keptRow);

    /** Lets later calls use new connections, because the open ones may lead to a former primary. */
    void reconnect();

    /** Closes the connections without cancelling a statement, and fails the pending calls. */
    @Override
    void close();
}
