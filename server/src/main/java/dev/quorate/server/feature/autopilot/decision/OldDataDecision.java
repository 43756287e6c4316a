/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.decision;

import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import java.util.function.LongPredicate;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a copy of the data that was set aside is deleted. This is the only decision that deletes a copy.
 *
 * <p>A deletion loses no acknowledged write, because all of these conditions hold:
 *
 * <ol>
 *   <li>The member that has replaced the copy has caught up with a leader, so this directory has that cluster's data.
 *   <li>That cluster has every write of the copy. Either no forced recovery lies between the two, or the log of the
 *       copy ends at or before the fork.
 *   <li>That cluster has removed the member that wrote the copy. Two restores with one token have the same cluster id,
 *       but only the true successor has removed this member. If the record names no such member, as in release 0.0.4,
 *       the cluster id alone decides.
 *   <li>The copy has a readable record, and that record does not mark it as corrupt.
 * </ol>
 */
@API(status = API.Status.INTERNAL)
public enum OldDataDecision {
    DELETE,
    /** The cluster seems to have all writes of the copy, but this directory has not received them yet. */
    KEEP_UNTIL_CAUGHT_UP,
    /** The cluster has all writes of the copy, but a person should look at the disk first. */
    KEEP_CORRUPT,
    /** The copy is corrupt, and may have writes that the cluster lacks. */
    KEEP_CORRUPT_WITH_WRITES,
    /** The copy may have writes that the cluster lacks. */
    KEEP_WITH_WRITES;

    /**
     * Decides for one copy.
     *
     * @param copy the record that lies with the copy; null if it is not readable
     * @param current the lineage of the member that has replaced the copy
     * @param isRemoved tells whether the cluster of that member has removed an id; null until it has caught up
     */
    public static OldDataDecision of(@Nullable Instance copy, Lineage current, @Nullable LongPredicate isRemoved) {
        if (copy == null) {
            return KEEP_WITH_WRITES;
        }
        Lineage old = copy.lineage();
        boolean hasAllWrites = old.clusterId() != 0
                && current.contains(old)
                // Release 0.0.5 has recorded a corrupt log as empty, which proves nothing about a recovery in between.
                && !(copy.isMarkedCorrupt() && Position.START.equals(old.end()));
        if (hasAllWrites) {
            if (isRemoved == null) {
                return KEEP_UNTIL_CAUGHT_UP;
            } else if (old.formerId() == 0 || isRemoved.test(old.formerId())) {
                return copy.isMarkedCorrupt() ? KEEP_CORRUPT : DELETE;
            }
        }
        return copy.isMarkedCorrupt() ? KEEP_CORRUPT_WITH_WRITES : KEEP_WITH_WRITES;
    }
}
