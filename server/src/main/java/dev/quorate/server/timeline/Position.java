/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apiguardian.api.API;

/** The term and index of an entry. Positions are ordered as Raft compares logs. */
@API(status = API.Status.INTERNAL)
public record Position(long term, long index) implements Comparable<Position> {
    public static final Position START = new Position(0, 0);

    /** Bounds the size of a record. The backups of a timeline that is forgotten stay. */
    private static final int TIMELINES_MAX = 64;

    /** Returns whether a log that ends at another entry cannot have this one. */
    public boolean isBeyond(Position end) {
        return index > end.index || term > end.term;
    }

    /** Returns the later position of each timeline, and forgets the oldest timelines beyond the limit. */
    static Map<TimelineId, Position> union(Map<TimelineId, Position> older, Map<TimelineId, Position> newer) {
        Map<TimelineId, Position> all = new LinkedHashMap<>(older);
        newer.forEach((id, end) -> all.merge(id, end, (one, other) -> one.compareTo(other) < 0 ? other : one));
        while (all.size() > TIMELINES_MAX) {
            all.remove(all.keySet().iterator().next());
        }
        return all;
    }

    @Override
    public int compareTo(Position other) {
        return Comparator.comparingLong(Position::term)
                .thenComparingLong(Position::index)
                .compare(this, other);
    }
}
