/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.member.runtime.LogKind;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.membership.Membership;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.feature.MemberFeature.KnownCluster;
import dev.quorate.server.feature.RestoredMember;
import dev.quorate.server.raft.MemberAssembly;
import dev.quorate.server.raft.RaftBootstrap;
import dev.quorate.server.startup.LogStartup;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * The order in which a member opens its storage, is restored, and starts Raft. It opens no file and starts no thread
 * itself, so the simulation of the autopilot runs the same sequence as {@link RaftStartup}.
 */
final class StartupSequence {
    private static final Logger LOG = Logs.of(StartupSequence.class);

    /** The steps that need a disk, a network or threads. They are called once each, in this order. */
    interface Ports {
        /** Opens the data directory. It calls {@code cluster} only if there is no log. */
        StoredMember openStorage(Supplier<ClusterBootstrap> cluster);

        /** Finds the cluster of a member that has no log, if no feature manages the membership. */
        ClusterBootstrap findCluster();

        Opened openAdapters(StoredMember stored);
    }

    /** The remaining steps, of a member whose storage and peer transport are open. */
    interface Opened {
        MemberAssembly.Ports ports();

        /** Returns whether the storage engine keeps its rows in memory. */
        boolean isOnHeap();

        /** Returns what the features get of a member that has loaded its data. */
        RestoredMember restored(Member member);

        /** Checks the restored member against its peers, and then opens its log. */
        RaftLog openLog(Member member, RaftBootstrap start);

        /** Starts Raft. The members in {@code asked} have to confirm that this one has not run before. */
        RaftNode startRaft(MemberAssembly assembly, StoredLog content, RaftLog log, Set<Long> asked) throws IOException;

        /** Starts the background work of a member that runs Raft. */
        void started(Member member, RaftLog log);
    }

    /** A member that runs Raft. */
    record Started(Member member, RaftNode node, List<MemberFeature> features) implements LogStartup.Started {
        @Override
        public CompletableFuture<?> join() {
            CompletableFuture<Void> published = member.publish();
            return CompletableFuture.allOf(
                    Stream.concat(Stream.of(published), features.stream().map(feature -> feature.join(published)))
                            .toArray(CompletableFuture<?>[]::new));
        }
    }

    private StartupSequence() {}

    /** @param features are prepared already */
    static Started run(LaunchSettings settings, List<MemberFeature> features, Ports ports) throws IOException {
        StoredMember stored = ports.openStorage(() -> clusterOf(features)
                .map(known -> ClusterBootstrap.of(settings.config(), known))
                .orElseGet(ports::findCluster));
        ClusterBootstrap.Identity ids = stored.identity();
        Opened opened = ports.openAdapters(stored);
        MemberAssembly assembly = MemberAssembly.restore(
                new MemberSettings(ids.clusterId(), ids.memberId(), settings, opened.isOnHeap(), LogKind.RAFT),
                opened.ports(),
                stored.indexFile());
        Member member = assembly.member();
        RestoredMember restored = opened.restored(member);
        features.forEach(feature -> feature.attach(restored));
        List<dev.quorate.api.model.Member> founders =
                clusterOf(features).map(KnownCluster::founders).orElse(List.of());
        RaftBootstrap start =
                prepareLog(stored, member, founders, opened.ports().peers());
        RaftLog log = opened.openLog(member, start);
        if (!start.bootstrap().isEmpty()) {
            log.append(start.bootstrap(), start.log().state());
        }
        // The autopilot draws a random id for each directory, so a founder cannot have run before.
        Set<Long> asked = founders.isEmpty() ? start.membersBeforeFirstElection() : Set.of();
        RaftNode node = opened.startRaft(assembly, start.log(), log, asked);
        assembly.join(node);
        opened.started(member, log);
        return new Started(member, node, features);
    }

    private static Optional<KnownCluster> clusterOf(List<MemberFeature> features) {
        return features.stream().flatMap(feature -> feature.cluster().stream()).findFirst();
    }

    private static RaftBootstrap prepareLog(
            StoredMember stored, Member restored, List<dev.quorate.api.model.Member> founders, Peers peers) {
        Membership membership = Membership.restore(stored.engine());
        RaftBootstrap found = stored.raftBootstrap(
                restored.restoredIndex(), restored.stateMachine().confState());
        RaftBootstrap start = found.completedWith(
                founders.isEmpty()
                        ? ClusterBootstrap.membersOfTornLog(stored.config(), stored.identity(), found.log())
                        : founders);
        restored.reportAsStarted(Admission.startedWithoutMark(membership, start.log()));
        stored.initialPeers(membership.members())
                .forEach(other -> peers.transport().addPeer(other.id(), other.peerUrls()));
        LOG.atInfo()
                .addKeyValue(
                        "local-member-id", Long.toHexString(stored.identity().memberId()))
                .addKeyValue("cluster-id", Long.toHexString(stored.identity().clusterId()))
                .addKeyValue("commit-index", start.log().state().commit())
                .log(stored.hasLog() ? "restarting local member" : "starting local member");
        return start;
    }
}
