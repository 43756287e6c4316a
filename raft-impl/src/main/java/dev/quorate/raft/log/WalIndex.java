/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Knows where the entries of a log lie in its files, and their terms. It is told of all records in the order of
 * writing, and forgets each entry that a later record replaces. Takes about 100 bytes per MiB of log. Thread-safe.
 */
final class WalIndex {
    /** A reader starts at the beginning of a run, so it skips at most this many bytes. */
    private static final long RUN_BYTES = 256 << 10;

    /**
     * Entries that follow each other in one file, up to the first entry of the next run.
     *
     * @param offset of the record of the first entry
     * @param crc of the log before that record
     */
    record Run(WalSegment file, long offset, int crc) {}

    /** @param last the last entry of the run. Entries after it in the file may have been replaced */
    record Place(Run run, long last) {}

    private final TreeMap<Long, Run> runs = new TreeMap<>(); // by first index
    private final TreeMap<Long, Long> terms = new TreeMap<>(); // by first index
    private @Nullable Run open; // the run that the next entry may continue
    private long lastIndex = -1;
    private long lastTerm = -1;

    synchronized void add(Entry entry, WalSegment file, long offset, int crc) {
        long index = entry.index();
        if (index > lastIndex + 1) {
            clear();
        } else if (index <= lastIndex) {
            runs.tailMap(index, true).clear();
            terms.tailMap(index, true).clear();
            open = null;
            lastTerm = -1;
        }
        if (open == null || open.file.number() != file.number() || offset - open.offset >= RUN_BYTES) {
            open = new Run(file, offset, crc);
            runs.put(index, open);
        }
        if (entry.term() != lastTerm) {
            lastTerm = entry.term();
            terms.put(index, lastTerm);
        }
        lastIndex = index;
    }

    /**
     * Replays a snapshot record, which does not say whether it came from a leader. It did if the log lacks its entry.
     * One before the known entries can be ignored: if it came from a leader, the next entry replaces them all.
     */
    synchronized void replaySnapshot(SnapshotMark mark) {
        if (mark.index() > lastIndex || (terms.floorKey(mark.index()) != null && term(mark.index()) != mark.term())) {
            restartAfter(mark.index(), mark.term());
        }
    }

    /** Forgets all entries, and continues after the given one. */
    synchronized void restartAfter(long index, long term) {
        clear();
        terms.put(index, term);
        lastIndex = index;
        lastTerm = term;
    }

    synchronized void clear() {
        runs.clear();
        terms.clear();
        open = null;
        lastIndex = -1;
        lastTerm = -1;
    }

    /** Forgets the entries in a file and in all earlier ones. */
    synchronized void dropUpTo(WalSegment file) {
        while (!runs.isEmpty() && runs.firstEntry().getValue().file.number() <= file.number()) {
            runs.pollFirstEntry();
        }
        Long needed = terms.floorKey(runs.isEmpty() ? lastIndex : runs.firstKey() - 1);
        if (needed != null) {
            terms.headMap(needed).clear();
        }
    }

    /** Returns -1 if the term is not known. */
    synchronized long term(long index) {
        Map.Entry<Long, Long> term = terms.floorEntry(index);
        return term == null || index > lastIndex ? -1 : term.getValue();
    }

    /** Returns null if the entry is not known. */
    synchronized @Nullable Place find(long index) {
        Map.Entry<Long, Run> run = runs.floorEntry(index);
        Long next = runs.higherKey(index);
        return run == null || index > lastIndex ? null : new Place(run.getValue(), next == null ? lastIndex : next - 1);
    }
}
