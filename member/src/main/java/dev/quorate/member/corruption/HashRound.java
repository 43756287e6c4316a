/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.corruption;

import dev.quorate.api.problem.Blame;
import dev.quorate.schema.HashRecord;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * One hash of this member, and the responses of its peers.
 *
 * @param byMember the hashes of all members that gave one, including this member
 */
record HashRound(Blame.Hash own, List<PeerHash> peers, Map<Long, Blame.Hash> byMember) {
    /** Asks the peers for the hashes that can be compared with one of this member. */
    static CompletableFuture<HashRound> ask(MemberHashes hashes, HashRecord record) {
        long revision = record.hashRevision();
        Blame.Hash own = new Blame.Hash(revision, record.compactRevision(), record.hash(), hashes.hasKeysAt(revision));
        return Blame.Hash.ask(
                revision,
                record.compactRevision() == revision,
                asked -> hashes.ofPeers(asked).thenApply(peers -> of(hashes.memberId(), own, asked, peers)),
                round -> round.compared() > 0);
    }

    private static HashRound of(long ownId, Blame.Hash own, long asked, List<PeerHash> peers) {
        Map<Long, Blame.Hash> all = new TreeMap<>(Map.of(ownId, own));
        for (PeerHash peer : peers) {
            HashRecord hash = peer.hash();
            if (hash != null) {
                long latest = hash.hashRevision() == 0 ? hash.revision() : hash.hashRevision(); // etcd 3.5 may omit it
                long revision = asked == 0 ? latest : asked;
                boolean hasKeys = own.hasKeys() && revision == own.revision();
                all.put(peer.memberId(), new Blame.Hash(revision, hash.compactRevision(), hash.hash(), hasKeys));
            }
        }
        return new HashRound(own, peers, all);
    }

    boolean isCompared(PeerHash peer) {
        Blame.Hash theirs = byMember.get(peer.memberId());
        return theirs != null && own.isComparable(theirs);
    }

    boolean differs(PeerHash peer) {
        Blame.Hash theirs = byMember.get(peer.memberId());
        return theirs != null && own.contradicts(theirs);
    }

    /** Returns the number of peers whose hashes prove anything. */
    long compared() {
        return peers.stream().filter(this::isCompared).count();
    }
}
