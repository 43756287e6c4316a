/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import java.util.List;
import java.util.Set;

/**
 * What the process at a peer URL has told a starting member. Immutable.
 *
 * @param silence why it has not sent its member list; empty if it has
 * @param clusterId 0 if it is unknown
 * @param members sorted by ID
 * @param started the members that it knows to have started
 * @param versions its {@link dev.quorate.schema.VersionsRecord}; empty if it has sent none
 * @param standing its answer to {@link #STANDING_CALL}; empty for etcd
 */
record PeerAnswer(
        String silence, long clusterId, List<Member> members, Set<Long> started, Bytes versions, String standing) {
    /**
     * Only Quorate answers this call, with {@code KIND CLUSTER MEMBER 0 TEXT}. The kind is {@code EMPTY} until the
     * first election of a member that has begun empty. Commit 5ce174802 reads this format too. It sends a random number
     * in place of the 0, and leaves {@code EMPTY} before the election.
     */
    static final String STANDING_CALL = "store";

    static PeerAnswer silent(String reason) {
        return new PeerAnswer(reason, 0, List.of(), Set.of(), Bytes.EMPTY, "");
    }

    static String standing(ClusterBootstrap.Identity ids, boolean isNew) {
        return (isNew ? "EMPTY " : "MEMBER ") + ids.clusterId() + " " + ids.memberId() + " 0 member "
                + Long.toHexString(ids.memberId());
    }

    boolean isQuorate() {
        return !standing.isEmpty();
    }

    /** Returns whether the peer holds data of a cluster that has been in an election, or was restored. */
    boolean isEstablished() {
        boolean isExact = field(3).equals("0") || !silence.isEmpty();
        return !started.isEmpty() || (isQuorate() && isExact && !field(0).equals("EMPTY"));
    }

    /** Returns whether the peer may be this member. Another one can have taken over its URL. */
    boolean isFrom(long memberId) {
        return isQuorate() ? field(2).equals(Long.toString(memberId)) : lists(memberId);
    }

    boolean lists(long memberId) {
        return members.stream().anyMatch(member -> member.id() == memberId);
    }

    private String field(int index) {
        String[] fields = standing.split(" ", -1);
        return index < fields.length ? fields[index] : "";
    }
}
