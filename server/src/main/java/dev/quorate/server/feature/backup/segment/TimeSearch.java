/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.segment;

import dev.quorate.raft.spi.Entry;
import java.util.OptionalLong;
import org.apiguardian.api.API;

/**
 * Finds the place of a time in the entries after a full backup: before the first entry that was proposed later. Each
 * write that was acknowledged before the time precedes that entry. Not thread-safe.
 *
 * <p>A write without a time of its own, such as one of etcd, lies between two marks. It counts from the later one only
 * if one leader has noted a mark each second. Otherwise, the times between those marks have no place.
 */
@API(status = API.Status.INTERNAL)
public final class TimeSearch {
    private final long millis;
    private final long laterState;
    private final DateOrder dates;
    private long position; // the last entry that was read
    private long index; // the last entry that is known to precede the time
    private long orderlyIndex; // the last entry before the dates first pass the time, or fall back
    private long term; // of the last mark up to the time, like its writer, which is 0 if it is not known
    private long writer;
    private boolean steady = true; // whether that writer has noted a mark each second since, in that term
    private boolean leftOrder;
    private boolean undated; // whether a write without a time follows the index
    private boolean observed; // whether the state at the index was still seen at the time
    private boolean tied; // whether an entry has that very millisecond, and so follows it unless a mark has it too
    private boolean passed; // whether an entry is known to follow the time

    /**
     * Begins at a full backup, with the term of its last entry and its writer.
     *
     * @param laterState the index of the first backup or segment that is dated at or after the time; -1 if there is
     *     none
     */
    public TimeSearch(LogMark base, long term, long writer, long millis, long laterState) {
        this.millis = millis;
        this.laterState = laterState;
        position = base.index();
        index = position;
        this.term = term;
        this.writer = writer;
        orderlyIndex = position;
        observed = laterState == position;
        dates = new DateOrder(millis);
        dates.add(base.millis());
    }

    /** Reads the next segment, which may overlap the one before. */
    public void add(Segment segment) {
        steady &= !segment.sparse() && (writer == 0 || writer == segment.writer());
        for (LogMark mark : segment.marks()) {
            if (mark.index() > position) {
                addEntries(segment, mark.index());
                addMark(segment, mark);
            }
        }
        addEntries(segment, segment.lastIndex());
    }

    private void addEntries(Segment segment, long last) {
        for (Entry entry : segment.entries(position, last)) {
            position = entry.index();
            steady &= entry.term() == term;
            long proposed = Writes.proposedMillis(entry);
            if (proposed != 0) {
                dates.add(proposed);
                leftOrder |= !dates.isBefore();
                orderlyIndex = leftOrder ? orderlyIndex : position;
                passed |= proposed > millis;
                tied |= proposed == millis;
                index = passed || tied || undated ? index : position;
            } else if (!passed && Writes.isWrite(entry)) {
                passed = observed || tied;
                undated = !passed;
            }
            observed |= position == laterState && !undated;
        }
    }

    private void addMark(Segment segment, LogMark mark) {
        dates.addUpperBound(mark.millis());
        if (mark.millis() <= millis && !passed) {
            index = position;
            term = segment.link(position).term();
            writer = segment.writer();
            steady = !segment.sparse();
            undated = false;
            tied = false;
        } else if (mark.millis() > millis && undated) {
            undated = !steady;
            passed = true;
        }
        observed |= mark.millis() >= millis && !undated;
    }

    /** Returns whether no later entry can change the result, unless the dates fall back. */
    public boolean hasPassed() {
        return passed;
    }

    public long orderlyIndex() {
        return orderlyIndex;
    }

    public boolean isContradictory() {
        return dates.isBroken();
    }

    /** Returns the last entry of the state at the time; empty if the entries so far do not tell. */
    public OptionalLong index() {
        return (passed || tied || observed) && !undated ? OptionalLong.of(index) : OptionalLong.empty();
    }
}
