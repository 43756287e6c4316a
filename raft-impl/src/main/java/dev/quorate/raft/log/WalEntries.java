/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Replays the records of a log in the order in which they were written, to find the entries that it holds.
 *
 * <pre>
 * entries 1 to 10, entry 6        1 to 6: the replaced entry and all entries after it were never committed
 * entries 1 to 10, snapshot 7     1 to 10: the member's own snapshot, which contains entry 7
 * entries 1 to 10, snapshot 90    none, the next one is 91: a received snapshot has replaced them
 * entries 1 to 10, snapshot 7 of another term
 *                                 none, the next one is 8: entries 7 to 10 were never committed
 * </pre>
 *
 * <p>Only entries that storage has not applied are needed. Applied ones are kept for followers within a size limit, so
 * that a log of any length can be read. Not thread-safe.
 */
final class WalEntries {
    private static final int ENTRY_BYTES = 96; // estimated size of the objects around the data

    private final SnapshotMark start;
    private final long needed; // entries before this one may be dropped
    private final long keptBytes;
    private final Deque<Entry> entries = new ArrayDeque<>(); // the end of the replayed log, after the snapshot
    private long bytes; // total size of these entries
    private long first; // first index of the replayed log, including dropped entries; 0 if it is empty
    private long last;
    private boolean reachesStart; // the replayed log contains the entry of the snapshot, or begins directly after it
    private SnapshotMark lastSnapshot = SnapshotMark.NONE; // the last one replayed

    /**
     * Creates an empty replay.
     *
     * @param start the last valid snapshot of the log
     * @param applied applied index of storage
     * @param keptBytes size limit of the applied entries
     */
    WalEntries(SnapshotMark start, long applied, long keptBytes) {
        this.start = start;
        this.needed = Math.max(start.index(), applied);
        this.keptBytes = keptBytes;
    }

    /** Replays an entry, and copies its data. The file name is used in the error message if the entry leaves a gap. */
    void add(Entry entry, String file) {
        long index = entry.index();
        if (first != 0 && index > last + 1 && index != lastSnapshot.index() + 1) {
            throw new WalDamagedException(file, 0, "entry " + index + " follows entry " + last);
        }
        if (index < first || index > last + 1) {
            clear();
        }
        replaceFrom(index);
        if (first == 0) {
            first = index;
        }
        last = index;
        if (index <= start.index()) {
            reachesStart = index == start.index() && entry.term() == start.term();
        } else if (first == start.index() + 1) {
            reachesStart = true;
        }
        if (index > start.index()) {
            entries.add(new Entry(
                    entry.term(), index, entry.type(), Bytes.wrap(entry.data().toArray())));
            bytes += size(entry);
        }
        while (bytes > keptBytes && entries.size() > 1 && entries.getFirst().index() < needed) {
            bytes -= size(entries.removeFirst());
        }
    }

    private static long size(Entry entry) {
        return (long) entry.data().length() + ENTRY_BYTES;
    }

    private void replaceFrom(long index) {
        while (!entries.isEmpty() && entries.getLast().index() >= index) {
            bytes -= size(entries.removeLast());
        }
    }

    private void clear() {
        entries.clear();
        bytes = 0;
        first = 0;
        last = 0;
        reachesStart = false;
    }

    /** Replays a snapshot record. A snapshot that was never committed has no effect. */
    void addSnapshot(SnapshotMark mark) {
        lastSnapshot = mark;
        if (mark.equals(start) && !reachesStart) {
            clear(); // the snapshot has replaced the entries
        }
    }

    /** Returns the first index after the snapshot, including dropped entries; 0 if there is none. */
    long firstAfterSnapshot() {
        return last <= start.index() ? 0 : Math.max(first, start.index() + 1);
    }

    /**
     * Returns the entries after the snapshot. Applied ones may be missing at the beginning, except the last applied
     * one.
     */
    List<Entry> afterSnapshot() {
        return List.copyOf(entries);
    }
}
