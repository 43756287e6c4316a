/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.spi.MemberProgress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Followers that were sent a snapshot and have not caught up since. The leader keeps all entries after the snapshot for
 * them, however many are written during the transfer. Otherwise the snapshot would be outdated on arrival, and the
 * follower would need another one, as long as clients write fast enough (ADR 0016).
 *
 * <p>Entries are kept while the snapshot is in transit, and then as long as the follower makes progress. On disk, they
 * are also kept while it only responds, since a large snapshot takes long to install.
 *
 * <p>Confined to the thread that runs the mailbox.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/server.go} ({@code inflightSnapshots}).
 */
final class SlowFollowers {
    private static final long WAIT_MILLIS = 30_000;

    private static final class Follower {
        private long nextIndex; // first entry that the follower does not have
        private boolean inTransit = true; // its snapshot is being created, sent or installed
        private int ticksLeft;
    }

    private final RaftCore core;
    private final long catchUpEntries;
    private final int waitTicks;
    private final boolean onDisk;
    private final Map<Long, Follower> followers = new HashMap<>();

    SlowFollowers(RaftCore core, RaftConfig config, boolean onDisk) {
        this.onDisk = onDisk;
        this.core = core;
        catchUpEntries = config.limits().catchUpEntries();
        waitTicks = (int) (WAIT_MILLIS / config.times().tick().toMillis()) + 1;
    }

    /** Called before a snapshot is sent. The snapshot has the given index or a later one. */
    void snapshotStarted(long memberId, long index) {
        Follower follower = new Follower();
        follower.nextIndex = index + 1;
        follower.ticksLeft = waitTicks;
        followers.put(memberId, follower);
    }

    /** Called when the transfer of a snapshot has ended. */
    void snapshotEnded(long memberId, boolean arrived) {
        Follower follower = followers.get(memberId);
        if (follower != null && arrived) {
            follower.inTransit = false;
        } else {
            followers.remove(memberId);
        }
    }

    boolean contains(long memberId) {
        return followers.containsKey(memberId);
    }

    /** Returns the first entry that a member needs. */
    long neededIndex(MemberProgress member) {
        Follower follower = followers.get(member.memberId());
        if (follower != null) {
            return Math.max(
                    follower.nextIndex, member.matchIndex() + 1); // a late rejection may have lowered its next index
        }
        // Entries in flight may still be lost.
        return member.state().equals("StateReplicate") ? member.matchIndex() + 1 : member.nextIndex();
    }

    /** Returns the first entry that a follower needs; {@link Long#MAX_VALUE} if there is none. */
    long firstNeededIndex() {
        long first = Long.MAX_VALUE;
        for (Follower follower : followers.values()) {
            first = Math.min(first, follower.nextIndex);
        }
        return first;
    }

    /** Removes followers that have caught up or make no progress. */
    void tick(long firstInMemory) {
        if (followers.isEmpty()) {
            return;
        }
        List<MemberProgress> members = core.progress(); // empty if this member is not the leader
        followers.keySet().removeIf(id -> members.stream().noneMatch(member -> member.memberId() == id));
        for (MemberProgress member : members) {
            Follower follower = followers.get(member.memberId());
            if (follower != null && onDisk && member.active()) {
                follower.ticksLeft = waitTicks;
            }
            if (follower != null && !isCatchingUp(follower, member.matchIndex(), firstInMemory)) {
                followers.remove(member.memberId());
            }
        }
    }

    private boolean isCatchingUp(Follower follower, long match, long firstInMemory) {
        if (match >= follower.nextIndex) {
            follower.nextIndex = match + 1;
            follower.inTransit = false;
            follower.ticksLeft = waitTicks;
        }
        if (follower.inTransit) {
            return true;
        }
        follower.ticksLeft--;
        boolean isFar = follower.nextIndex + catchUpEntries <= core.appliedIndex()
                || (onDisk && follower.nextIndex < firstInMemory);
        return follower.ticksLeft > 0 && isFar;
    }
}
