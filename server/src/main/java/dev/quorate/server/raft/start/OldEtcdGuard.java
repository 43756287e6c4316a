/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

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
import dev.quorate.schema.Buckets;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StorageEngines;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Ends the startup beside a running {@link OldEtcd} before the member converts its data directory, so that etcd can
 * start on it again. The member asks again before it publishes itself. Confined to the starting thread.
 */
final class OldEtcdGuard {
    private final MemberConfig config;
    private final PeerSurvey survey;
    private boolean asked;
    private boolean refused;

    OldEtcdGuard(MemberConfig config, PeerSurvey survey) {
        this.config = config;
        this.survey = survey;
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
        Map<String, PeerAnswer> answers = survey.awaitAll(
                PeerSurvey.urlsOfOthers(List.copyOf(rows.members()), log.memberId()),
                TimeUnit.NANOSECONDS.toMillis(OldEtcd.TIMEOUT_NANOS));
        boolean takesRisk = !switches || config.get(Flags.ALLOW_OLD_ETCD);
        for (Member peer : rows.members()) {
            Optional<String> refusal = peer.peerUrls().stream()
                    .flatMap(url -> Stream.ofNullable(answers.get(url)))
                    // A restore with etcd 3.4 leaves the rows of the former cluster, which may still run.
                    .filter(answer -> answer.clusterId() == 0 || answer.clusterId() == log.clusterId())
                    .flatMap(answer -> refusal(peer.id(), answer, takesRisk).stream())
                    .findFirst();
            if (refusal.isPresent()) {
                refused = true;
                throw new BootException(refusal.get());
            }
        }
    }

    boolean hasRefused() {
        return refused;
    }

    static Optional<String> refusal(long peerId, PeerAnswer answer, boolean takesRisk) {
        return OldEtcd.refusal(peerId, answer.versions())
                .or(() -> OldEtcd.risk(peerId, answer.versions())
                        .filter(_ -> !takesRisk)
                        .map(OldEtcd::refusalOf));
    }
}
