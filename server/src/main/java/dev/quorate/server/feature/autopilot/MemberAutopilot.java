/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.member.app.RestartException;
import dev.quorate.member.replication.Replication;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.datadir.RecoverRequests;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import dev.quorate.server.feature.autopilot.decision.IntactCopy;
import dev.quorate.server.feature.autopilot.decision.JoinDecision;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Obstacle;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import dev.quorate.server.timeline.Position;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The autopilot of a running member. It answers other instances, and looks for its cluster while it has no leader. */
final class MemberAutopilot {
    private static final int ELECTIONS_UNTIL_SETTLED = 5; // without a leader; see JoinDecision.withoutLeader

    /** How often the member decides again whether to delete the old data that it has set aside. */
    private static final int ELECTIONS_BETWEEN_CHECKS = 5;

    private static final int TICKS_PER_ELECTION = 4;

    private final LocalInstance self;
    private final Copies copies;
    private final SeedCalls seeds;
    private final Notices notices;
    private final Autopilot.Ports ports;
    private final Instance own;
    private final dev.quorate.member.app.Member member;
    private final Membership membership;
    private final Peers peers;
    private final FaultHandler faults;
    private final CompletableFuture<Void> voting = new CompletableFuture<>();
    private volatile @Nullable MembershipReconciler duties;
    private volatile boolean applying = true;
    private volatile boolean keepsOldData = true;
    private volatile boolean responding; // to quoratectl recover

    // Confined to the timer.
    private long ticks;
    private long earlierCommitIndex; // one election timeout ago
    private int leaderlessTicks;
    private boolean asking;

    MemberAutopilot(Autopilot.Parts parts, dev.quorate.member.app.Member member, Peers peers, FaultHandler faults) {
        self = parts.self();
        copies = parts.copies();
        seeds = parts.calls();
        notices = parts.notices();
        ports = parts.ports();
        this.member = member;
        this.peers = peers;
        this.faults = faults;
        own = self.now();
        membership = member.membership();
        seeds.reportWith(this::state);
        peers.calls().handle(Report.CALL, this::answer);
    }

    /**
     * Starts the work in the background. Called after the member has started Raft.
     *
     * @return completes when the member has caught up and, if it is a seed, votes
     */
    CompletableFuture<Void> start(CompletableFuture<Void> published) {
        Replication replication = member.replication();
        MembershipReconciler leading = new MembershipReconciler(self, seeds, notices, ports, member);
        duties = leading;
        long millis = Math.max(1, self.electionMillis() / TICKS_PER_ELECTION);
        ports.timer()
                .scheduleWithFixedDelay(
                        () -> tick(replication, leading, published), millis, millis, TimeUnit.MILLISECONDS);
        return CompletableFuture.allOf(published, voting);
    }

    private boolean hasLeader(ConsensusStatus status) {
        long leader = status.leaderId();
        // A learner never campaigns, so it keeps the id of a leader that is gone.
        return leader == own.id() || (leader != 0 && peers.transport().connectedNanos(leader) >= 0);
    }

    private Position ownEnd() {
        Consensus raft = member.replication().consensus();
        return new Position(raft.lastTerm(), raft.status().lastIndex());
    }

    private Report state() {
        Instance now = self.now();
        if (now.stage() != Stage.MEMBER) {
            return new Report(now, new Report.Status(false, true, false));
        }
        Position end = duties == null ? null : ownEnd();
        ConsensusStatus status =
                end == null ? null : member.replication().consensus().status();
        long leader = status != null && hasLeader(status) ? status.leaderId() : 0;
        Position copyEnd = end == null ? null : copies.endLaterThan(end);
        Bytes verdicts = end == null || copyEnd != null
                ? copies.verdicts()
                : member.quarantine().record();
        return new Report(
                now.in(Stage.MEMBER, now.lineage().endingAt(end), membership.members(), false, now.repair()),
                new Report.Status(leader != 0, applying, false, leader, copyEnd, verdicts));
    }

    private CompletionStage<Bytes> answer(Bytes request) {
        return seeds.serve(request, report -> {
            Instance asking = report.instance();
            boolean rejoins = asking.stage() == Stage.REJOINING;
            boolean belongs = asking.clusterId() == 0
                    || (rejoins
                            ? self.now().lineage().contains(asking.lineage())
                            : asking.clusterId() == own.clusterId());
            boolean removed = belongs && membership.isRemoved(asking.id());
            MembershipReconciler leading = duties;
            return state().asResponse(
                            removed, leading != null && belongs && !removed ? leading.heard(asking) : Obstacle.NONE);
        });
    }

    private void tick(Replication replication, MembershipReconciler leading, CompletableFuture<Void> published) {
        if (replication.proposals().isStopped()) {
            return;
        }
        leading.tick();
        ConsensusStatus status = replication.consensus().status();
        if (++ticks % TICKS_PER_ELECTION == 0) {
            applying = !published.isDone() || status.appliedIndex() < earlierCommitIndex;
            earlierCommitIndex = status.commitIndex();
            if (leading.refusesJoins() && self.seeds().members().size() > 1) {
                notices.report(Sentences.noReplacement());
            }
            if (!responding) {
                responding = true;
                member.runMaintenance(this::lookForRequest);
            }
        }
        if (keepsOldData && ticks % (ELECTIONS_BETWEEN_CHECKS * TICKS_PER_ELECTION) == 0) {
            settleOldData();
        }
        if (!hasLeader(status)) {
            if (++leaderlessTicks % TICKS_PER_ELECTION == 0 && !asking) {
                asking = true;
                seeds.survey(this::lookForCluster);
            }
            return;
        }
        leaderlessTicks = 0;
        Member row = membership.member(own.id());
        if (voting.isDone()) {
            if (!leading.isHindered()) {
                notices.endWait();
            }
        } else if (!published.isDone() || row == null) {
            notices.waitFor("the log of the leader" + Sentences.untilThen(copies.laterThan(ownEnd())), "");
        } else if (row.learner() && self.isSeed() && !wasLearner()) {
            notices.waitFor("the promotion of this seed; the log of the leader says what hinders it", "");
        } else {
            voting.complete(null);
            settleOldData();
        }
    }

    /**
     * Returns whether this seed was a learner until its list of seeds changed. Such a seed is promoted only when all
     * seeds have the new list. It must therefore report ready before it votes, or a rolling update would stall.
     */
    private boolean wasLearner() {
        return !own.agreedSeeds().isEmpty()
                && !InitialCluster.parse(own.agreedSeeds())
                        .members()
                        .containsKey(own.self().name());
    }

    private void lookForRequest() {
        Request request = ports.store().requests().pending().orElse(null);
        if (request == null) {
            responding = false;
        } else {
            ports.timer().execute(() -> seeds.survey(survey -> member.runMaintenance(() -> respond(request, survey))));
        }
    }

    private void respond(Request request, Survey survey) {
        RecoverRequests requests = ports.store().requests();
        Report now = state().checkedAgainst(survey.answers().values());
        Position end = now.latestEnd();
        if (end == null || requests.pending().orElse(null) != request) {
            responding = false;
            return;
        }
        RecoveryDecision decision = new RecoveryDecision(
                PendingRecovery.triggerOf(request),
                now.instance(),
                end,
                !self.isSeed() || now.status().copyEnd() != null,
                seeds.reports(survey),
                survey,
                ports.store()
                        .readVerdicts(copies.laterThan(ownEnd())
                                .map(IntactCopy::place)
                                .orElse(null)));
        boolean hasMarkedCopy = ports.store().readAside().values().stream()
                .map(Instance::tryDecode)
                .anyMatch(copy -> copy != null && copy.isMarkedCorrupt());
        RecoveryDecision.Result result =
                decision.whileRunning(now.status().hasLeader(), hasMarkedCopy && !voting.isDone());
        if (result.action() == RecoveryDecision.Action.RESTART) {
            requests.respond(request, State.ACCEPTED, "restarting the member");
            faults.fail(new RestartException("quoratectl recover has asked for a recovery"));
        } else {
            PendingRecovery.respond(ports.store(), decision, result);
            responding = false;
        }
    }

    /**
     * Deletes or retains old copies in the background. None is deleted until this member has caught up and, if it is a
     * seed, votes.
     */
    private void settleOldData() {
        keepsOldData = false; // until the task has ended
        boolean isStuck = isSettled();
        member.runMaintenance(
                () -> keepsOldData = copies.settle(voting.isDone() ? membership::isRemoved : null, isStuck));
    }

    private boolean isSettled() {
        return leaderlessTicks >= ELECTIONS_UNTIL_SETTLED * TICKS_PER_ELECTION;
    }

    private void lookForCluster(Survey survey) {
        asking = false;
        if (leaderlessTicks == 0 || self.isWaiting()) {
            return;
        }

        switch (new JoinDecision(state().instance(), self.seeds(), survey).withoutLeader(isSettled())) {
            case LEAVE_AS_REMOVED -> faults.fail(new MemberRemovedException());
            case LEAVE_FOR_RECOVERY ->
                faults.fail(new MemberRemovedException()
                        .initCause(new RestartException("it joins the cluster of a recovery")));
            case STOP -> faults.fail(new AutopilotException(Sentences.unrelatedClusters(survey, own)));
            default -> {
                connectToSeeds(survey);
                notices.waitFor("a leader", state(), survey);
            }
        }
    }

    private void connectToSeeds(Survey survey) {
        for (Instance seed : survey.instances()
                .filter(seed -> seed.clusterId() == own.clusterId())
                .toList()) {
            if (self.hasAgreed(seed)) {
                self.agree();
            }
            // The leader may have joined, or changed its URL, after the last entry that this member has applied.
            Member row = membership.member(seed.id());
            if (seed.stage() == Stage.MEMBER
                    && (row == null || !row.peerUrls().equals(seed.self().peerUrls()))
                    && !membership.isRemoved(seed.id())) {
                // Both URLs are tried: after a "member update", the seed has its old URL until it restarts.
                List<String> listed = row == null ? List.of() : row.peerUrls();
                peers.transport()
                        .addPeer(
                                seed.id(),
                                Stream.concat(seed.self().peerUrls().stream(), listed.stream())
                                        .distinct()
                                        .toList());
            }
        }
    }
}
