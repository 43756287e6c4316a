/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/**
 * Raft status of this member.
 *
 * @param leaderId id of the leader, 0 if unknown
 * @param term current term
 * @param lastIndex last entry in the log
 * @param commitIndex last entry known to be committed
 * @param appliedIndex last entry that the state machine has applied
 */
@API(status = API.Status.INTERNAL)
public record ConsensusStatus(
        long memberId, long leaderId, long term, long lastIndex, long commitIndex, long appliedIndex) {
    /** Returns whether this member is the leader. */
    public boolean isLeader() {
        return leaderId == memberId && leaderId != 0;
    }
}
