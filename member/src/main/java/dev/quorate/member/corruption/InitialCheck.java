/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.corruption;

import dev.quorate.api.problem.Blame;
import dev.quorate.logging.Logs;
import dev.quorate.schema.HashRecord;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;
import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Compares the stored keys of a restarting member with those of the running members, before it joins them. Members that
 * do not respond, or that have compacted the revision, are skipped.
 */
@API(status = API.Status.INTERNAL)
public final class InitialCheck {
    private static final Logger LOG = Logs.of(InitialCheck.class);

    /** Log message for each reason for which a running member may have no hash. Other reasons are not logged here. */
    private static final Map<String, String> FAILURES = Map.of(
            "mvcc: required revision is a future revision", "cannot fetch hash from slow remote peer",
            "mvcc: required revision has been compacted", "cannot fetch hash from remote peer; local member is behind",
            "cluster ID mismatch", "cluster ID mismatch");

    private final MemberHashes hashes;

    public InitialCheck(MemberHashes hashes) {
        this.hashes = hashes;
    }

    /**
     * Runs the check.
     *
     * @return false if the keys of this member differ from those of another one; fails if they cannot be read
     */
    public CompletableFuture<Boolean> run() {
        String id = Long.toHexString(hashes.memberId());
        LOG.atInfo().addKeyValue("local-member-id", id).log("starting initial corruption check");
        return hashes.own().thenCompose(own -> HashRound.ask(hashes, own)).thenApply(round -> {
            logPeers(round);
            boolean consistent = round.peers().stream().noneMatch(round::differs);
            if (round.compared() == 0) {
                LOG.atWarn()
                        .addKeyValue("local-member-id", id)
                        .log("skipped initial corruption check; no peer gave a comparable hash");
            } else if (consistent) {
                LOG.atInfo()
                        .addKeyValue("local-member-id", id)
                        .log("initial corruption checking passed; no corruption");
            }
            return consistent;
        });
    }

    private void logPeers(HashRound round) {
        Blame.Hash own = round.own();
        for (PeerHash peer : round.peers()) {
            HashRecord theirs = peer.hash();
            if (theirs == null) {
                FAILURES.forEach((reason, message) -> {
                    if (peer.failure().contains(reason)) {
                        warning(own, peer).addKeyValue("error", peer.failure()).log(message);
                    }
                });
            } else if (round.differs(peer) || own.compactRevision() != theirs.compactRevision()) {
                warning(own, peer)
                        .addKeyValue("remote-peer-revision", theirs.revision())
                        .addKeyValue("remote-peer-compact-revision", theirs.compactRevision())
                        .addKeyValue("remote-peer-hash", Integer.toUnsignedLong(theirs.hash()))
                        .log(
                                round.differs(peer)
                                        ? "found different hash values from remote peer"
                                        : "found different compact revision values from remote peer");
            }
        }
    }

    private LoggingEventBuilder warning(Blame.Hash own, PeerHash peer) {
        return LOG.atWarn()
                .addKeyValue("local-member-id", Long.toHexString(hashes.memberId()))
                .addKeyValue("local-member-revision", own.revision())
                .addKeyValue("local-member-compact-revision", own.compactRevision())
                .addKeyValue("local-member-hash", Integer.toUnsignedLong(own.value()))
                .addKeyValue("remote-peer-id", peer.id())
                .addKeyValue("remote-peer-endpoints", peer.urls());
    }
}
