/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.corruption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.problem.Blame;
import dev.quorate.api.problem.DataOrigin;
import dev.quorate.schema.HashRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Decisions of the three checks on given hashes. Member 1 runs the checks. */
class CorruptionTest {
    private static final int GOOD = 7;
    private static final int BAD = 8;

    private final Deque<HashRecord> own = new ArrayDeque<>();
    private final Map<Long, Map<Long, HashRecord>> peers = new TreeMap<>(); // by member, then by revision
    private final List<Long> alarms = new ArrayList<>();
    private final List<HashRecord> compactions = new ArrayList<>();
    private final List<Long> asked = new ArrayList<>();
    private boolean hasKeys = true;
    private final MemberHashes hashes = new MemberHashes() {
        @Override
        public long memberId() {
            return 1;
        }

        @Override
        public CompletableFuture<HashRecord> own() {
            return CompletableFuture.completedFuture(own.size() > 1 ? own.remove() : own.element());
        }

        @Override
        public boolean hasKeysAt(long revision) {
            return hasKeys;
        }

        @Override
        public CompletableFuture<List<PeerHash>> ofPeers(long revision) {
            asked.add(revision);
            return CompletableFuture.completedFuture(peers.entrySet().stream()
                    .map(peer -> peer.getValue().containsKey(revision)
                            ? new PeerHash(
                                    peer.getKey(), List.of(), peer.getValue().get(revision), "")
                            : PeerHash.failed(peer.getKey(), List.of(), "mvcc: required revision has been compacted"))
                    .collect(Collectors.toList()));
        }
    };
    private final CompactionCheck compactionCheck = new CompactionCheck(hashes, () -> compactions);

    /** No member has installed a snapshot. */
    private CompletableFuture<Void> judge(Map<Long, Blame.Hash> all, boolean suspect) {
        Map<Long, DataOrigin> origins = new TreeMap<>();
        all.keySet().forEach(id -> origins.put(id, new DataOrigin(0, 0, Map.of())));
        Blame blame = new Blame(peers.size() + 1, all, origins, Set.of(), Map.of());
        all.keySet().stream().filter(id -> !blame.majorityAgainst(id).isEmpty()).forEach(alarms::add);
        if (alarms.isEmpty() && (suspect || blame.hasDifference())) {
            alarms.add(0L);
        }
        return CompletableFuture.completedFuture(null);
    }

    private static HashRecord hash(long revision, int hash, long compactRevision) {
        return new HashRecord(revision, hash, compactRevision, revision);
    }

    private void peer(long id, HashRecord hash) {
        peers.computeIfAbsent(id, first -> new TreeMap<>()).put(hash.hashRevision(), hash);
    }

    /** Sets the answer for the revision 0. */
    private void latest(long id, HashRecord hash) {
        peers.computeIfAbsent(id, first -> new TreeMap<>()).put(0L, hash);
    }

    private boolean initial() {
        return new InitialCheck(hashes).run().join();
    }

    private List<Long> periodic() {
        alarms.clear();
        new PeriodicCheck(hashes, () -> CompletableFuture.completedFuture(null))
                .run(this::judge)
                .join();
        return alarms;
    }

    private List<Long> compaction() {
        alarms.clear();
        asked.clear();
        compactionCheck.run(this::judge).join();
        return alarms;
    }

    @Test
    void initialCheckFailsOnlyForDifferentHashesOfTheSameCompaction() {
        own.add(hash(10, GOOD, 4));
        peer(2, hash(10, GOOD, 4));
        peer(3, hash(10, BAD, 5));
        peers.put(4L, Map.of()); // has compacted revision 10
        assertThat(initial()).isTrue();
        assertThat(asked).containsExactly(10L);

        peer(3, hash(10, BAD, 4));
        assertThat(initial()).isFalse();
    }

    @Test
    void periodicCheckNamesTheFollowerWithAnotherHash() {
        own.add(hash(10, GOOD, 4));
        peer(2, hash(10, GOOD, 4));
        peer(3, hash(10, GOOD, 4));
        assertThat(periodic()).isEmpty();

        peer(3, hash(10, BAD, 4));
        assertThat(periodic()).containsExactly(3L);
        peer(3, hash(10, BAD, 3)); // has not applied the leader's compaction yet
        assertThat(periodic()).isEmpty();
    }

    @Test
    void periodicCheckNamesTheClusterIfAFollowerIsAheadOfItsLeader() {
        own.add(hash(10, GOOD, 4));
        peer(2, new HashRecord(11, GOOD, 4, 10));
        assertThat(periodic()).containsExactly(0L);
        peer(2, hash(10, BAD, 5));
        assertThat(periodic()).containsExactly(0L);

        own.add(hash(12, BAD, 6)); // the leader itself has proceeded before its second hash
        assertThat(periodic()).isEmpty();
    }

    @Test
    void periodicCheckNamesTheClusterIfTheLeadersHashChanges() {
        own.add(hash(10, GOOD, 4));
        own.add(hash(10, BAD, 4));
        peer(2, hash(10, GOOD, 4));
        assertThat(periodic()).containsExactly(0L);
    }

    @Test
    void periodicCheckNamesTheLeaderIfItsFollowersAgree() {
        own.add(hash(10, BAD, 4));
        peer(2, hash(10, GOOD, 4));
        peer(3, hash(10, GOOD, 4));
        assertThat(periodic()).containsExactly(1L);
    }

    @Test
    void noCheckTrustsADifferenceAtARevisionWithoutKeys() {
        hasKeys = false;
        compactions.add(hash(10, GOOD, 4));
        own.add(hash(10, GOOD, 4));
        own.add(hash(10, BAD, 4));
        peer(2, hash(10, GOOD, 4));
        peer(3, hash(10, BAD, 4));
        assertThat(periodic()).isEmpty();
        assertThat(initial()).isTrue();
        assertThat(compaction()).isEmpty();

        hasKeys = true;
        assertThat(compaction()).as("the compaction has not passed").containsExactly(3L);
    }

    @Test
    void aStoreThatWasNeverCompactedHasOneHashAlsoWithoutKeys() {
        hasKeys = false;
        own.add(hash(10, GOOD, -1));
        peer(2, hash(10, BAD, -1));
        assertThat(periodic()).containsExactly(0L);
    }

    @Test
    void aFullyCompactedStoreIsComparedByItsStoredRows() {
        own.add(hash(10, BAD, 10));
        for (long id = 2; id <= 3; id++) {
            peer(id, hash(10, GOOD, 4)); // from before the compaction
            latest(id, hash(10, GOOD, 10));
        }
        assertThat(periodic()).containsExactly(1L);
        assertThat(asked).containsExactly(0L);
        assertThat(initial()).isFalse();
    }

    @Test
    void aPeerThatHasMovedOnFromAFullyCompactedStoreIsNotBlamed() {
        own.add(hash(10, GOOD, 10));
        own.add(hash(11, BAD, 10));
        latest(2, hash(10, GOOD, 10));
        latest(3, hash(11, BAD, 10));
        latest(4, new HashRecord(11, BAD, 10, 0)); // etcd 3.5
        assertThat(periodic()).isEmpty();
    }

    @Test
    void asksForTheRevisionIfAllPeersHaveMovedOnFromAFullyCompactedStore() {
        own.add(hash(10, BAD, 10));
        latest(2, hash(11, GOOD, 10));
        peer(2, new HashRecord(11, GOOD, 10, 10)); // has restarted since the compaction
        assertThat(initial()).isFalse();
        assertThat(asked).containsExactly(0L, 10L);
    }

    @Test
    void compactionCheckNamesTheMinority() {
        compactions.add(hash(10, GOOD, 4));
        peer(2, hash(10, GOOD, 4));
        peer(3, hash(10, BAD, 4));
        assertThat(compaction()).containsExactly(3L);

        peer(2, hash(10, BAD, 4));
        assertThat(compaction()).containsExactly(1L);
    }

    @Test
    void compactionCheckNamesTheClusterWithoutAMajority() {
        compactions.add(hash(10, GOOD, 4));
        peer(2, hash(10, BAD, 4));
        assertThat(compaction()).containsExactly(0L);
    }

    @Test
    void compactionCheckGoesBackToTheLastCompactionOfAllMembers() {
        compactions.add(hash(10, GOOD, 4));
        compactions.add(hash(20, GOOD, 10));
        compactions.add(hash(30, GOOD, 20));
        for (long revision : List.of(10L, 20L, 30L)) {
            peer(2, hash(revision, GOOD, revision == 10 ? 4 : revision - 10));
        }
        peer(3, hash(10, GOOD, 4));
        peer(3, hash(20, GOOD, 10));
        assertThat(compaction()).isEmpty();
        assertThat(asked).containsExactly(30L, 20L);

        peer(3, hash(30, BAD, 20));
        assertThat(compaction()).containsExactly(3L);
        assertThat(asked).containsExactly(30L);
        peer(3, hash(30, GOOD, 20));
        assertThat(compaction()).isEmpty();
        assertThat(compaction()).isEmpty();
        assertThat(asked).isEmpty(); // every compaction has been checked
    }
}
