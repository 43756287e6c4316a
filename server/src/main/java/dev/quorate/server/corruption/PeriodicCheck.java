/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.corruption;

import dev.quorate.log.Logs;
import dev.quorate.schema.HashRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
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
    private final LongConsumer alarm;

    /**
     * Creates the check.
     *
     * @param linearizableRead completes when the leader has applied every write that was acknowledged before the call
     * @param alarm raises the alarm {@code CORRUPT} for a member; must not block
     */
    public PeriodicCheck(MemberHashes hashes, Supplier<CompletableFuture<Void>> linearizableRead, LongConsumer alarm) {
        this.hashes = hashes;
        this.linearizableRead = linearizableRead;
        this.alarm = alarm;
    }

    /**
     * Runs the check. It raises at most one alarm, for the first corrupted member that it finds.
     *
     * @return completes after the check; fails if the leader could not read its own keys
     */
    public CompletableFuture<Void> run() {
        return hashes.own()
                .thenCompose(first -> hashes.ofPeers(first.hashRevision())
                        .thenCompose(peers -> linearizableRead
                                .get()
                                .thenCompose(confirmed -> hashes.own())
                                .thenAccept(second -> compare(first, second, peers))));
    }

    private void compare(HashRecord first, HashRecord second, List<PeerHash> peers) {
        boolean alarmed = false;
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
            alarm.accept(hashes.memberId());
            alarmed = true;
        }
        int checked = 0;
        for (PeerHash peer : peers) {
            HashRecord theirs = peer.hash();
            if (theirs != null) {
                checked++;
                if (isCorrupt(first, second, peer, theirs) && !alarmed) {
                    alarm.accept(peer.memberId());
                    alarmed = true;
                }
            }
        }
        LOG.atInfo().addKeyValue("number-of-peers-checked", checked).log("finished peer corruption check");
    }

    /**
     * Returns whether the response of a follower contradicts the leader. The response was created between the two
     * hashes of the leader.
     */
    private static boolean isCorrupt(HashRecord first, HashRecord second, PeerHash peer, HashRecord theirs) {
        boolean corrupt = false;
        if (theirs.revision() > second.revision()) {
            LOG.atWarn()
                    .addKeyValue("leader-revision", second.revision())
                    .addKeyValue("follower-revision", theirs.revision())
                    .addKeyValue("follower-peer-id", peer.id())
                    .log("revision from follower must be less than or equal to leader's");
            corrupt = true;
        }
        if (theirs.compactRevision() > second.compactRevision()) {
            LOG.atWarn()
                    .addKeyValue("leader-compact-revision", second.compactRevision())
                    .addKeyValue("follower-compact-revision", theirs.compactRevision())
                    .addKeyValue("follower-peer-id", peer.id())
                    .log("compact revision from follower must be less than or equal to leader's");
            corrupt = true;
        }
        if (theirs.compactRevision() == first.compactRevision() && theirs.hash() != first.hash()) {
            LOG.atWarn()
                    .addKeyValue("leader-compact-revision", first.compactRevision())
                    .addKeyValue("leader-hash", Integer.toUnsignedLong(first.hash()))
                    .addKeyValue("follower-compact-revision", theirs.compactRevision())
                    .addKeyValue("follower-hash", Integer.toUnsignedLong(theirs.hash()))
                    .addKeyValue("follower-peer-id", peer.id())
                    .log("same compact revision then hashes must match");
            corrupt = true;
        }
        return corrupt;
    }
}
