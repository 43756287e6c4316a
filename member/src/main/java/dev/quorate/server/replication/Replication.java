/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.replication;

import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.server.digest.Quarantine;
import dev.quorate.server.runtime.RetriedWork;
import org.apiguardian.api.API;

/**
 * Access to the replicated log and to other members, shared by the services of one member.
 *
 * @param proposals proposes commands and configuration changes
 * @param reads executes reads, linearizable or not
 * @param catchUp waits until committed entries are applied
 * @param leaders tracks the leader
 * @param connections reports which members are connected
 * @param quarantine knows the outvoted members
 */
// More than seven components: one per part
@API(status = API.Status.INTERNAL)
public record Replication(
        Consensus consensus,
        Proposals proposals,
        LinearizableReads reads,
        ApplyCatchUp catchUp,
        LeaderTracker leaders,
        PeerCalls calls,
        Connections connections,
        Quarantine quarantine,
        Roster roster) {
    /** Returns the term in which this member leads, or {@link RetriedWork#NOT_LEADING}. */
    public long leadingTerm() {
        ConsensusStatus status = consensus.status();
        return status.isLeader() ? status.term() : RetriedWork.NOT_LEADING;
    }
}
