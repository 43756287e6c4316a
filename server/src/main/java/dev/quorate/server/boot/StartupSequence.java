/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.log.Logs;
import dev.quorate.membership.Membership;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.app.Member;
import dev.quorate.server.autopilot.Autopilot;
import dev.quorate.server.autopilot.MemberAutopilot;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.node.MemberAssembly;
import dev.quorate.server.node.RaftBootstrap;
import dev.quorate.server.runtime.MemberSettings;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The order in which a member opens its storage, is restored, and starts Raft. It opens no file and starts no thread
 * itself, so the simulation of the autopilot runs the same sequence as {@link MemberStartup}.
 */
final class StartupSequence {
    private static final Logger LOG = Logs.of(StartupSequence.class);

    /** The steps that need a disk, a network or threads. They are called once each, in this order. */
    interface Ports {
        /** Opens the data directory. It calls {@code cluster} only if there is no log. */
        StoredMember openStorage(Supplier<ClusterBootstrap> cluster);

        /** Finds the cluster of a member that has neither a log nor the autopilot. */
        ClusterBootstrap findCluster();

        MemberAssembly.Ports openAdapters(StoredMember stored);

        /** Returns whether the storage engine keeps its rows in memory. */
        boolean isOnHeap(StoredMember stored);

        void restored(Member member);

        /** Checks the restored member against its peers, and then opens its log. */
        RaftLog openLog(StoredMember stored, Member member, RaftBootstrap start);

        /** Starts Raft. The members in {@code asked} have to confirm that this one has not run before. */
        RaftNode startRaft(MemberAssembly assembly, StoredLog content, RaftLog log, Set<Long> asked) throws IOException;
    }

    /**
     * A member that runs Raft.
     *
     * @param publication publishes the member to its cluster, and starts its autopilot; completes when it may serve
     */
    record Started(StoredMember stored, Member member, RaftNode node, Supplier<CompletableFuture<?>> publication) {}

    private StartupSequence() {}

    /** @param autopilot null if it is off; otherwise it has found the cluster already */
    static Started run(MemberConfig config, @Nullable Autopilot autopilot, Ports ports) throws IOException {
        StoredMember stored = ports.openStorage(
                () -> autopilot == null ? ports.findCluster() : ClusterBootstrap.of(config, autopilot.record()));
        ClusterBootstrap.Identity ids = stored.identity();
        MemberAssembly.Ports adapters = ports.openAdapters(stored);
        MemberAssembly assembly = MemberAssembly.restore(
                new MemberSettings(ids.clusterId(), ids.memberId(), config, ports.isOnHeap(stored)),
                adapters,
                stored.indexFile());
        Member member = assembly.member();
        ports.restored(member);
        MemberAutopilot pilot = autopilot == null
                ? null
                : autopilot.attach(
                        ids.memberId(),
                        ids.clusterId(),
                        member,
                        adapters.peers(),
                        adapters.environment().faults());
        List<dev.quorate.api.model.Member> founders = pilot == null ? List.of() : pilot.founders();
        RaftBootstrap start = prepareLog(stored, member, founders, adapters.peers());
        RaftLog log = ports.openLog(stored, member, start);
        if (!start.bootstrap().isEmpty()) {
            log.append(start.bootstrap(), start.log().state());
        }
        // The autopilot draws a random id for each directory, so a founder cannot have run before.
        Set<Long> asked = founders.isEmpty() ? start.membersBeforeFirstElection() : Set.of();
        RaftNode node = ports.startRaft(assembly, start.log(), log, asked);
        assembly.join(node);
        return new Started(stored, member, node, pilot == null ? member::publish : pilot::start);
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
