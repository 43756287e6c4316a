/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Decides which timeline a log has, from what its members report to the leader.
 *
 * @param members the status of the leader, and those of its peers
 * @param end the last committed entry. It was read after the members had listed their backups, so no backup of this log
 *     is beyond it
 */
@API(status = API.Status.INTERNAL)
public record Agreement(List<TimelineStatus> members, Position end) {
    /**
     * Returns the timeline of a member if the log can continue under it. Otherwise returns the ancestry of a new
     * timeline, which descends from those of all members.
     */
    public TimelineState decide() {
        SeenBackups visible = members.stream().map(TimelineStatus::visible).reduce(SeenBackups.NONE, SeenBackups::plus);
        Ancestry next = Ancestry.NONE;
        for (TimelineStatus member : members) {
            boolean copied = member.held() instanceof Timeline held && isCopied(held.id(), visible);
            if (!copied && member.held() instanceof Timeline candidate && replacesAll(candidate, visible)) {
                return candidate;
            }
            // It is not known where a copy has branched off, so the new timeline inherits none of those backups.
            next = next.plus(member.held().forkAt(copied ? Position.START : end));
        }
        return next.seeing(visible);
    }

    /** Returns whether another log has written a backup under an ID: a clone, or this one before a volume rollback. */
    private boolean isCopied(TimelineId id, SeenBackups visible) {
        long begun = 0;
        long written = 0;
        for (TimelineStatus member : members) {
            if (member.held() instanceof Timeline held && held.id().equals(id)) {
                begun = Math.max(begun, held.serial());
                written = Math.max(written, member.lastSerial());
            }
        }
        return written > begun
                || visible.ends().getOrDefault(id, Position.START).isBeyond(end);
    }

    /** Returns whether each member can adopt a timeline, whose backups will then win over those of the member's own. */
    private boolean replacesAll(Timeline candidate, SeenBackups visible) {
        return members.stream()
                .map(TimelineStatus::held)
                .allMatch(held -> candidate.continues(held)
                        && (!(held instanceof Timeline other) || winsOver(candidate, other.id(), visible)));
    }

    private static boolean winsOver(Timeline candidate, TimelineId other, SeenBackups visible) {
        Position last = visible.ends().get(other);
        return last == null || candidate.is(other) || candidate.ancestry().follows(other, last);
    }
}
