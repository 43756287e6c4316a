/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.node;

import java.util.Comparator;
import org.apiguardian.api.API;

/** Place of an entry. The order is that in which Raft compares logs. */
@API(status = API.Status.INTERNAL)
public record Position(long term, long index) implements Comparable<Position> {
    public static final Position START = new Position(0, 0);

    public static Position of(SurvivorLog log, long index) {
        return new Position(log.termOf(index), index);
    }

    /** Returns whether a log that ends at another entry cannot have this one. */
    public boolean isBeyond(Position end) {
        return index > end.index || term > end.term;
    }

    @Override
    public int compareTo(Position other) {
        return Comparator.comparingLong(Position::term)
                .thenComparingLong(Position::index)
                .compare(this, other);
    }
}
