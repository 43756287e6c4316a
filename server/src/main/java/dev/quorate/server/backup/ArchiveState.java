/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.server.backup.segment.LogMark;
import dev.quorate.server.timeline.TimelineId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The state of the {@link LogArchiver}: where the archive ends, and which applied entries it lacks.
 *
 * <p>It has no effects, and reads no clock. Its monitor guards all state, so any thread may call it.
 */
final class ArchiveState {
    private static final int MARKS_MAX = 4096;

    /** What a leader knows of its archive. Each new leadership begins with {@code UNREAD}. */
    enum Chain {
        /** The leader has not read the location yet. */
        UNREAD,
        /** Segments are written, but they continue no full backup. */
        BROKEN,
        /** The location has a full backup, and all entries from there to the end. */
        COMPLETE
    }

    /**
     * The last archived entry.
     *
     * @param hash the hash of that entry; 0 if it is not known
     * @param mark the last mark up to that entry
     */
    record End(TimelineId timeline, long index, long hash, LogMark mark) {}

    /** A mark with its monotonic time, since the wall clock may be set back. */
    private record Noted(LogMark mark, long nanos) {}

    private final List<Noted> marks = new ArrayList<>(); // of the entries that are not archived yet
    private boolean leading;
    private Chain chain = Chain.UNREAD;
    private @Nullable End end; // null while the chain is UNREAD
    private long brokenNanos; // since when the chain is not COMPLETE

    /** Notes whether this member leads. Returns whether it has led until now. */
    synchronized boolean setLeading(boolean leader, long nowNanos) {
        boolean led = leading;
        if (leader && !led) {
            chain = Chain.UNREAD;
            end = null;
            brokenNanos = nowNanos;
            marks.clear();
        }
        leading = leader;
        return led;
    }

    synchronized boolean isLeading() {
        return leading;
    }

    synchronized boolean isComplete() {
        return chain == Chain.COMPLETE;
    }

    synchronized @Nullable End end() {
        return end;
    }

    /**
     * Returns the age of the oldest write that cannot be restored; 0 if there is none, or this member does not lead.
     */
    synchronized long lagNanos(long nowNanos) {
        return leading ? nowNanos - oldestNanos(nowNanos) : 0;
    }

    private long oldestNanos(long nowNanos) {
        return !isComplete() ? brokenNanos : marks.isEmpty() ? nowNanos : marks.get(0).nanos;
    }

    /** Notes the last applied entry. */
    synchronized void add(LogMark mark, long nowNanos) {
        long known = !marks.isEmpty() ? lastIndex() : end == null ? -1 : end.mark.index();
        if (mark.index() > known && (end == null || mark.index() >= end.index)) {
            marks.add(new Noted(mark, nowNanos));
        }
        if (marks.size() > MARKS_MAX) { // during an outage, the times become less precise
            List<Noted> half = IntStream.rangeClosed(0, MARKS_MAX / 2)
                    .mapToObj(i -> marks.get(2 * i))
                    .toList();
            marks.clear();
            marks.addAll(half);
        }
    }

    /** Returns the index of the last mark that is not archived; 0 if there is none. */
    synchronized long lastIndex() {
        return marks.isEmpty() ? 0 : marks.get(marks.size() - 1).mark.index();
    }

    synchronized List<LogMark> marksUpTo(long index) {
        return marks.stream()
                .map(Noted::mark)
                .filter(mark -> mark.index() <= index)
                .toList();
    }

    /** Sets the end of the archive to what the leader has found in the location. */
    synchronized void continueAt(End next, Chain found, long nowNanos) {
        if (leading) {
            brokenNanos = oldestNanos(nowNanos);
            if (end != null && end.timeline.equals(next.timeline) && end.mark.index() > next.index) {
                marks.add(0, new Noted(end.mark, brokenNanos)); // the location lacks entries up to that mark
            }
            chain = found;
            moveTo(next);
        }
    }

    /** Notes an uploaded segment, unless the archive has been continued at another entry meanwhile. */
    synchronized void uploaded(End from, End next) {
        if (end != null && end.timeline.equals(from.timeline) && end.index >= from.index && end.index < next.index) {
            moveTo(next);
        }
    }

    private void moveTo(End next) {
        end = next;
        marks.removeIf(noted -> noted.mark.index() <= next.index);
    }
}
