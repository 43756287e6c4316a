/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * Reads committed entries from the durable log of a running member, from any index on that the log still has.
 *
 * <p>Implemented by log adapters. Thread-safe, also against the thread that writes the log. Only {@link #read} may wait
 * for a disk. The log does not know which entries are committed, so the caller names the last one. An entry that was
 * replaced by a later append or by a received snapshot is never returned.
 */
@API(status = API.Status.INTERNAL)
public interface LogReader {
    /**
     * Consecutive entries.
     *
     * @param previousTerm term of the entry before the first one
     * @param entries at least one entry
     */
    record Slice(long previousTerm, List<Entry> entries) {
        /** Copies the list. */
        public Slice {
            entries = List.copyOf(entries);
        }
    }

    /**
     * Reads entries.
     *
     * @param first index of the first entry
     * @param committed index of an entry that is committed, and durable in this log; no later entry is returned
     * @param bytesMax limit of their encoded size; the first entry is returned in any case
     * @return empty if the log no longer has the first entry, or the term before it
     * @throws java.io.UncheckedIOException if the disk fails, or the entries are damaged
     */
    Optional<Slice> read(long first, long committed, long bytesMax);

    /**
     * Returns how far the log is durable. A leader may apply entries before its own disk has them.
     *
     * @return index of the last durable entry; 0 if that is not known, which is the default
     */
    default long durableIndex() {
        return 0;
    }

    /**
     * Returns the term of a committed entry, if that is known without reading.
     *
     * @param index index of the entry
     * @return its term; -1 if it is not known
     */
    long term(long index);

    /**
     * Returns how much disk space the log takes from an entry on.
     *
     * @param index index of the entry
     * @return approximate size in bytes; {@link Long#MAX_VALUE} if the entry is certainly gone
     */
    long bytesFrom(long index);
}
