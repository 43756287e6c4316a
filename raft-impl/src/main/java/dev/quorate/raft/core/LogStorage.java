/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Snapshot;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Read access of the core to the durable part of the log.
 *
 * <p>Implemented by the driver, in memory. Called on the thread that steps the core; must not block. Between two calls
 * of the core only entries that the core has handed out may be added, and they must be added before their durability is
 * acknowledged. The storage may drop entries from its beginning, but only applied ones.
 *
 * <p>Source: etcd-io/raft v3.7.0, {@code storage.go}.
 */
@API(status = API.Status.INTERNAL)
public interface LogStorage {
    /** Returned instead of a term if the entry was dropped. */
    long COMPACTED = -1;

    /** Returned instead of a term if the entry is after the end of the log. */
    long UNAVAILABLE = -2;

    /** Returns the hard state at the start. */
    HardState hardState();

    /**
     * Returns the configuration at the start, as of the applied index.
     *
     * @return voters and learners
     */
    ConfState confState();

    /**
     * Returns the index of the first available entry.
     *
     * @return the index; {@link #lastIndex} + 1 if the log is empty
     */
    long firstIndex();

    /** Returns the index of the last entry. */
    long lastIndex();

    /**
     * Returns the term of an entry. The term of the entry before {@link #firstIndex} is available too.
     *
     * @return its term, {@link #COMPACTED} or {@link #UNAVAILABLE}
     */
    long term(long index);

    /**
     * Returns entries within a size limit, but at least one.
     *
     * @param from first index
     * @param endExclusive index after the last entry, at most {@link #lastIndex} + 1
     * @param bytesMax limit of the encoded size
     * @return the entries, an immutable list; null if the first one was dropped
     */
    @Nullable
    List<Entry> entries(long from, long endExclusive, long bytesMax);

    /**
     * Returns entries that were dropped, for a follower, if the driver can get them back from a disk.
     *
     * @param from index of the first entry, below {@link #firstIndex}
     * @return null if the follower needs a snapshot. Empty if it has to wait; the driver then calls
     *     {@link RaftCore#sendMore} when the entries are there
     */
    default @Nullable List<Entry> droppedEntries(long memberId, long from) {
        return null;
    }

    /**
     * Returns the term of an entry that was dropped. It is known for the entry before any {@link #droppedEntries}.
     *
     * @return its term, or {@link #COMPACTED}
     */
    default long droppedTerm(long index) {
        return COMPACTED;
    }

    /**
     * Returns a snapshot for a follower that needs dropped entries.
     *
     * @return the snapshot; null if it is temporarily unavailable, and the core will retry
     */
    @Nullable
    Snapshot snapshot();
}
