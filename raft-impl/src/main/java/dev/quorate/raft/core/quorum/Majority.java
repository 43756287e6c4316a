/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core.quorum;

import java.util.Arrays;
import java.util.function.LongPredicate;
import org.apiguardian.api.API;

/**
 * Majority quorum of a set of voters. Immutable.
 *
 * <p>An empty set agrees to everything. The empty half of a joint configuration therefore leaves the decision to the
 * other half.
 *
 * <p>Source: etcd-io/raft v3.7.0, {@code quorum/majority.go}.
 */
@API(status = API.Status.INTERNAL)
public record Majority(IdSet voters) {
    /** Committed index of an empty set of voters. */
    public static final long INFINITE = Long.MAX_VALUE;

    /** The quorum without voters. */
    public static final Majority EMPTY = new Majority(IdSet.EMPTY);

    /** Provides the acknowledged index of each voter. */
    @FunctionalInterface
    public interface Acknowledged {
        /**
         * Returns the acknowledged index of a voter.
         *
         * @return the index, negative if it is unknown
         */
        long index(long voterId);
    }

    /** Provides the vote of each voter. */
    public interface Ballot {
        /** Returns whether a voter has voted. */
        boolean hasVoted(long voterId);

        /**
         * Returns whether a voter has granted its vote.
         *
         * @param voterId id of the voter, which has voted
         */
        boolean isYes(long voterId);
    }

    /**
     * Returns the highest index that a majority has acknowledged.
     *
     * @return the index; {@link #INFINITE} without voters
     */
    public long committedIndex(Acknowledged acknowledged) {
        int count = voters.size();
        if (count == 0) {
            return INFINITE;
        }
        if (count == 1) {
            return Math.max(0, acknowledged.index(voters.at(0)));
        }
        long[] indexes = new long[count];
        for (int i = 0; i < count; i++) {
            indexes[i] = Math.max(0, acknowledged.index(voters.at(i)));
        }
        Arrays.sort(indexes);
        return indexes[count - quorum()];
    }

    /**
     * Counts votes.
     *
     * @return the result; {@link VoteResult#WON} without voters
     */
    public VoteResult voteResult(Ballot ballot) {
        if (voters.isEmpty()) {
            return VoteResult.WON;
        }
        int yes = count(id -> ballot.hasVoted(id) && ballot.isYes(id));
        int missing = count(id -> !ballot.hasVoted(id));
        if (yes >= quorum()) {
            return VoteResult.WON;
        }
        return yes + missing >= quorum() ? VoteResult.PENDING : VoteResult.LOST;
    }

    private int quorum() {
        return voters.size() / 2 + 1;
    }

    private int count(LongPredicate which) {
        int count = 0;
        for (int i = 0; i < voters.size(); i++) {
            if (which.test(voters.at(i))) {
                count++;
            }
        }
        return count;
    }

    @Override
    public String toString() {
        return voters.toString();
    }
}
