/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.membership.Membership;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalSurvey;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.server.apply.OldEtcd;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Ends the startup beside a running {@link OldEtcd} before the member converts its data directory, so that etcd can
 * start on it again. The member asks again before it publishes itself. Confined to the starting thread.
 */
final class OldEtcdGuard {
    private final MemberConfig config;
    private final RemoteMembers remote;
    private boolean asked;
    private boolean refused;

    OldEtcdGuard(MemberConfig config, RemoteMembers remote) {
        this.config = config;
        this.remote = remote;
    }

    /** Checks an opened member. A new or restored cluster converts nothing, and so does not wait for its peers. */
    void check(StoredMember stored) {
        WalContent log = stored.content();
        DataDir data = stored.dataDir();
        if (log == null || data == null) {
            return;
        }
        if (!OldEtcd.isUnknown(Membership.restore(stored.engine()).clusterVersion())
                || !new WalSurvey(data.wal()).endsWithOwnRecord()) {
            check(stored.engine(), new ClusterBootstrap.Identity(log.memberId(), log.clusterId()));
        }
    }

    /**
     * Asks all peers in the store at once. Does so only once in a startup, and not if the member is to run alone.
     *
     * @throws BootException if a peer answers with a version below 3.5
     */
    void check(StorageReader store, ClusterBootstrap.Identity own) {
        Membership rows = Membership.restore(store);
        if (asked || config.cluster().forceNew() || !OldEtcd.isPossibleAt(rows.clusterVersion())) {
            return;
        }
        asked = true;
        List<Call> calls = new ArrayList<>();
        try {
            for (Member peer : rows.members()) {
                if (peer.id() != own.memberId()) {
                    peer.peerUrls()
                            .forEach(url -> calls.add(new Call(peer.id(), url, send(url, PeerCallNames.VERSION))));
                }
            }
            for (Call call : calls) {
                Optional<String> refusal =
                        await(call.answer).flatMap(answer -> OldEtcd.refusal(call.peerId, answer.body()));
                if (refusal.isPresent() && !isOfOtherCluster(call.url, own.clusterId())) {
                    refused = true;
                    throw new BootException(refusal.get());
                }
            }
        } finally {
            calls.forEach(call -> call.answer.cancel(false));
        }
    }

    boolean hasRefused() {
        return refused;
    }

    /** A restore with etcd 3.4 leaves the rows of the former cluster, which may still run. */
    private boolean isOfOtherCluster(String url, long clusterId) {
        return await(send(url, PeerCallNames.MEMBERS))
                .filter(answer -> answer.clusterId() != clusterId)
                .isPresent();
    }

    private CompletableFuture<Answer> send(String url, String name) {
        return remote.send(url, name, Bytes.EMPTY, OldEtcd.TIMEOUT_NANOS)
                .orTimeout(OldEtcd.TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
    }

    private Optional<Answer> await(CompletableFuture<Answer> call) {
        try {
            return Optional.of(remote.await(call));
        } catch (CompletionException unanswered) {
            return Optional.empty();
        }
    }

    private record Call(long peerId, String url, CompletableFuture<Answer> answer) {}
}
