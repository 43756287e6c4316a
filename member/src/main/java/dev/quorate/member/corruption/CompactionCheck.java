/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.corruption;

import dev.quorate.logging.Logs;
import dev.quorate.schema.HashRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Compares the hashes that members store during a compaction. All members compact the same revisions, so this check
 * reads no keys.
 *
 * <p>It starts with the latest compaction. If a member has no hash for it, for example because it still compacts, the
 * check continues with the previous one.
 */
@API(status = API.Status.INTERNAL)
public final class CompactionCheck {
    private static final Logger LOG = Logs.of(CompactionCheck.class);

    private final MemberHashes hashes;
    private final Supplier<List<HashRecord>> compactions;
    private volatile long checkedRevision; // of the last compaction for which all members had the same hash

    /**
     * Creates the check.
     *
     * @param compactions returns the hashes of the compactions of this member
     */
    public CompactionCheck(MemberHashes hashes, Supplier<List<HashRecord>> compactions) {
        this.hashes = hashes;
        this.compactions = compactions;
    }

    /**
     * Runs the check.
     *
     * @return completes after the check
     */
    public CompletableFuture<Void> run(HashJudge judge) {
        LOG.atInfo().addKeyValue("local-member-id", ownId()).log("starting compact hash check");
        List<HashRecord> unchecked = compactions.get().stream()
                .filter(hash -> hash.hashRevision() > checkedRevision)
                .sorted(Comparator.comparingLong(HashRecord::hashRevision).reversed())
                .toList();
        return check(unchecked, 0, judge)
                .thenAccept(checked -> LOG.atInfo()
                        .addKeyValue("number-of-hashes-checked", checked)
                        .log("finished compaction hash check"));
    }

    private String ownId() {
        return Long.toHexString(hashes.memberId());
    }

    /** Returns the number of compactions that were compared with at least one peer. */
    private CompletableFuture<Integer> check(List<HashRecord> unchecked, int position, HashJudge judge) {
        if (position == unchecked.size()) {
            return CompletableFuture.completedFuture(0);
        }
        HashRecord own = unchecked.get(position);
        return HashRound.ask(hashes, own)
                .thenCompose(round -> judge.judge(round.byMember(), false)
                        .thenCompose(judged -> !round.peers().isEmpty() && isDecided(own, round)
                                ? CompletableFuture.completedFuture(0)
                                : check(unchecked, position + 1, judge))
                        .thenApply(earlier -> earlier + (round.compared() > 0 ? 1 : 0)));
    }

    /**
     * Returns whether the result is conclusive: all members have the same hash, or two of them have different hashes.
     */
    private boolean isDecided(HashRecord own, HashRound round) {
        List<PeerHash> peers = round.peers();
        Map<Integer, List<Long>> membersByHash = new LinkedHashMap<>();
        membersByHash.put(own.hash(), new ArrayList<>(List.of(hashes.memberId())));
        for (PeerHash peer : peers) {
            HashRecord theirs = peer.hash();
            if (theirs != null && round.isCompared(peer)) {
                membersByHash
                        .computeIfAbsent(theirs.hash(), first -> new ArrayList<>())
                        .add(peer.memberId());
            } else {
                LOG.atWarn()
                        .addKeyValue("number-of-peers", peers.size())
                        .addKeyValue("leader-id", ownId())
                        .addKeyValue("peer-id", peer.id())
                        .addKeyValue("reason", theirs == null ? "no response" : "other compact revision, or no keys")
                        .log("Skipped peer's hash");
            }
        }
        if (membersByHash.size() == 1) {
            return isComplete(own, round.compared(), peers.size());
        }
        membersByHash.forEach((hash, ids) -> logMismatch(own, hash, ids));
        return true;
    }

    private boolean isComplete(HashRecord own, long checked, int peers) {
        boolean complete = checked == peers;
        if (complete) {
            checkedRevision = Math.max(checkedRevision, own.hashRevision());
        }
        (complete ? LOG.atInfo() : LOG.atWarn().addKeyValue("number-of-peers", peers))
                .addKeyValue("number-of-peers-checked", checked)
                .addKeyValue("revision", own.hashRevision())
                .addKeyValue("compactRevision", own.compactRevision())
                .log(
                        complete
                                ? "successfully checked hash on whole cluster"
                                : "skipped revision in compaction hash check; was not able to check all peers");
        return complete;
    }

    private void logMismatch(HashRecord own, int hash, List<Long> ids) {
        LOG.atError()
                .addKeyValue("leader-id", ownId())
                .addKeyValue("leader-revision", own.hashRevision())
                .addKeyValue("leader-compact-revision", own.compactRevision())
                .addKeyValue("leader-hash", Integer.toUnsignedLong(own.hash()))
                .addKeyValue("peer-hash", Integer.toUnsignedLong(hash))
                .addKeyValue("peer-ids", ids.stream().map(Long::toHexString).toList())
                .log("Detected compaction hash mismatch");
    }
}
