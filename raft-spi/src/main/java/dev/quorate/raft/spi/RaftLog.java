/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * Durable storage of log entries and hard state.
 *
 * <p>Implemented by log adapters. Called by one thread at a time, which may block.
 *
 * <p><b>Durability.</b> The arguments of {@link #append}, {@link #snapshot} and {@link #install} are durable when the
 * method returns. Bytes that were durable before are never overwritten. If a method throws an exception, the outcome is
 * unknown: the call must not be repeated, and the member stops.
 *
 * <p>An entry with the index of an existing one replaces it and all entries after it.
 *
 * <pre>{@code
 * log.append(entries, new HardState(2, me, 4));   // durable: the entries can be acknowledged
 * log.snapshot(new SnapshotMark(4, 2, voters));   // entry 4 is durable in storage
 * log.release(4);                                 // entries up to 4 may be deleted
 * log.install(snapshot);                          // snapshot at 90 received from the leader
 * log.append(List.of(), new HardState(3, 0, 90)); // the next entry has index 91
 * }</pre>
 */
@API(status = API.Status.INTERNAL)
public interface RaftLog extends AutoCloseable {
    /**
     * Appends entries and the hard state.
     *
     * <p>After a crash, any prefix of the write may be left. The hard state is written last, except for commit indexes
     * that must precede an entry, see {@link HardState#commitBefore}.
     *
     * @param entries entries without gaps; may be empty
     * @throws java.io.UncheckedIOException if the disk has failed
     */
    void append(List<Entry> entries, HardState state);

    /**
     * Records that storage has all entries up to a mark, so that the next start can skip them.
     *
     * @param mark the last entry that is durable in storage
     * @throws java.io.UncheckedIOException if the disk has failed
     */
    void snapshot(SnapshotMark mark);

    /**
     * Records a snapshot from the leader, which replaces all entries of the log. Entries up to the snapshot are no
     * longer needed, and later ones were never committed. The next entry is the one after the snapshot.
     *
     * <p>Called after {@link StateMachine#receiveSnapshot} and before {@link StateMachine#installSnapshot}, so that a
     * start after a crash knows which saved snapshot to install. The term and the commit index of the hard state rise
     * to those of the snapshot; the vote is reset if the term rises. The hard state of the Raft core is appended
     * afterwards.
     *
     * @param snapshot the snapshot; the log has no entry with this index and term
     * @throws java.io.UncheckedIOException if the disk has failed
     */
    void install(Snapshot snapshot);

    /**
     * Allows the log to delete entries. It may retain some of them.
     *
     * @param index last entry that is no longer needed, which may be lower than in an earlier call; not greater than
     *     that of the last {@link #snapshot} or {@link #install}
     */
    void release(long index);

    /**
     * Returns a reader of the entries in this log. With it, a leader serves lagging followers from its disk.
     *
     * @return empty if this log cannot be read while it is open
     */
    default Optional<LogReader> reader() {
        return Optional.empty();
    }

    @Override
    void close();
}
