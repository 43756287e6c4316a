/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.member.apply.OldEtcd;
import dev.quorate.membership.Membership;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.schema.Buckets;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StorageEngines;
import java.nio.file.Files;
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
    private final boolean allowsRisk;
    private final RemoteMembers remote;
    private boolean asked;
    private boolean refused;

    OldEtcdGuard(LaunchSettings settings, RemoteMembers remote) {
        config = settings.config();
        allowsRisk = settings.config().get(Flags.ALLOW_OLD_ETCD);
        this.remote = remote;
    }

    /** Checks a directory of etcd that Quorate has never locked, without changing a file. */
    void checkIfForeign(StartingDirectory directory, Adapters adapters) {
        if (!config.get(Flags.STORAGE).equals("bbolt")
                || !DataDir.storedEngines(config.get(Flags.DATA_DIR)).equals(List.of("bbolt"))
                || Files.exists(config.get(Flags.DATA_DIR).resolve("member/LOCK"))) {
            return;
        }
        directory.check();
        try (DataDir data = DataDir.openReadOnly(
                        config.get(Flags.DATA_DIR), config.get(Flags.WAL_DIR).orElse(null));
                StorageEngine store =
                        StorageEngines.named("bbolt", adapters).openReadOnly(data.storeOf("bbolt"), Buckets.ALL)) {
            Wal.read(data.wal(), Long.MAX_VALUE, 0).ifPresent(log -> check(data, store, log));
        } catch (StorageException | WalDamagedException _) {
            // The next steps report that, or repair it and check again.
        }
    }

    void check(StoredMember stored) {
        WalContent log = stored.content();
        DataDir data = stored.dataDir();
        if (log != null && data != null) {
            check(data, stored.engine(), log);
        }
    }

    /**
     * Asks all peers in the store at once. Does so only once in a startup, and not if the member is to run alone. A new
     * or restored cluster converts nothing, and so does not wait for its peers.
     *
     * @throws BootException if a peer answers with a version below 3.5, or with a risky one after etcd has run last
     */
    void check(DataDir data, StorageReader store, WalContent log) {
        Membership rows = Membership.restore(store);
        boolean crashed = data.hadLog() && log.tornTail().isPresent();
        boolean switches = !log.endsWithOwnBatch() && !crashed;
        if (asked
                || config.get(Flags.FORCE_NEW_CLUSTER)
                || !(switches || (OldEtcd.isOld(rows.clusterVersion()) && !OldEtcd.isUnknown(rows.clusterVersion())))) {
            return;
        }
        asked = true;
        List<Call> calls = new ArrayList<>();
        try {
            for (Member peer : rows.members()) {
                if (peer.id() != log.memberId()) {
                    peer.peerUrls()
                            .forEach(url -> calls.add(new Call(peer.id(), url, send(url, PeerCallNames.VERSION))));
                }
            }
            for (Call call : calls) {
                Optional<String> refusal = await(call.answer)
                        .flatMap(answer -> OldEtcd.refusal(call.peerId, answer.body())
                                .or(() -> OldEtcd.risk(call.peerId, answer.body())
                                        .filter(_ -> switches && !allowsRisk)
                                        .map(OldEtcd::refusalOf)));
                if (refusal.isPresent() && !isOfOtherCluster(call.url, log.clusterId())) {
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
