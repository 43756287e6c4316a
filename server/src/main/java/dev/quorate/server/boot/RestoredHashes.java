/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.model.Member;
import dev.quorate.membership.Membership;
import dev.quorate.schema.HashRecord;
import dev.quorate.server.corruption.InitialCheck;
import dev.quorate.server.corruption.MemberHashes;
import dev.quorate.server.corruption.PeerHash;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Hashes of the keys of all members, before this one has joined them. Blocks. */
final class RestoredHashes implements MemberHashes {
    private final ClusterBootstrap.Identity identity;
    private final List<Member> peers;
    private final dev.quorate.server.app.Member restored;
    private final RemoteMembers remote;

    private RestoredHashes(StoredMember stored, dev.quorate.server.app.Member restored, RemoteMembers remote) {
        this.identity = stored.identity();
        this.peers = stored.initialPeers(Membership.restore(stored.engine()).members());
        this.restored = restored;
        this.remote = remote;
    }

    /**
     * Compares the keys of a restarting member with those of the running members.
     *
     * @throws BootException if they differ
     */
    static void check(StoredMember stored, dev.quorate.server.app.Member restored, RemoteMembers remote) {
        RestoredHashes hashes = new RestoredHashes(stored, restored, remote);
        if (!new InitialCheck(hashes).run().join()) {
            throw new BootException(
                    Long.toHexString(hashes.memberId()) + " found data inconsistency with peers"); // same text as etcd
        }
    }

    @Override
    public long memberId() {
        return identity.memberId();
    }

    @Override
    public CompletableFuture<HashRecord> own() {
        return CompletableFuture.completedFuture(restored.hashKeys());
    }

    @Override
    public CompletableFuture<List<PeerHash>> ofPeers(long revision) {
        return CompletableFuture.completedFuture(peers.stream()
                .map(peer -> remote.hash(peer, identity.clusterId(), revision))
                .toList());
    }
}
