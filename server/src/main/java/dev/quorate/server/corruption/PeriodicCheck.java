/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.corruption;

import dev.quorate.log.Logs;
import dev.quorate.schema.HashRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Hashes the keys of all members at the current revision of the leader. A difference proves corruption only where both
 * members have compacted the same revisions.
 */
@API(status = API.Status.INTERNAL)
public final class PeriodicCheck {
    private static final Logger LOG = Logs.of(PeriodicCheck.class);

    private final MemberHashes hashes;
    private final Supplier<CompletableFuture<Void>> linearizableRead;

    /**
     * Creates the check.
     *
     * @param linearizableRead completes when the leader has applied every write that was acknowledged before the call
     */
    public PeriodicCheck(MemberHashes hashes, Supplier<CompletableFuture<Void>> linearizableRead) {
        this.hashes = hashes;
        this.linearizableRead = linearizableRead;
    }

    /**
     * Runs the check.
     *
     * @return completes after the check; fails if the leader could not read its own keys
     */
    public CompletableFuture<Void> run(HashJudge judge) {
        return hashes.own()
                .thenCompose(first -> hashes.ofPeers(first.hashRevision())
                        .thenCompose(peers -> linearizableRead
                                .get()
                                .thenCompose(confirmed -> hashes.own())
                                .thenCompose(second -> judge.judge(
                                        PeerHash.byMember(hashes.memberId(), first, peers),
                                        isSuspect(first, second, peers)))));
    }

    /** Returns whether the leader's hash has changed, or a follower is ahead of it. Neither shows which is wrong. */
    private static boolean isSuspect(HashRecord first, HashRecord second, List<PeerHash> peers) {
        boolean suspect = false;
        if (first.hash() != second.hash()
                && first.hashRevision() == second.hashRevision()
                && first.compactRevision() == second.compactRevision()) {
            LOG.atWarn()
                    .addKeyValue("revision-1", first.hashRevision())
                    .addKeyValue("compact-revision-1", first.compactRevision())
                    .addKeyValue("hash-1", Integer.toUnsignedLong(first.hash()))
                    .addKeyValue("revision-2", second.hashRevision())
                    .addKeyValue("compact-revision-2", second.compactRevision())
                    .addKeyValue("hash-2", Integer.toUnsignedLong(second.hash()))
                    .log("found hash mismatch");
            suspect = true;
        }
        int checked = 0;
        for (PeerHash peer : peers) {
            HashRecord theirs = peer.hash();
            if (theirs != null) {
                checked++;
                suspect |= isAhead(first, second, peer, theirs);
            }
        }
        LOG.atInfo().addKeyValue("number-of-peers-checked", checked).log("finished peer corruption check");
        return suspect;
    }

    /**
     * Logs how the response of a follower contradicts the leader, and returns whether it is ahead. The response was
     * created between the two hashes of the leader.
     */
    private static boolean isAhead(HashRecord first, HashRecord second, PeerHash peer, HashRecord theirs) {
        boolean ahead = false;
        if (theirs.revision() > second.revision()) {
            LOG.atWarn()
                    .addKeyValue("leader-revision", second.revision())
                    .addKeyValue("follower-revision", theirs.revision())
                    .addKeyValue("follower-peer-id", peer.id())
                    .log("revision from follower must be less than or equal to leader's");
            ahead = true;
        }
        if (theirs.compactRevision() > second.compactRevision()) {
            LOG.atWarn()
                    .addKeyValue("leader-compact-revision", second.compactRevision())
                    .addKeyValue("follower-compact-revision", theirs.compactRevision())
                    .addKeyValue("follower-peer-id", peer.id())
                    .log("compact revision from follower must be less than or equal to leader's");
            ahead = true;
        }
        if (theirs.compactRevision() == first.compactRevision() && theirs.hash() != first.hash()) {
            LOG.atWarn()
                    .addKeyValue("leader-compact-revision", first.compactRevision())
                    .addKeyValue("leader-hash", Integer.toUnsignedLong(first.hash()))
                    .addKeyValue("follower-compact-revision", theirs.compactRevision())
                    .addKeyValue("follower-hash", Integer.toUnsignedLong(theirs.hash()))
                    .addKeyValue("follower-peer-id", peer.id())
                    .log("same compact revision then hashes must match");
        }
        return ahead;
    }
}
