/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.member.app.Member;
import dev.quorate.member.problem.check.MemberProblems;
import dev.quorate.member.runtime.OpenParts;
import dev.quorate.raft.node.LogLimits;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.DifferencesFile;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.feature.RestoredMember;
import dev.quorate.server.raft.MemberAssembly;
import dev.quorate.server.raft.RaftBootstrap;
import dev.quorate.server.startup.StartupHost;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.io.TimelineExchange;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The part of the startup that follows once storage and peer transport are open: it restores the member, and starts
 * Raft and the background work. Confined to the starting thread.
 */
final class OpenedMember implements StartupSequence.Opened {
    private final RaftStartup.Machine machine;
    private final StoredMember stored;
    private final MemberConfig config;
    private final MemberAssembly.Ports ports;
    private final Volume volume;
    private final StartupHost host;
    private final OpenParts parts;
    private final TimelineFile timeline;
    private final CompletableFuture<RaftNode> node = new CompletableFuture<>();

    OpenedMember(
            RaftStartup.Machine machine,
            StoredMember stored,
            MemberAssembly.Ports ports,
            Volume volume,
            StartupHost host) {
        this.machine = machine;
        this.stored = stored;
        this.ports = ports;
        this.volume = volume;
        this.host = host;
        config = stored.config();
        parts = host.parts();
        DataDir data = stored.dataDir();
        timeline = data == null ? new TimelineFile(null) : data.timeline();
    }

    @Override
    public MemberAssembly.Ports ports() {
        return ports;
    }

    @Override
    public boolean isOnHeap() {
        return stored.dataDir() == null;
    }

    @Override
    public RestoredMember restored(Member member) {
        parts.own(() -> {
            if (!host.hasFailed()) {
                member.saveIndex();
            }
        });
        host.restored(member);
        machine.checkPeersReachable(stored, member);
        TimelineExchange exchange = parts.own(new TimelineExchange(
                timeline,
                new Cluster(member, node),
                ports.peers().calls(),
                task -> host.threads().start("quorate-backup", task),
                () -> new SecureRandom().nextLong()));
        return new RestoredMember(member, ports, volume, exchange);
    }

    @Override
    public RaftLog openLog(Member member, RaftBootstrap start) {
        if (stored.hasLog() && config.isEnabled(FeatureGate.INITIAL_CORRUPT_CHECK)) {
            machine.checkHashes(stored, member);
        }
        stored.prepareTimeline(timeline, start, machine::updateLineage);
        host.dispatchWatches(member);
        return parts.own(stored.openLog(member, volume.segmentBytes(), machine.logMetrics()));
    }

    @Override
    public RaftNode startRaft(MemberAssembly assembly, StoredLog content, RaftLog log, CompletionStage<?> admission)
            throws IOException {
        V2Filter state =
                machine.filterV2Data(assembly.member(), ports.environment().faults());
        DataDir data = stored.dataDir();
        assembly.member()
                .loadDifferences(
                        data == null ? new DifferencesFile(null) : data.differences(),
                        content.snapshot().index());
        machine.releasePeerPorts();
        LogLimits limits = volume.fit(
                        StoredMember.logLimits(config, ports.environment().memory()))
                .with(volume.roomBeside(ports.engine(), stored.walVolume()));
        node.complete(parts.own(assembly.startRaft(content, log, limits, state, admission)));
        return node.join();
    }

    @Override
    public void started(Member member, RaftLog log) {
        host.started(member, volume);
        member.stallDetector().watch("raft_ticks", host.threads().ticks());
        DataDir data = stored.dataDir();
        member.compareWrites();
        if (data != null) {
            ports.environment().problems().watch(data::problems);
        }
        ports.environment().problems().watch(new OldEtcdProblems(member.membership(), ports.peers())::problems);
        MemberProblems.watch(
                member, ports.environment(), volume.freeBytes(), volume.reserveBytes(), machine.peerProblems());
        for (MemberFeature feature : host.features()) {
            parts.own(feature::stop);
            feature.start(log, host::isReady);
        }
    }

    /** Peers may call before Raft has started. Thread-safe. */
    private record Cluster(Member member, CompletableFuture<RaftNode> node) implements TimelineExchange.Cluster {
        @Override
        public long memberId() {
            return member.settings().memberId();
        }

        @Override
        public long leaderId() {
            return node.isDone() ? node.join().status().leaderId() : 0;
        }

        @Override
        public List<Long> otherMembers() {
            return member.membership().members().stream()
                    .map(row -> row.id())
                    .filter(id -> id != memberId())
                    .toList();
        }

        @Override
        public Position catchUp() {
            member.services().cluster().memberList(true).join();
            ConsensusStatus status = node.join().status();
            return new Position(status.term(), status.commitIndex());
        }
    }
}
