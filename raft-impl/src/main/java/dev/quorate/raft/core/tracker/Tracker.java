/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core.tracker;

import dev.quorate.raft.core.quorum.Majority;
import dev.quorate.raft.core.quorum.VoteResult;
import dev.quorate.raft.spi.ConfChangeV2;
import dev.quorate.raft.spi.ConfState;
import java.util.HashMap;
import java.util.Map;
import org.apiguardian.api.API;

/**
 * Tracks the current configuration, the progress of its members and the votes of a campaign.
 *
 * <p>Each member has a progress, on followers too, but it is only meaningful on the leader.
 *
 * <p>Source: etcd-io/raft v3.7.0, {@code tracker/tracker.go}.
 */
@API(status = API.Status.INTERNAL)
public final class Tracker {
    private final InflightLimits limits;
    private final Map<Long, Boolean> votes = new HashMap<>(); // lookups only: the iteration order is undefined
    private Configuration configuration = Configuration.EMPTY;
    private ProgressMap progress = ProgressMap.EMPTY;

    /**
     * Creates a tracker without members.
     *
     * @param inflightMessagesMax limit of unacknowledged appends per member
     * @param inflightBytesMax limit of the payload of unacknowledged appends per member, 0 for no limit
     */
    public Tracker(int inflightMessagesMax, long inflightBytesMax) {
        limits = new InflightLimits(inflightMessagesMax, inflightBytesMax);
    }

    /** Returns the current configuration. */
    public Configuration configuration() {
        return configuration;
    }

    /**
     * Returns the progress of all members.
     *
     * @return the progress by member id
     */
    public ProgressMap progress() {
        return progress;
    }

    /**
     * Replaces the configuration by a stored one.
     *
     * @param lastIndex last index of the log, at which new members are probed
     * @throws IllegalStateException if the configuration is invalid
     */
    public void restore(ConfState confState, long lastIndex) {
        switchTo(ConfRestore.restore(confState, limits, lastIndex));
    }

    /**
     * Applies a committed configuration change.
     *
     * @param lastIndex last index of the log, at which new members are probed
     * @throws IllegalStateException if the change is invalid in the current configuration
     */
    public void apply(ConfChangeV2 change, long lastIndex) {
        ConfChanger changer = new ConfChanger(new ConfChanger.Outcome(configuration, progress), limits, lastIndex);
        if (change.leavesJoint()) {
            switchTo(changer.leaveJoint());
        } else if (change.entersJoint()) {
            switchTo(changer.enterJoint(change.autoLeave(), change.changes()));
        } else {
            switchTo(changer.simple(change.changes()));
        }
    }

    private void switchTo(ConfChanger.Outcome outcome) {
        configuration = outcome.configuration();
        progress = outcome.progress();
    }

    /**
     * Resets the progress of all members at the beginning of a term or a role.
     *
     * @param lastIndex last index of its log
     */
    public void reset(long selfId, long lastIndex) {
        votes.clear();
        ProgressMap fresh = ProgressMap.EMPTY;
        for (int i = 0; i < progress.ids().size(); i++) {
            long id = progress.ids().at(i);
            Progress old = progress.get(id);
            long match = id == selfId ? lastIndex : 0;
            boolean learner = old != null && old.isLearner();
            fresh = fresh.with(id, new Progress(match, lastIndex + 1, limits.newInflights(), learner));
        }
        progress = fresh;
    }

    /** Returns the highest index that a quorum has acknowledged. */
    public long committedIndex() {
        return configuration.voters().committedIndex(id -> {
            Progress member = progress.get(id);
            return member == null ? -1 : member.match();
        });
    }

    /** Returns whether a quorum has responded since the last check. */
    public boolean isQuorumActive() {
        return configuration.voters().voteResult(new Majority.Ballot() {
                    @Override
                    public boolean hasVoted(long id) {
                        Progress member = progress.get(id);
                        return member != null && !member.isLearner();
                    }

                    @Override
                    public boolean isYes(long id) {
                        Progress member = progress.get(id);
                        return member != null && member.isRecentActive();
                    }
                })
                == VoteResult.WON;
    }

    /** Discards all votes at the beginning of a campaign. */
    public void resetVotes() {
        votes.clear();
    }

    /**
     * Counts a vote. Only the first vote of each member counts.
     *
     * @param id id of the voter
     * @param yes whether the vote was granted
     * @return the result of the campaign so far
     */
    public VoteResult vote(long id, boolean yes) {
        votes.putIfAbsent(id, yes);
        return configuration.voters().voteResult(new Majority.Ballot() {
            @Override
            public boolean hasVoted(long voter) {
                return votes.containsKey(voter);
            }

            @Override
            public boolean isYes(long voter) {
                return votes.getOrDefault(voter, false);
            }
        });
    }
}
