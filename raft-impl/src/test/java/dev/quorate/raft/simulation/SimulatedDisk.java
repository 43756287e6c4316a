/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.simulation;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Persistent part of a log. A write consists of several records. If the process dies during the write, or the write
 * fails, a random number of its first records is kept.
 */
public final class SimulatedDisk {
    private final long memberId;
    private final List<Entry> entries = new ArrayList<>(); // after the snapshot
    private final List<Entry> covered = new ArrayList<>(); // up to the snapshot, and not released yet
    private long coveredAfterTerm; // term of the entry before those
    private SnapshotMark mark = SnapshotMark.NONE;
    private HardState state = HardState.EMPTY;
    private List<Runnable> recordsInProgress = List.of();

    /**
     * Creates an empty disk.
     *
     * @param memberId id of its member
     */
    public SimulatedDisk(long memberId) {
        this.memberId = memberId;
    }

    /**
     * Creates a disk whose log begins with a snapshot.
     *
     * @param memberId id of its member
     * @param start the snapshot
     */
    public SimulatedDisk(long memberId, SnapshotMark start) {
        this(memberId);
        mark = start;
        coveredAfterTerm = start.term();
    }

    /**
     * Returns the member id.
     *
     * @return the id
     */
    public long memberId() {
        return memberId;
    }

    /**
     * Returns the snapshot with which the log begins.
     *
     * @return the snapshot
     */
    public SnapshotMark mark() {
        return mark;
    }

    /**
     * Returns the hard state.
     *
     * @return the hard state
     */
    public HardState state() {
        return state;
    }

    /**
     * Returns the entries after the snapshot.
     *
     * @return the entries
     */
    public List<Entry> entries() {
        return entries;
    }

    /**
     * Returns the index of the last entry.
     *
     * @return the index
     */
    public long lastIndex() {
        return mark.index() + entries.size();
    }

    /** Returns the term of an entry; -1 if it does not exist. */
    long term(long index) {
        long at = index - mark.index();
        if (at == 0) {
            return mark.term();
        }
        return at < 0 || at > entries.size() ? -1 : entries.get((int) at - 1).term();
    }

    /**
     * Returns whether the disk holds an entry or a snapshot that covers it.
     *
     * @param term term of the entry
     * @param index index of the entry
     * @return true if it does
     */
    public boolean holds(long term, long index) {
        return index <= mark.index() || term(index) == term;
    }

    /**
     * Appends an entry, which replaces existing ones from its index on.
     *
     * @param entry the entry
     * @param rules the rules to check
     */
    public void put(Entry entry, Rules rules) {
        long at = entry.index() - mark.index();
        rules.require(at > 0 && at <= entries.size() + 1, "a log has no gaps", memberId, entry, lastIndex());
        entries.subList((int) at - 1, entries.size()).clear();
        rules.written(entry, term(entry.index() - 1));
        entries.add(entry);
    }

    /**
     * Replaces the hard state.
     *
     * @param next the new hard state
     * @param rules the rules to check
     */
    public void put(HardState next, Rules rules) {
        boolean sameVote = state.vote() == 0 || next.vote() == state.vote();
        rules.require(
                next.term() > state.term() || (next.term() == state.term() && sameVote),
                "the term never decreases, and there is one vote per term",
                memberId,
                state,
                next);
        state = next;
    }

    /** Records a snapshot of this member and drops the entries up to it. */
    void note(SnapshotMark noted) {
        covered.addAll(entries.subList(0, (int) (noted.index() - mark.index())));
        entries.subList(0, (int) (noted.index() - mark.index())).clear();
        mark = noted;
    }

    /** Records a received snapshot, which replaces all entries. */
    void install(SnapshotMark noted) {
        covered.clear();
        coveredAfterTerm = noted.term();
        entries.clear();
        mark = noted;
    }

    /** Deletes the entries up to an index. */
    void release(long index) {
        while (!covered.isEmpty() && covered.get(0).index() <= index) {
            coveredAfterTerm = covered.remove(0).term();
        }
    }

    /** Returns the first entry that is on the disk, also if a snapshot covers it. */
    public long firstIndex() {
        return mark.index() + 1 - covered.size();
    }

    Entry entry(long index) {
        return index <= mark.index()
                ? covered.get((int) (index - firstIndex()))
                : entries.get((int) (index - mark.index() - 1));
    }

    /** Like {@link #term}, but also for entries that a snapshot covers. */
    long oldTerm(long index) {
        if (index < firstIndex() - 1 || index > lastIndex()) {
            return -1;
        }
        return index < firstIndex() ? coveredAfterTerm : entry(index).term();
    }

    void raise(SnapshotMark noted) {
        long vote = state.term() < noted.term() ? 0 : state.vote();
        state = new HardState(Math.max(state.term(), noted.term()), vote, Math.max(state.commit(), noted.index()));
    }

    void begin(List<Runnable> records) {
        recordsInProgress = records;
    }

    void finish() {
        keep(recordsInProgress.size());
    }

    /**
     * Interrupts the write in progress, if there is one. A random number of its records is kept.
     *
     * @param chance source of random numbers
     */
    public void breakOff(Chance chance) {
        if (!recordsInProgress.isEmpty()) {
            keep(chance.dice(recordsInProgress.size() + 1));
        }
    }

    /**
     * Ends an interrupted write, and keeps its first records until a condition holds.
     *
     * @return whether it holds
     */
    public boolean keepUntil(BooleanSupplier condition) {
        List<Runnable> records = recordsInProgress;
        recordsInProgress = List.of();
        for (int i = 0; i < records.size() && !condition.getAsBoolean(); i++) {
            records.get(i).run();
        }
        return condition.getAsBoolean();
    }

    private void keep(int count) {
        List<Runnable> records = recordsInProgress;
        recordsInProgress = List.of();
        records.subList(0, count).forEach(Runnable::run);
    }
}
