/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.core.EntryWindow;
import dev.quorate.raft.spi.Entry;
import java.util.List;

/**
 * Size of the entries of the log that are not applied yet, durable or not. Confined to the thread that runs the
 * mailbox.
 */
final class Backlog {
    private EntryWindow entries;
    private long bytes;
    private long arrivingBytes; // passed to the core, which has not handed them out for writing yet

    /** Creates the backlog of a log whose entries after {@code applied} are all in the tail. */
    Backlog(LogTail tail, long applied) {
        entries = new EntryWindow(applied + 1);
        List<Entry> stored =
                applied < tail.lastIndex() ? tail.entries(applied + 1, tail.lastIndex() + 1, Long.MAX_VALUE) : null;
        if (stored != null) {
            append(stored);
        }
    }

    long bytes() {
        return bytes + arrivingBytes;
    }

    /** Returns the size of the entries after an index. */
    long bytesAfter(long index) {
        long sum = 0;
        for (long i = Math.max(index + 1, entries.firstIndex()); i < entries.endIndexExclusive(); i++) {
            sum += LogTail.size(entries.get(i));
        }
        return sum;
    }

    /** Counts entries that the core is about to receive, until {@link #settle} is called. */
    void expect(long entryBytes) {
        arrivingBytes += entryBytes;
    }

    /** Called when the core has handed out all entries that it has accepted. */
    void settle() {
        arrivingBytes = 0;
    }

    /** Adds entries that are handed out for writing. They replace existing ones from the first new index on. */
    void append(List<Entry> more) {
        if (more.isEmpty()) {
            return;
        }
        bytes -= bytesAfter(more.get(0).index() - 1);
        for (int i = 0; i < more.size(); i++) {
            bytes += LogTail.size(more.get(i));
        }
        entries.append(more);
    }

    /** Removes the entries up to an index. */
    void applied(long index) {
        if (index >= entries.firstIndex()) {
            for (long i = entries.firstIndex(); i <= index; i++) {
                bytes -= LogTail.size(entries.get(i));
            }
            entries.dropBefore(index + 1);
        }
    }

    /** Removes all entries, because a snapshot replaces the log. */
    void install(long snapshotIndex) {
        entries = new EntryWindow(snapshotIndex + 1);
        bytes = 0;
    }
}
