/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.LogKind;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.membership.Membership;
import dev.quorate.membership.VersionDecision;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.schema.Command;
import dev.quorate.schema.Commands;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.Marks;
import dev.quorate.server.datadir.V2Entry;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.feature.MemberFeature.KnownCluster;
import dev.quorate.server.feature.RestoredMember;
import dev.quorate.server.raft.MemberAssembly;
import dev.quorate.server.raft.RaftBootstrap;
import dev.quorate.server.raft.start.StartDecision.Force;
import dev.quorate.server.startup.LogStartup;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * The order in which a member opens its storage, is restored, and starts Raft. It opens no file and starts no thread
 * itself, so the simulation runs the same sequence as {@link RaftStartup}.
 */
final class StartupSequence {
    private static final Logger LOG = Logs.of(StartupSequence.class);

    /** The steps that need a disk, a network or threads. */
    interface Ports {
        PeerSurvey survey();

        StartWaits waits();

        /** Returns the configuration with the initial members that a discovery finds. */
        MemberConfig discover(MemberConfig config);

        /**
         * Opens the data directory, and completes an interrupted snapshot install. It calls {@code cluster} only if
         * there is no log.
         */
        StoredMember openStorage(Supplier<ClusterBootstrap> cluster);

        Marks marks(StoredMember stored);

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

        /** Starts Raft, which listens at once, and takes part in the cluster after {@code admission}. */
        RaftNode startRaft(MemberAssembly assembly, StoredLog content, RaftLog log, CompletionStage<?> admission)
                throws IOException;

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

    private final LaunchSettings given;
    private final List<MemberFeature> features;
    private final Ports ports;
    private final Marks marks;
    private final List<dev.quorate.api.model.Member> initialMembers; // empty unless the log may lack their entries
    private final Directory directory;
    private final StartDecision decision;
    private final LaunchSettings settings; // without a flag that is skipped
    private final StoredMember stored;

    /** Opens the storage, and takes the decisions that come before the peer port is open. */
    private StartupSequence(LaunchSettings given, List<MemberFeature> features, Ports ports) {
        this.given = given;
        this.features = features;
        this.ports = ports;
        Optional<KnownCluster> known =
                features.stream().flatMap(feature -> feature.cluster().stream()).findFirst();
        StoredMember found = ports.openStorage(() -> known.map(cluster -> ClusterBootstrap.of(given.config(), cluster))
                .orElseGet(
                        () -> ClusterBootstrap.of(given.withConfig(ports.discover(given.config())), ports.survey())));
        marks = ports.marks(found);
        var founders = known.map(KnownCluster::founders).orElse(List.of());
        initialMembers = founders.isEmpty() ? found.unwrittenMembers() : founders;
        directory = Directory.read(found, marks, founders.isEmpty() ? initialMembers : List.of(), !founders.isEmpty());
        decision = decide();
        settings = decision.force() == Force.SKIP ? given.withSkippedForce() : given;
        stored = new StoredMember(
                settings.config(), found.engine(), found.dataDir(), found.content(), found.bootstrap());
    }

    /** @param features are prepared already */
    static Started run(LaunchSettings settings, List<MemberFeature> features, Ports ports) throws IOException {
        return new StartupSequence(settings, features, ports).start();
    }

    /** Waits only for the answers on which {@code --force-new-cluster} depends. */
    private StartDecision decide() {
        PeerSurvey survey = ports.survey();
        long end = survey.millis() + StartDecision.FORCE_WAIT_MILLIS;
        Function<Map<String, PeerAnswer>, StartDecision> decide = answers ->
                StartDecision.of(directory, given.config(), given.program(), answers, survey.millis() >= end);
        StartDecision first = decide.apply(Map.of());
        if (first.force() != Force.UNDECIDED) {
            return first.orThrow();
        }
        ports.waits().setAwaited(first.cause());
        Map<String, PeerAnswer> answers = survey.await(
                directory.peerUrls(),
                StartDecision.FORCE_WAIT_MILLIS,
                known -> decide.apply(known).force() != Force.UNDECIDED);
        ports.waits().setAwaited("");
        return decide.apply(answers).orThrow();
    }

    private Started start() throws IOException {
        ClusterBootstrap.Identity ids = stored.identity();
        Opened opened = ports.openAdapters(stored);
        Peers peers = opened.ports().peers();
        MemberAssembly assembly = MemberAssembly.restore(
                new MemberSettings(ids.clusterId(), ids.memberId(), settings, opened.isOnHeap(), LogKind.RAFT),
                opened.ports(),
                stored.indexFile());
        Member member = assembly.member();
        RestoredMember restored = opened.restored(member);
        features.forEach(feature -> feature.attach(restored));
        RaftBootstrap start = prepareLog(member, peers);
        boolean forces = decision.force() == Force.ACT;
        Origin origin = forces ? Origin.forcedWith(settings.config()) : directory.origin();
        Environment environment = opened.ports().environment();
        LostDataGuard.install(ids, origin, marks, start.log(), member, peers.transport(), environment.faults());
        if (!forces) {
            record(origin); // before the first entries, or the flag would act on them after a crash
        }
        RaftLog log = opened.openLog(member, start);
        if (!start.bootstrap().isEmpty()) {
            log.append(start.bootstrap(), start.log().state());
        }
        if (forces) {
            record(origin); // after the forced entries, or a crash would skip them
        }
        CompletableFuture<RaftNode> node = new CompletableFuture<>();
        boolean wasNew = origin.equals(Origin.EMPTY) && start.log().state().term() <= 1;
        peers.calls().handle(PeerAnswer.STANDING_CALL, _ -> {
            boolean isNew = wasNew && (!node.isDone() || node.join().status().term() <= 1);
            return CompletableFuture.completedFuture(Bytes.utf8(PeerAnswer.standing(ids, isNew)));
        });
        Admission admission = new Admission(directory, settings, decision, peers, environment);
        node.complete(opened.startRaft(assembly, start.log(), log, admission.admitted()));
        assembly.join(node.join());
        admission.start(ports.survey(), ports.waits(), member::membersForPeers);
        opened.started(member, log);
        return new Started(member, node.join(), features);
    }

    private void record(Origin origin) {
        marks.write(Marks.ORIGIN, origin.text());
        if (given.config().get(Flags.FORCE_NEW_CLUSTER)) {
            marks.write(Marks.FORCED, "");
        } else {
            marks.delete(Marks.FORCED);
        }
    }

    private RaftBootstrap prepareLog(Member restored, Peers peers) {
        Membership membership = Membership.restore(stored.engine());
        RaftBootstrap start = stored.raftBootstrap(
                restored.restoredIndex(), restored.stateMachine().confState(), initialMembers);
        restored.reportAsStarted(startedWithoutMark(membership, start.log()));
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

    /** Returns members that must not start empty, although the store may not mark them as started. */
    private Set<Long> startedWithoutMark(Membership rows, StoredLog log) {
        Set<Long> ids = new HashSet<>();
        // The commit index in the log lags, so the last publication may not be applied before a leader is elected.
        for (Entry entry : log.entries()) {
            if (entry.index() > log.state().commit()
                    && entry.type() == EntryType.NORMAL
                    && V2Entry.of(entry) == null
                    && Commands.decode(entry.data()).command() instanceof Command.ClusterMemberAttrSet published) {
                ids.add(published.memberId());
            }
        }
        // Older releases wrote no mark. A leader decides the cluster version only after all members have answered it.
        String version = rows.clusterVersion();
        boolean decided = !version.isEmpty() && !version.equals(VersionDecision.MIN_CLUSTER_VERSION.toString());
        // A restored log ends like that of a new member, which would therefore never be sent the restored keys.
        if (decided || directory.origin().equals(Origin.RESTORED)) {
            rows.members().stream().filter(row -> !row.name().isEmpty()).forEach(row -> ids.add(row.id()));
        }
        return ids;
    }
}
