/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.platform.Clock;
import dev.quorate.membership.Membership;
import org.apiguardian.api.API;

/**
 * Determines the most likely cause of a proposal timeout. Thread-safe. Source: etcd v3.7.1,
 * {@code server/etcdserver/server.go}, {@code parseProposeCtxErr}.
 */
@API(status = API.Status.INTERNAL)
public final class TimeoutCauses {
    private final LeaderTracker leaders;
    private final Connections connections;
    private final Membership membership;
    private final Clock clock;
    private final long memberId;

    public TimeoutCauses(
            LeaderTracker leaders, Connections connections, Membership membership, Clock clock, long memberId) {
        this.leaders = leaders;
        this.connections = connections;
        this.membership = membership;
        this.clock = clock;
        this.memberId = memberId;
    }

    /** Returns the error for a proposal that started at the given time. */
    public EtcdException of(long startNanos) {
        if (leaders.wasElectedAfter(startNanos)) {
            return EtcdError.TIMEOUT_DUE_TO_LEADER_FAIL.exception();
        }
        long leader = leaders.leaderId();
        long nanos = clock.monotonicNanos() - startNanos;
        boolean lost = leader != 0
                && (leader == memberId
                        ? !connections.isQuorumConnectedFor(membership.members(), nanos)
                        : !connections.isConnectedFor(leader, nanos));
        return (lost ? EtcdError.TIMEOUT_DUE_TO_CONNECTION_LOST : EtcdError.TIMEOUT).exception();
    }
}
