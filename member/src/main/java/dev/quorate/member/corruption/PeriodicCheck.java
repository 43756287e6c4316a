/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.corruption;

import dev.quorate.api.problem.Blame;
import dev.quorate.logging.Logs;
import dev.quorate.schema.HashRecord;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/** Hashes the keys of all members at the current revision of the leader. */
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
                .thenCompose(first -> HashRound.ask(hashes, first))
                .thenCompose(round -> linearizableRead
                        .get()
                        .thenCompose(confirmed -> hashes.own())
                        .thenCompose(second -> judge.judge(round.byMember(), isSuspect(round, second))));
    }

    /** Returns whether the leader's hash has changed, or a follower is ahead of it. Neither shows which is wrong. */
    private static boolean isSuspect(HashRound round, HashRecord second) {
        Blame.Hash first = round.own();
        Blame.Hash again = new Blame.Hash(second.hashRevision(), second.compactRevision(), second.hash(), false);
        boolean suspect = first.contradicts(again);
        if (suspect) {
            LOG.atWarn()
                    .addKeyValue("revision-1", first.revision())
                    .addKeyValue("compact-revision-1", first.compactRevision())
                    .addKeyValue("hash-1", Integer.toUnsignedLong(first.value()))
                    .addKeyValue("revision-2", second.hashRevision())
                    .addKeyValue("compact-revision-2", second.compactRevision())
                    .addKeyValue("hash-2", Integer.toUnsignedLong(second.hash()))
                    .log("found hash mismatch");
        }
        for (PeerHash peer : round.peers()) {
            HashRecord theirs = peer.hash();
            suspect |= theirs != null && isAhead(round, second, peer, theirs);
        }
        if (round.compared() == 0) {
            LOG.atWarn().log("skipped peer corruption check; no peer gave a comparable hash");
        } else {
            LOG.atInfo()
                    .addKeyValue("number-of-peers-checked", round.compared())
                    .log("finished peer corruption check");
        }
        return suspect;
    }

    /**
     * Logs how the response of a follower contradicts the leader, and returns whether it is ahead. The response was
     * created between the two hashes of the leader.
     */
    private static boolean isAhead(HashRound round, HashRecord second, PeerHash peer, HashRecord theirs) {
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
        if (round.differs(peer)) {
            Blame.Hash first = round.own();
            LOG.atWarn()
                    .addKeyValue("leader-compact-revision", first.compactRevision())
                    .addKeyValue("leader-hash", Integer.toUnsignedLong(first.value()))
                    .addKeyValue("follower-compact-revision", theirs.compactRevision())
                    .addKeyValue("follower-hash", Integer.toUnsignedLong(theirs.hash()))
                    .addKeyValue("follower-peer-id", peer.id())
                    .log("same compact revision then hashes must match");
        }
        return ahead;
    }
}
