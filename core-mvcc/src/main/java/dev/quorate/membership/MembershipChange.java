/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.membership;

import dev.quorate.api.model.Member;
import java.util.List;
import org.apiguardian.api.API;

/** A replicated change of the cluster membership. Immutable. */
@API(status = API.Status.INTERNAL)
public sealed interface MembershipChange {
    /**
     * Returns the member that changes.
     *
     * @return the member id, unsigned
     */
    long id();

    /**
     * Adds a member.
     *
     * @param member the new member; may be a learner
     */
    record Add(Member member) implements MembershipChange {
        @Override
        public long id() {
            return member.id();
        }
    }

    /** Promotes a learner to a voter. */
    record Promote(long id) implements MembershipChange {}

    /** Changes the peer URLs of a member. */
    record Update(long id, List<String> peerUrls) implements MembershipChange {
        /** Copies the list. */
        public Update {
            peerUrls = List.copyOf(peerUrls);
        }
    }

    /** Removes a member permanently. */
    record Remove(long id) implements MembershipChange {}
}
