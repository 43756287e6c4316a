/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core.quorum;

import org.apiguardian.api.API;

/**
 * Quorum of a joint configuration: two majorities that both have to agree. Outside a joint configuration the outgoing
 * one is empty. Immutable.
 *
 * <p>Source: Ongaro thesis, section 4.3; etcd-io/raft v3.7.0, {@code quorum/joint.go}.
 *
 * @param incoming voters of the new configuration
 * @param outgoing voters of the old configuration, empty unless the configuration is joint
 */
@API(status = API.Status.INTERNAL)
public record Joint(Majority incoming, Majority outgoing) {
    /** The quorum without voters. */
    public static final Joint EMPTY = new Joint(Majority.EMPTY, Majority.EMPTY);

    /**
     * Creates a quorum.
     *
     * @param incoming voters of the new configuration
     * @param outgoing voters of the old configuration, empty unless the configuration is joint
     */
    public static Joint of(IdSet incoming, IdSet outgoing) {
        return new Joint(new Majority(incoming), new Majority(outgoing));
    }

    /** Returns all voters of both configurations. */
    public IdSet ids() {
        return incoming.voters().union(outgoing.voters());
    }

    /** Returns whether a member is a voter of one of the configurations. */
    public boolean contains(long id) {
        return incoming.voters().contains(id) || outgoing.voters().contains(id);
    }

    /**
     * Returns whether the configuration is joint.
     *
     * @return true if there are outgoing voters
     */
    public boolean isJoint() {
        return !outgoing.voters().isEmpty();
    }

    /**
     * Returns the highest index that both majorities have acknowledged.
     *
     * @return the index; {@link Majority#INFINITE} without voters
     */
    public long committedIndex(Majority.Acknowledged acknowledged) {
        return Math.min(incoming.committedIndex(acknowledged), outgoing.committedIndex(acknowledged));
    }

    /**
     * Counts votes. A campaign is won if both majorities have granted their votes, and lost if one of them cannot any
     * more.
     */
    public VoteResult voteResult(Majority.Ballot ballot) {
        VoteResult one = incoming.voteResult(ballot);
        VoteResult other = outgoing.voteResult(ballot);
        if (one == other) {
            return one;
        }
        return one == VoteResult.LOST || other == VoteResult.LOST ? VoteResult.LOST : VoteResult.PENDING;
    }

    @Override
    public String toString() {
        return isJoint() ? incoming + "&&" + outgoing : incoming.toString();
    }
}
