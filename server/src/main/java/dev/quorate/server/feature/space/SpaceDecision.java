/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import dev.quorate.server.feature.space.SpaceUsage.Work;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;

/**
 * What the leader does next about space.
 *
 * @param memberId the member that defragments or is full; otherwise 0
 */
record SpaceDecision(Step step, long memberId) {
    enum Step {
        NOTHING,
        /** A member compacts or defragments. */
        WAIT,
        DEFRAGMENT,
        CLEAR_ALARM,
        /** Only a deletion or more space ends the alarm. */
        STAY_FULL
    }

    /**
     * Decides without side effects. Voters defragment one at a time, and the leader goes last. The alarm is cleared
     * regardless of which member or client raised it.
     *
     * @param members all reachable voters by their id, with the leader
     * @param alarm whether {@code NOSPACE} is active
     */
    static SpaceDecision of(SortedMap<Long, SpaceUsage> members, long leaderId, boolean alarm) {
        if (members.values().stream().anyMatch(usage -> usage.work() == Work.DEFRAGMENTING)) {
            return new SpaceDecision(Step.WAIT, 0);
        }
        for (Map.Entry<Long, SpaceUsage> member : members.entrySet()) {
            if (member.getKey() != leaderId && isDue(member.getValue(), alarm)) {
                return new SpaceDecision(Step.DEFRAGMENT, member.getKey());
            }
        }
        SpaceUsage leader = Objects.requireNonNull(members.get(leaderId));
        // A member that has not finished the leader's compaction does not know yet what it could free.
        if (members.values().stream()
                .anyMatch(usage -> usage.work() == Work.COMPACTING || usage.compacted() < leader.compacted())) {
            return new SpaceDecision(Step.WAIT, 0);
        } else if (isDue(leader, alarm)) {
            return new SpaceDecision(Step.DEFRAGMENT, leaderId);
        } else if (!alarm) {
            return new SpaceDecision(Step.NOTHING, 0);
        }
        return members.entrySet().stream()
                .filter(member -> !member.getValue().hasRoom())
                .map(member -> new SpaceDecision(Step.STAY_FULL, member.getKey()))
                .findFirst()
                .orElse(new SpaceDecision(Step.CLEAR_ALARM, 0));
    }

    /** Returns whether history must go. A follower that has not finished the leader's compaction reports the past. */
    static boolean needsCompaction(Collection<SpaceUsage> members, SpaceUsage leader, boolean alarm) {
        return leader.needsCompaction(alarm)
                || members.stream()
                        .filter(usage -> usage.compacted() >= leader.compacted() && usage.work() != Work.COMPACTING)
                        .anyMatch(usage -> usage.needsCompaction(alarm));
    }

    static boolean isDue(SpaceUsage usage, boolean alarm) {
        return usage.work() == Work.NONE && usage.needsDefragmentation(alarm);
    }
}
