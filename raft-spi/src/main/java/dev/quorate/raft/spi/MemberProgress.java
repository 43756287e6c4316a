/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/**
 * Replication progress of a member, as known to the leader.
 *
 * @param matchIndex last entry known to be identical in its log and in the leader's log
 * @param nextIndex next entry to send
 * @param state {@code StateProbe}, {@code StateReplicate} or {@code StateSnapshot}
 * @param active whether the leader has received a message from it within an election timeout
 */
@API(status = API.Status.INTERNAL)
public record MemberProgress(
        long memberId, boolean learner, long matchIndex, long nextIndex, String state, boolean active) {}
