/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.timeline.TimelineId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state of the {@link LogArchiver}: where the archive ends, and which applied entries it lacks.
 *
 * <p>It has no effects, and reads no clock. Its monitor guards all state, so any thread may call it.
 */
final class ArchiveState {
    /** A segment needs only its last mark, but the latest ones may be of entries that are not durable yet. */
    private static final int MARKS_MAX = 16;

    /** What a leader knows of its archive. Each new leadership begins with {@code UNREAD}. */
    enum Chain {
        /** The leader has not read the location yet. */
        UNREAD,
        /** The leader has read it, and must first agree with its peers on the timeline. */
        DEFERRED,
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

    private final List<LogMark> marks = new ArrayList<>(); // of the entries that are not archived yet
    private boolean leading;
    private Chain chain = Chain.UNREAD;
    private @Nullable End end; // null until the chain is BROKEN or COMPLETE
    private boolean recorded; // whether the location is known to have the record of the timeline

    /** Notes whether this member leads. Returns whether it has led until now. */
    synchronized boolean setLeading(boolean leader) {
        boolean led = leading;
        if (leader && !led) {
            chain = Chain.UNREAD;
            end = null;
            marks.clear();
        }
        leading = leader;
        return led;
    }

    synchronized Chain chain() {
        return chain;
    }

    synchronized @Nullable End end() {
        return end;
    }

    synchronized long expectedIndex(TimelineId timeline) {
        return chain == Chain.COMPLETE && end != null && end.timeline.equals(timeline) ? end.index : 0;
    }

    synchronized boolean isRecorded() {
        return recorded;
    }

    synchronized void setRecorded() {
        recorded = true;
    }

    /** Returns whether an upload has something to do. */
    synchronized boolean hasWork() {
        return switch (chain) {
            case UNREAD -> true;
            case DEFERRED -> false;
            case BROKEN -> !marks.isEmpty() || !recorded;
            case COMPLETE -> !marks.isEmpty();
        };
    }

    /** Notes the last applied entry. */
    synchronized void add(LogMark mark) {
        long known = !marks.isEmpty() ? lastIndex() : end == null ? -1 : end.mark.index();
        if (mark.index() > known && (end == null || mark.index() >= end.index)) {
            marks.add(mark);
        }
        if (marks.size() > MARKS_MAX) {
            marks.removeFirst();
        }
    }

    /** Returns the index of the last mark that is not archived; 0 if there is none. */
    synchronized long lastIndex() {
        return marks.isEmpty() ? 0 : marks.getLast().index();
    }

    synchronized Optional<LogMark> lastMarkUpTo(long index) {
        return marks.reversed().stream().filter(mark -> mark.index() <= index).findFirst();
    }

    /** Sets the end of the archive to what the leader has found in the location. */
    synchronized void continueAt(End next, Chain found) {
        if (end != null && end.timeline.equals(next.timeline) && end.mark.index() > next.index) {
            marks.add(0, end.mark); // the location lacks entries up to that mark
        }
        chain = found;
        recorded = false;
        moveTo(next);
    }

    /**
     * Ends the state {@code UNREAD}, unless the agreement on the timeline has done so meanwhile.
     *
     * @param next the end of a complete archive; null to wait for that agreement
     */
    synchronized void continueAtOnce(@Nullable End next) {
        if (chain == Chain.UNREAD && next != null) {
            continueAt(next, Chain.COMPLETE);
        } else if (chain == Chain.UNREAD) {
            chain = Chain.DEFERRED;
        }
    }

    /**
     * Notes an uploaded segment, unless the archive has been continued at another entry meanwhile. Returns whether a
     * restore can get to its end.
     */
    synchronized boolean uploaded(End from, End next) {
        if (end != null && end.timeline.equals(from.timeline) && end.index >= from.index && end.index < next.index) {
            moveTo(next);
            return chain == Chain.COMPLETE;
        }
        return false;
    }

    private void moveTo(End next) {
        end = next;
        marks.removeIf(mark -> mark.index() <= next.index);
    }
}
