/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.member.app.Member;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.config.Flags;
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
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Lets the simulation run the {@link StartupSequence}, whose types are not public. */
public final class SimulatedStartup {
    private SimulatedStartup() {}

    /** The simulated machine of one process. */
    public interface Host {
        CompletableFuture<Answer> ask(String url, String name, Bytes request, long timeoutNanos);

        /** Suspends the startup until the future is done. */
        <T> T await(CompletableFuture<T> future);

        /** Returns null if the directory has no log. */
        @Nullable
        Log readLog();

        /** Opens the store, and completes an interrupted snapshot install. */
        StorageEngine openStore();

        MemberAssembly.Ports openAdapters(StorageEngine engine, long memberId, long clusterId);

        /** Opens the log, or creates it. */
        RaftLog openLog(Member restored);

        RaftNode startRaft(MemberAssembly assembly, StoredLog content, RaftLog log, CompletionStage<?> admission)
                throws IOException;
    }

    /** The parts of a process that exist before its storage is open. */
    public record Parts(Clock clock, ScheduledExecutorService timer, StartWaits waits, Marks marks) {}

    /** A log, and the ids in its head. */
    public record Log(long memberId, long clusterId, StoredLog content) {}

    /** A member whose Raft node runs, and the future that completes when it may serve. */
    public record Started(Member member, RaftNode node, CompletableFuture<?> published) {}

    /** Starts a member. Its features have found their cluster already. */
    public static Started run(LaunchSettings settings, List<MemberFeature> features, Parts parts, Host host) {
        try {
            StartupSequence.Started started =
                    StartupSequence.run(settings, features, new Adapter(settings.config(), parts, host));
            return new Started(started.member(), started.node(), started.join());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private record Adapter(MemberConfig config, Parts parts, Host host)
            implements StartupSequence.Ports, PeerSurvey.Network {
        @Override
        @SuppressWarnings("NullAway") // a simulated log has no files, so it has no place at which they end
        public StoredMember openStorage(Supplier<ClusterBootstrap> cluster) {
            Log log = host.readLog();
            if (log == null) {
                ClusterBootstrap found = cluster.get();
                return new StoredMember(config, host.openStore(), null, null, found);
            }
            StorageEngine engine = host.openStore();
            StoredLog stored = log.content();
            WalContent content = new WalContent(
                    log.memberId(), log.clusterId(), stored.snapshot(), stored.entries(), stored.state(), null);
            boolean resumes = config.get(Flags.AUTOPILOT) && StoredMember.isBlank(content);
            return new StoredMember(config, engine, null, content, resumes ? cluster.get() : null);
        }

        @Override
        public PeerSurvey survey() {
            return new PeerSurvey(this, parts.clock(), parts.timer());
        }

        @Override
        public CompletableFuture<Answer> ask(String url, String name, Bytes request, long timeoutNanos) {
            return host.ask(url, name, request, timeoutNanos);
        }

        @Override
        public <T> T await(CompletableFuture<T> future) {
            return host.await(future);
        }

        @Override
        public StartWaits waits() {
            return parts.waits();
        }

        @Override
        public MemberConfig discover(MemberConfig given) {
            return given;
        }

        @Override
        public Marks marks(StoredMember stored) {
            return parts.marks();
        }

        @Override
        public StartupSequence.Opened openAdapters(StoredMember stored) {
            ClusterBootstrap.Identity ids = stored.identity();
            return new Opened(host, host.openAdapters(stored.engine(), ids.memberId(), ids.clusterId()));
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
            return host.startRaft(assembly, content, log, admission);
        }
    }
}
