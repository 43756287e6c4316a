/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.core.EntryWindow;
import dev.quorate.raft.core.LogStorage;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotGuard;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The end of the durable log in memory. It holds the entries that are not applied yet, and applied ones that followers
 * may need. It knows terms and configurations back to the last snapshot. Confined to the thread that runs the mailbox.
 */
final class LogTail implements LogStorage {
    private static final int ENTRY_BYTES = 96; // estimated size of the objects around the data

    private final HardState hardState;
    private final ConfState startConfState;
    private EntryWindow entries;
    private long bytes; // total size of the entries in memory
    private long appliedBytes; // part of them that is applied
    private final TreeMap<Long, Long> termsByFirstIndex = new TreeMap<>();
    private final TreeMap<Long, ConfState> confStatesByIndex = new TreeMap<>();
    private long snapshotIndex;
    private long applied;
    private @Nullable OldEntries disk;
    private SnapshotGuard guard = SnapshotGuard.NONE;

    /**
     * Creates the tail with the entries that were read at the start. If entries after the snapshot are missing, the
     * first loaded one only provides the term before its successor.
     *
     * @param stored contents of the log
     * @param state the hard state at the start
     * @param applied the applied index of storage
     * @param confState the configuration at the applied index
     */
    LogTail(StoredLog stored, HardState state, long applied, ConfState confState) {
        hardState = state;
        startConfState = confState;
        SnapshotMark snapshot = stored.snapshot();
        List<Entry> loaded = stored.entries();
        boolean contiguous = loaded.isEmpty() || loaded.get(0).index() == snapshot.index() + 1;
        snapshotIndex = contiguous ? snapshot.index() : loaded.get(0).index();
        entries = new EntryWindow(snapshotIndex + 1);
        this.applied = applied;
        termsByFirstIndex.put(
                snapshotIndex, contiguous ? snapshot.term() : loaded.get(0).term());
        confStatesByIndex.put(snapshot.index(), snapshot.confState());
        confStatesByIndex.put(applied, confState);
        append(contiguous ? loaded : loaded.subList(1, loaded.size()));
        appliedBytes = size(firstIndex(), applied);
    }

    /** Appends durable entries. They replace existing ones from the first new index on. */
    void append(List<Entry> more) {
        if (more.isEmpty()) {
            return;
        }
        long first = more.get(0).index();
        for (long i = first; i <= lastIndex(); i++) {
            bytes -= size(entries.get(i));
        }
        while (termsByFirstIndex.lastKey() >= first) {
            termsByFirstIndex.pollLastEntry();
        }
        long term = termsByFirstIndex.lastEntry().getValue();
        for (int i = 0; i < more.size(); i++) {
            Entry entry = more.get(i);
            bytes += size(entry);
            if (entry.term() != term) {
                term = entry.term();
                termsByFirstIndex.put(entry.index(), term);
            }
        }
        entries.append(more);
    }

    /** Records the configuration that an applied entry has put in force. */
    void putConfState(long index, ConfState confState) {
        confStatesByIndex.put(index, confState);
    }

    /** Returns the memory that an entry takes. */
    static long size(Entry entry) {
        return (long) entry.data().length() + ENTRY_BYTES;
    }

    /**
     * Records the applied index, and drops applied entries that are not needed.
     *
     * @param needed first entry that followers may need
     * @param bytesMin entries before {@code needed} are kept too while the total size is not above this
     * @param bytesMax entries from {@code needed} on are dropped too while the total size is above this
     */
    void applied(long index, long needed, long bytesMin, long bytesMax) {
        appliedBytes += size(applied + 1, index);
        applied = Math.max(applied, index); // a batch may end after a later snapshot was installed in the log
        long first = firstIndex();
        long dropped = 0;
        for (; first < needed && bytes - dropped > bytesMin; first++) {
            dropped += size(entries.get(first));
        }
        for (; first <= index && bytes - dropped > bytesMax; first++) {
            dropped += size(entries.get(first));
        }
        dropBefore(first, dropped);
    }

    /** Drops the oldest applied entries until the rest take at most the given bytes. */
    void limitApplied(long bytesMax) {
        long first = firstIndex();
        long dropped = 0;
        for (; first <= applied && appliedBytes - dropped > bytesMax; first++) {
            dropped += size(entries.get(first));
        }
        if (dropped > 0) {
            dropBefore(first, dropped);
        }
    }

    long appliedBytes() {
        return appliedBytes;
    }

    private long size(long first, long last) {
        long sum = 0;
        for (long i = first; i <= last; i++) {
            sum += size(entries.get(i));
        }
        return sum;
    }

    private void dropBefore(long first, long droppedBytes) {
        bytes -= droppedBytes;
        appliedBytes -= droppedBytes;
        entries.dropBefore(first);
        dropOldTerms();
    }

    /**
     * Drops terms that are not needed. They are kept back to the last snapshot, and back to the entry before the first
     * one in memory.
     */
    private void dropOldTerms() {
        long needed = Math.min(snapshotIndex, firstIndex() - 1);
        if (termsByFirstIndex.firstKey() < needed) {
            long term = term(needed);
            termsByFirstIndex.headMap(needed, true).clear();
            termsByFirstIndex.put(needed, term);
        }
    }

    /**
     * Describes the state at an applied entry, which must not precede the last snapshot. Drops older terms and
     * configurations.
     */
    SnapshotMark snapshotAt(long index) {
        SnapshotMark mark = markAt(index);
        snapshotIndex = index;
        dropOldTerms();
        confStatesByIndex.headMap(index, true).clear();
        confStatesByIndex.put(index, mark.confState());
        return mark;
    }

    private SnapshotMark markAt(long index) {
        return new SnapshotMark(
                index, term(index), confStatesByIndex.floorEntry(index).getValue());
    }

    /** Replaces the log by a snapshot of the leader. */
    void install(SnapshotMark mark) {
        entries = new EntryWindow(mark.index() + 1);
        bytes = 0;
        appliedBytes = 0;
        snapshotIndex = mark.index();
        applied = mark.index();
        termsByFirstIndex.clear();
        termsByFirstIndex.put(mark.index(), mark.term());
        confStatesByIndex.clear();
        confStatesByIndex.put(mark.index(), mark.confState());
    }

    @Override
    public HardState hardState() {
        return hardState;
    }

    @Override
    public ConfState confState() {
        return startConfState;
    }

    @Override
    public long firstIndex() {
        return entries.firstIndex();
    }

    @Override
    public long lastIndex() {
        return entries.endIndexExclusive() - 1;
    }

    @Override
    public long term(long index) {
        if (index > lastIndex()) {
            return UNAVAILABLE;
        }
        var term = termsByFirstIndex.floorEntry(index);
        return term == null ? COMPACTED : term.getValue();
    }

    @Override
    public @Nullable List<Entry> entries(long from, long endExclusive, long bytesMax) {
        return from < firstIndex() ? null : entries.slice(from, endExclusive, bytesMax);
    }

    void serveDroppedEntriesFrom(@Nullable OldEntries source, SnapshotGuard guard) {
        this.guard = guard;
        disk = source;
    }

    @Override
    public @Nullable List<Entry> droppedEntries(long memberId, long from) {
        if (disk != null) {
            return disk.entries(memberId, from);
        }
        return guard.requestSnapshot(memberId, from == 1) ? null : List.of();
    }

    @Override
    public long droppedTerm(long index) {
        return disk == null ? COMPACTED : Math.max(COMPACTED, disk.term(index));
    }

    /**
     * Describes the snapshot to send. The state machine takes the snapshot later, right before it is sent, at the same
     * or a later index.
     */
    @Override
    public @Nullable Snapshot snapshot() {
        return applied == 0 ? null : new Snapshot(markAt(applied), Bytes.EMPTY);
    }
}
