/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Snapshot;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log as the protocol sees it: the durable entries of {@link LogStorage}, followed by those of {@link Unstable}.
 *
 * <p>Instead of the term of an unknown entry, methods return {@link LogStorage#COMPACTED} or
 * {@link LogStorage#UNAVAILABLE}. Both are negative.
 *
 * <p>Source: etcd-io/raft v3.7.0, {@code log.go}.
 */
final class LogView {
    private final LogStorage storage;
    private final Unstable unstable;
    private final ApplyWindow applyWindow;
    private long committed; // highest entry known to be durable on a quorum; never decreases

    LogView(LogStorage storage, long applyBytesMax) {
        this.storage = storage;
        unstable = new Unstable(storage.lastIndex() + 1);
        committed = storage.firstIndex() - 1;
        applyWindow = new ApplyWindow(committed, applyBytesMax);
    }

    Unstable unstable() {
        return unstable;
    }

    long committed() {
        return committed;
    }

    long applied() {
        return applyWindow.applied();
    }

    long firstIndex() {
        Snapshot pending = unstable.snapshot();
        return pending != null ? pending.index() + 1 : storage.firstIndex();
    }

    long lastIndex() {
        if (unstable.hasEntries()) {
            return unstable.endIndexExclusive() - 1;
        }
        Snapshot pending = unstable.snapshot();
        return pending != null ? pending.index() : storage.lastIndex();
    }

    long term(long index) {
        long term = unstable.termOrMinusOne(index);
        if (term >= 0) {
            return term;
        }
        if (index + 1 < firstIndex()) {
            return LogStorage.COMPACTED;
        }
        return index > lastIndex() ? LogStorage.UNAVAILABLE : storage.term(index);
    }

    long termEvenIfDropped(long index) {
        long term = term(index);
        return term == LogStorage.COMPACTED ? storage.droppedTerm(index) : term;
    }

    /** See {@link LogStorage#droppedEntries}. */
    @Nullable
    List<Entry> droppedEntries(long memberId, long from) {
        return storage.droppedEntries(memberId, from);
    }

    long lastTerm() {
        long term = term(lastIndex());
        if (term < 0) {
            throw new IllegalStateException("the term of the last entry, " + lastIndex() + ", is unknown");
        }
        return term;
    }

    boolean matches(long term, long index) {
        return term(index) == term;
    }

    /**
     * Returns whether a log that ends with the given entry is at least as up-to-date as this one (Raft paper, section
     * 5.4.1).
     */
    boolean isUpToDate(long term, long index) {
        long ours = lastTerm();
        return term > ours || (term == ours && index >= lastIndex());
    }

    /** Appends entries, which may replace uncommitted ones. Returns the last index. */
    long append(List<Entry> entries) {
        if (!entries.isEmpty()) {
            if (entries.getFirst().index() <= committed) {
                throw new IllegalStateException("entry " + entries.getFirst().index() + " would be overwritten, but "
                        + committed + " is committed");
            }
            unstable.truncateAndAppend(entries);
        }
        return lastIndex();
    }

    /**
     * Appends entries from the leader if the logs match at the entry before them (Raft paper, section 5.3).
     *
     * @return index of the last entry sent, -1 if the logs do not match
     */
    long maybeAppend(long prevTerm, long prevIndex, List<Entry> entries, long leaderCommit) {
        if (!matches(prevTerm, prevIndex)) {
            return -1;
        }
        int known = 0;
        while (known < entries.size()
                && matches(entries.get(known).term(), entries.get(known).index())) {
            known++;
        }
        if (known < entries.size()) {
            append(entries.subList(known, entries.size()));
        }
        long last = prevIndex + entries.size();
        commitTo(Math.min(leaderCommit, last));
        return last;
    }

    /**
     * Returns the highest index at which this log may match another log that has an entry ({@code term},
     * {@code index}). It is at most {@code index}, and the entry there has at most {@code term} or an unknown term.
     */
    long findConflict(long term, long index) {
        long at = index;
        while (at > 0) {
            long ours = termEvenIfDropped(at);
            if (ours < 0 || ours <= term) {
                return at;
            }
            at--;
        }
        return 0;
    }

    void commitTo(long index) {
        if (index <= committed) {
            return;
        }
        if (index > lastIndex()) {
            throw new IllegalStateException("entry " + index + " is committed, but the log ends at " + lastIndex()
                    + ": the data directory of this member was emptied, cut short or set back."
                    + " Move that directory aside. Then remove the member from the cluster, and add it again");
        }
        committed = index;
    }

    /**
     * Commits up to an entry if it is of the given term (Raft paper, section 5.4.2). Returns whether the commit index
     * has changed.
     */
    boolean maybeCommit(long term, long index) {
        if (term == 0 || index <= committed || !matches(term, index)) {
            return false;
        }
        commitTo(index);
        return true;
    }

    /** Restores the commit index at the start. */
    void loadCommitted(long index) {
        if (index < committed || index > lastIndex()) {
            throw new IllegalArgumentException(
                    "commit index " + index + " is not between " + committed + " and " + lastIndex());
        }
        committed = index;
    }

    /** Returns the encoded size of entries of this log. */
    long encodedSize(List<Entry> entries) {
        return EntrySizes.encoded(entries, term(entries.getFirst().index() - 1));
    }

    void appliedTo(long index, long bytes) {
        if (index > committed) {
            throw new IllegalStateException("entry " + index + " is applied, but only " + committed + " is committed");
        }
        applyWindow.appliedTo(index, bytes);
    }

    void restore(Snapshot snapshot) {
        committed = snapshot.index();
        unstable.restore(snapshot);
    }

    @Nullable
    Snapshot snapshot() {
        Snapshot pending = unstable.snapshot();
        return pending != null ? pending : storage.snapshot();
    }

    boolean hasPendingSnapshot() {
        return unstable.snapshot() != null;
    }

    private long appliableEnd(boolean allowUnstable) {
        return 1 + (allowUnstable ? committed : Math.min(committed, unstable.firstIndex() - 1));
    }

    boolean hasNextCommitted(boolean allowUnstable) {
        return !applyWindow.isPaused()
                && !hasPendingSnapshot()
                && applyWindow.applying() + 1 < appliableEnd(allowUnstable);
    }

    /**
     * Returns the committed entries to apply next. Entries that are not durable yet are included only if the caller
     * allows it.
     */
    List<Entry> nextCommitted(boolean allowUnstable) {
        if (!hasNextCommitted(allowUnstable)) {
            return List.of();
        }
        long from = applyWindow.applying() + 1;
        List<Entry> entries = slice(from, appliableEnd(allowUnstable), applyWindow.bytesLeft());
        if (entries == null) {
            throw new IllegalStateException("entry " + from + " is to be applied, but it was dropped from the log");
        }
        return entries;
    }

    void acceptApplying(List<Entry> entries, boolean allowUnstable) {
        long last = entries.getLast().index();
        applyWindow.accept(last, encodedSize(entries), last + 1 < appliableEnd(allowUnstable));
    }

    /** Returns entries from an index on; null if the first one was dropped. */
    @Nullable
    List<Entry> entriesFrom(long index, long bytesMax) {
        return index > lastIndex() ? List.of() : slice(index, lastIndex() + 1, bytesMax);
    }

    /** Returns whether a configuration change is committed but not applied yet. */
    boolean hasUnappliedConfChange() {
        long from = applied() + 1;
        while (from <= committed) {
            List<Entry> page = slice(from, committed + 1, applyWindow.bytesMax());
            if (page == null || page.isEmpty()) {
                throw new IllegalStateException("entry " + from + " is to be applied, but it was dropped from the log");
            }
            for (Entry entry : page) {
                if (entry.type() != EntryType.NORMAL) {
                    return true;
                }
            }
            from += page.size();
        }
        return false;
    }

    /** Returns entries within a size limit, but at least one; null if the first one was dropped. */
    private @Nullable List<Entry> slice(long from, long endExclusive, long bytesMax) {
        if (from < firstIndex()) {
            return null;
        }
        if (endExclusive > lastIndex() + 1) {
            throw new IllegalStateException(
                    "entries up to " + (endExclusive - 1) + " are requested, but the log ends at " + lastIndex());
        }
        if (from >= unstable.firstIndex()) {
            return EntrySizes.limit(unstable.slice(from, endExclusive), term(from - 1), bytesMax);
        }
        long cut = Math.min(endExclusive, unstable.firstIndex());
        List<Entry> durable = storage.entries(from, cut, bytesMax);
        if (durable == null || cut == endExclusive || durable.size() < cut - from) {
            return durable;
        }
        long size = encodedSize(durable);
        if (size >= bytesMax) {
            return durable;
        }
        List<Entry> rest = EntrySizes.limit(unstable.slice(cut, endExclusive), term(cut - 1), bytesMax - size);
        if (rest.size() == 1 && size + encodedSize(rest) > bytesMax) {
            return durable;
        }
        List<Entry> all = new ArrayList<>(durable.size() + rest.size());
        all.addAll(durable);
        all.addAll(rest);
        return all;
    }
}
