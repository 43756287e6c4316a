/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

import java.util.Map;
import org.apiguardian.api.API;

/**
 * The identity of one Raft log, from a bootstrap, a restore or a recovery on.
 *
 * @param serial the number of the last backup that a leader has begun
 */
@API(status = API.Status.INTERNAL)
public record Timeline(TimelineId id, long serial, Ancestry ancestry) implements TimelineState {
    /** Returns a new timeline. */
    public static Timeline begin(TimelineId id, Ancestry ancestry, long nowMillis) {
        return new Timeline(id, 0, ancestry.seeing(new SeenBackups(Map.of(), nowMillis)));
    }

    @Override
    public Ancestry forkAt(Position end) {
        return new Ancestry(
                ancestry.root(),
                Position.union(ancestry.forks(), Map.of(id, end)),
                new SeenBackups(ancestry.seen().ends(), 0));
    }

    public Timeline withSerial(long number) {
        return new Timeline(id, number, ancestry);
    }

    /** Returns whether a member of the same log can exchange its state for this timeline, and forgets nothing. */
    public boolean continues(TimelineState held) {
        return held instanceof Timeline other
                ? (other.id.equals(id) && serial >= other.serial) || ancestry.descendsFrom(other.id)
                : ancestry.includes(held.ancestry());
    }
}
