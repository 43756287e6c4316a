/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.model.Member;
import dev.quorate.raft.spi.PeerTransport;
import java.util.List;
import java.util.OptionalLong;
import org.apiguardian.api.API;

/**
 * Connections to other members and their duration. Thread-safe. Source: etcd v3.7.1, {@code server/etcdserver/util.go}.
 */
@API(status = API.Status.INTERNAL)
public final class Connections {
    private final PeerTransport peers;
    private final long memberId;

    public Connections(PeerTransport peers, long memberId) {
        this.peers = peers;
        this.memberId = memberId;
    }

    public boolean isConnected(long id) {
        return peers.connectedNanos(id) >= 0;
    }

    /** Returns whether a member has been connected for longer than a duration. */
    boolean isConnectedFor(long id, long nanos) {
        return peers.connectedNanos(id) > nanos;
    }

    /** Counts the members that have been connected for longer than a duration. The local member always counts. */
    public int countConnectedFor(List<Member> members, long nanos) {
        return (int) members.stream()
                .filter(member -> member.id() == memberId || isConnectedFor(member.id(), nanos))
                .count();
    }

    /** Returns whether a quorum of the members has been connected for longer than a duration. */
    boolean isQuorumConnectedFor(List<Member> members, long nanos) {
        return countConnectedFor(members, nanos) >= quorum(members.size());
    }

    public static int quorum(int size) {
        return size / 2 + 1;
    }

    /** Returns the remote member with the longest active connection; empty if no member is connected. */
    OptionalLong longestConnected(List<Member> members) {
        long longestNanos = -1;
        OptionalLong found = OptionalLong.empty();
        for (Member member : members) {
            long nanos = member.id() == memberId ? -1 : peers.connectedNanos(member.id());
            if (nanos > longestNanos) {
                longestNanos = nanos;
                found = OptionalLong.of(member.id());
            }
        }
        return found;
    }
}
