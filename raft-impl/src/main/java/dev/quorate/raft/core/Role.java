/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import org.apiguardian.api.API;

/** Role of a member in its term. */
@API(status = API.Status.INTERNAL)
public enum Role {
    /** Follows a leader, or waits for an election. */
    FOLLOWER("StateFollower"),
    /** Requests votes for its term. */
    CANDIDATE("StateCandidate"),
    /** Replicates its log to the other members. */
    LEADER("StateLeader"),
    /** Requests pre-votes without entering a new term (Ongaro thesis, section 9.6). */
    PRE_CANDIDATE("StatePreCandidate");

    private final String wireName;

    Role(String wireName) {
        this.wireName = wireName;
    }

    /** Returns the name that etcd prints. */
    @Override
    public String toString() {
        return wireName;
    }
}
