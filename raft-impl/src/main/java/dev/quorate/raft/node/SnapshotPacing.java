/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.MemberProgress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;

/**
 * Delays the snapshots of a follower that is too slow for the writes. Each snapshot reads the whole store, and such a
 * follower would need one after the other.
 *
 * <p>A follower is too slow if it needs another snapshot although it has kept responding since the last one, and has
 * not stayed close to the leader meanwhile. Its next snapshot waits until the writes have slowed to half their rate, or
 * for a time that doubles with each attempt. So a follower that the quorum needs waits only for seconds, since the
 * writes stop without it. With a limit of catch-up entries below the default, {@link OldEntries} delays no snapshot.
 *
 * <p>Confined to the thread that runs the mailbox.
 */
final class SnapshotPacing {
    private static final Logger LOG = Logs.of(SnapshotPacing.class);
    private static final long DELAY_MILLIS_MIN = 60_000; // also how long a follower must keep up to be forgotten
    private static final long RATE_MILLIS = 2_000;
    private static final int DOUBLINGS_MAX = 6;

    private static final class Follower {
        private int attempts;
        private long behindTick; // when it last lagged
        private long activeTick;
        private long dueTick; // of its next snapshot; 0 until it needs one
        private long excessiveRate;
    }

    private final long tickMillis;
    private final int electionTicks;
    private final Map<Long, Follower> followers = new HashMap<>(); // those that have received a snapshot
    private long ticks;
    private long earlierIndex; // the applied index at the last measurement
    private long rate; // the entries that were applied between the last two measurements

    SnapshotPacing(NodeTimes times) {
        tickMillis = Math.max(1, times.tick().toMillis());
        electionTicks = times.electionTicks();
    }

    void snapshotArrived(long memberId) {
        Follower follower = followers.computeIfAbsent(memberId, id -> new Follower());
        follower.behindTick = ticks;
        follower.activeTick = ticks;
        follower.dueTick = 0;
    }

    /** Returns whether a follower has received a snapshot, and has not kept up for long since. */
    boolean contains(long memberId) {
        return followers.containsKey(memberId);
    }

    /** Called when a follower needs a snapshot. Returns whether that has to wait. */
    boolean delays(long memberId) {
        Follower follower = followers.get(memberId);
        if (follower == null) {
            return false;
        } else if (follower.dueTick == 0) {
            long delayMillis = DELAY_MILLIS_MIN << Math.min(follower.attempts++, DOUBLINGS_MAX);
            follower.dueTick = ticks + delayMillis / tickMillis + 1;
            follower.excessiveRate = rate;
            LOG.atWarn()
                    .addKeyValue("to", Long.toHexString(memberId))
                    .addKeyValue("delay-seconds", delayMillis / 1000)
                    .log(
                            "a follower needs another snapshot before it has caught up, so that waits for the delay or for fewer writes;"
                                    + " check the follower's disk, CPU and network, and this member's free disk space");
        }
        return ticks < follower.dueTick && rate > follower.excessiveRate / 2;
    }

    /** @param firstInMemory a follower that has the entries before this one keeps up */
    void tick(List<MemberProgress> members, long appliedIndex, long firstInMemory) {
        if (++ticks % (RATE_MILLIS / tickMillis + 1) == 0) {
            rate = appliedIndex - earlierIndex;
            earlierIndex = appliedIndex;
        }
        for (MemberProgress member : members) {
            Follower follower = followers.get(member.memberId());
            if (follower != null) {
                follower.activeTick = member.active() ? ticks : follower.activeTick;
                follower.behindTick = member.matchIndex() + 1 < firstInMemory ? ticks : follower.behindTick;
            }
        }
        followers
                .values()
                .removeIf(follower -> ticks - follower.activeTick > 2L * electionTicks
                        || (ticks - follower.behindTick) * tickMillis > DELAY_MILLIS_MIN);
    }
}
