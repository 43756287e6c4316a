/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

import java.util.Map;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * What came before a timeline.
 *
 * @param forks for each ancestor, the last of its entries that this log has; the oldest ancestor first
 * @param seen the backups that existed when the timeline began. Their time is that of the beginning, or later
 */
@API(status = API.Status.INTERNAL)
public record Ancestry(Root root, Map<TimelineId, Position> forks, SeenBackups seen) implements TimelineState {
    /** The ancestry of a cluster that began empty, and the state of a new member. */
    public static final Ancestry NONE = new Ancestry(Root.EMPTY, Map.of(), SeenBackups.NONE);

    /** The ancestry of a cluster that is restored from a file without a record. */
    public static final Ancestry RESTORED = new Ancestry(Root.UNKNOWN, Map.of(), SeenBackups.NONE);

    /** How the first ancestor began, and whether a restore has followed. Of two, the later constant holds. */
    public enum Root {
        /** It began empty, and no restore has followed. */
        EMPTY,
        /** It began empty, and one of its descendants began with a restore. */
        EMPTY_THEN_RESTORED,
        /** A restore has lost that knowledge, since its file had no record, or release 0.0.6 did it. */
        UNKNOWN
    }

    /** Returns whether this log or one of its ancestors began with a restore. */
    public boolean restored() {
        return root != Root.EMPTY;
    }

    /** Returns the ancestry of a log that is restored from a backup with this ancestry. */
    public Ancestry afterRestore() {
        return new Ancestry(restored() ? root : Root.EMPTY_THEN_RESTORED, forks, seen);
    }

    @Override
    public Ancestry ancestry() {
        return this;
    }

    /** Returns this ancestry, since a log without an ID has written no backup. */
    @Override
    public Ancestry forkAt(Position end) {
        return this;
    }

    /** Returns when the timeline began. No backup that it had seen by then is later. */
    public long beganMillis() {
        return seen.millis();
    }

    public Ancestry plus(Ancestry other) {
        return new Ancestry(
                root.compareTo(other.root) < 0 ? other.root : root,
                Position.union(forks, other.forks),
                seen.plus(other.seen));
    }

    public Ancestry seeing(SeenBackups backups) {
        return new Ancestry(root, forks, seen.plus(backups));
    }

    public boolean descendsFrom(TimelineId ancestor) {
        return forks.containsKey(ancestor);
    }

    boolean includes(Ancestry other) {
        return (restored() || !other.restored()) && forks.keySet().containsAll(other.forks.keySet());
    }

    /** Returns whether this log has inherited an entry of another timeline. */
    public boolean inherits(TimelineId other, Position entry) {
        return reaches(forks.get(other), entry);
    }

    /**
     * Returns whether this timeline began after another one had reached an entry. A cluster that began empty follows
     * only its ancestors, since it may have lost its data by accident.
     */
    public boolean follows(TimelineId other, Position entry) {
        return inherits(other, entry)
                || ((restored() || descendsFrom(other)) && reaches(seen.ends().get(other), entry));
    }

    private static boolean reaches(@Nullable Position end, Position entry) {
        return end != null && !entry.isBeyond(end);
    }
}
