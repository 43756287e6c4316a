/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.membership;

import dev.quorate.api.model.Member;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Checks that a membership change leaves a quorum of started voters. A member has started once its name is known.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/membership/cluster.go}, {@code IsReadyToAddVotingMember},
 * {@code IsReadyToRemoveVotingMember} and {@code IsReadyToPromoteMember}.
 */
@API(status = API.Status.INTERNAL)
public final class StartedQuorum {
    private StartedQuorum() {}

    /**
     * Returns whether a voter may be added. It counts as not started.
     *
     * @param voters the current voters
     * @return true if it may be added; always for the second member of a cluster, which could not grow otherwise
     */
    public static boolean mayAdd(List<Member> voters) {
        int started = started(voters);
        return (started == 1 && voters.size() == 1) || isQuorum(started, voters.size() + 1);
    }

    /**
     * Returns whether a voter may be removed.
     *
     * @param voters the current voters
     * @return true if it may be removed; never for the last voter
     */
    public static boolean mayRemove(List<Member> voters, long id) {
        List<Member> rest = voters.stream().filter(voter -> voter.id() != id).toList();
        return isQuorum(started(rest), rest.size());
    }

    /**
     * Returns whether a learner may be promoted. It counts as started.
     *
     * @param voters the current voters
     * @return true if it may be promoted
     */
    public static boolean mayPromote(List<Member> voters) {
        return isQuorum(started(voters) + 1, voters.size() + 1);
    }

    private static int started(List<Member> voters) {
        return (int) voters.stream().filter(voter -> !voter.name().isEmpty()).count();
    }

    private static boolean isQuorum(int started, int size) {
        return started >= size / 2 + 1;
    }
}
