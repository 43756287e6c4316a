/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.storage.StorageEngine;
import dev.quorate.member.app.Member;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.Marks;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.feature.RestoredMember;
import dev.quorate.server.raft.MemberAssembly;
import dev.quorate.server.raft.RaftBootstrap;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Lets the simulation run the {@link StartupSequence}, whose types are not public. */
public final class SimulatedStartup {
    private SimulatedStartup() {}

    /** The simulated machine of one process. */
    public interface Host {
        StorageEngine openStore();

        Log readLog();

        MemberAssembly.Ports openAdapters(StorageEngine engine);

        RaftLog openLog(Member restored);

        RaftNode startRaft(MemberAssembly assembly, StoredLog content, RaftLog log) throws IOException;
    }

    /** A log, and the ids in its head. */
    public record Log(long memberId, long clusterId, StoredLog content) {}

    /** A member whose Raft node runs, and the future that completes when it may serve. */
    public record Started(Member member, RaftNode node, CompletableFuture<?> published) {}

    /** Starts a member whose autopilot has found its cluster, or one without features that runs alone. */
    public static Started run(MemberConfig config, List<MemberFeature> features, Host host) {
        try {
            StartupSequence.Started started =
                    StartupSequence.run(LaunchSettings.of(config), features, new Adapter(config, host));
            return new Started(started.member(), started.node(), started.join());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private record Adapter(MemberConfig config, Host host) implements StartupSequence.Ports {
        @Override
        @SuppressWarnings("NullAway") // a simulated log has no files, so it has no place at which they end
        public StoredMember openStorage(Supplier<ClusterBootstrap> cluster) {
            StorageEngine engine = host.openStore();
            Log log = host.readLog();
            StoredLog stored = log.content();
            WalContent content = new WalContent(
                    log.memberId(), log.clusterId(), stored.snapshot(), stored.entries(), stored.state(), null);
            return new StoredMember(
                    config, engine, null, content, StoredMember.isBlank(content) ? cluster.get() : null);
        }

        @Override
        public PeerSurvey survey() {
            return new ScriptedPeers().survey();
        }

        @Override
        public StartWaits waits() {
            return new StartWaits();
        }

        @Override
        public MemberConfig discover(MemberConfig given) {
            return given;
        }

        @Override
        public Marks marks(StoredMember stored) {
            return stored.marks();
        }

        @Override
        public StartupSequence.Opened openAdapters(StoredMember stored) {
            return new Opened(host, host.openAdapters(stored.engine()));
        }
    }

    private record Opened(Host host, MemberAssembly.Ports ports) implements StartupSequence.Opened {
        @Override
        public boolean isOnHeap() {
            return false;
        }

        @Override
        @SuppressWarnings("NullAway") // the autopilot does not use the timeline of a running member
        public RestoredMember restored(Member member) {
            return new RestoredMember(member, ports, Volume.UNLIMITED, null);
        }

        @Override
        public RaftLog openLog(Member member, RaftBootstrap start) {
            return host.openLog(member);
        }

        @Override
        public void started(Member member, RaftLog log) {}

        @Override
        public RaftNode startRaft(MemberAssembly assembly, StoredLog content, RaftLog log, CompletionStage<?> admission)
                throws IOException {
            return host.startRaft(assembly, content, log);
        }
    }
}
