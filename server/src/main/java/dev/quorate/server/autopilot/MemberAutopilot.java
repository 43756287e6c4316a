/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.app.RestartException;
import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import dev.quorate.server.node.Position;
import dev.quorate.server.replication.Replication;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The autopilot of a running member. It answers other instances, and looks for its cluster while it has no leader. */
@API(status = API.Status.INTERNAL)
public final class MemberAutopilot {
    /** A seed with a wrong volume must not stop the others while they elect a leader. */
    private static final int ELECTIONS_BEFORE_CONFLICT = 5;

    private static final int ELECTIONS_BETWEEN_CHECKS = 5; // of data that is kept
    private static final int TICKS_PER_ELECTION = 4;

    private final SeedCalls seeds;
    private final LocalInstance self;
    private final Instance own;
    private final Actions actions;
    private final dev.quorate.server.app.Member member;
    private final Membership membership;
    private final Peers peers;
    private final FaultHandler faults;
    private final CompletableFuture<Void> voting = new CompletableFuture<>();
    private volatile @Nullable MembershipReconciler duties;
    private volatile boolean applying = true;
    private volatile boolean keepsOldData;
    private volatile boolean responding; // to quoratectl recover

    // Confined to the timer.
    private long ticks;
    private long earlierCommitIndex; // one election timeout ago
    private int leaderlessTicks;
    private boolean asking;

    /** Registers the call of other instances. Called after {@link LocalInstance#adopt}, before the transport starts. */
    public MemberAutopilot(SeedCalls seeds, dev.quorate.server.app.Member member, Peers peers, FaultHandler faults) {
        this.seeds = seeds;
        actions = seeds.actions;
        this.member = member;
        this.peers = peers;
        this.faults = faults;
        self = seeds.self;
        own = self.now();
        membership = member.membership();
        seeds.reportWith(this::state);
        peers.calls().handle(Report.CALL, this::answer);
    }

    /**
     * Starts the work in the background, and publishes the member. Called after the member has joined its log.
     *
     * @return completes when the member has caught up and, if it is a seed, votes
     */
    public CompletableFuture<Void> start() {
        Replication replication = member.replication();
        MembershipReconciler leading = new MembershipReconciler(seeds, member);
        duties = leading;
        CompletableFuture<Void> published = member.publish();
        long millis = Math.max(1, self.electionMillis() / TICKS_PER_ELECTION);
        seeds.timer.scheduleWithFixedDelay(
                () -> tick(replication, leading, published), millis, millis, TimeUnit.MILLISECONDS);
        return CompletableFuture.allOf(published, voting);
    }

    /** Returns the members that the log of this instance begins with; none unless it is one of them. */
    public List<Member> founders() {
        return own.founder() ? own.members() : List.of();
    }

    /**
     * Called when the member stops. After a removal or a corruption, its next start joins again. Returns what to
     * report.
     */
    public Throwable onFailure(Throwable cause) {
        if (self.isWaiting()) {
            return cause;
        } else if (cause instanceof MemberRemovedException) {
            self.removed();
        }
        return self.onFailure(cause);
    }

    private boolean hasLeader(ConsensusStatus status) {
        long leader = status.leaderId();
        // A learner never campaigns, so it keeps the id of a leader that is gone.
        return leader == own.id() || (leader != 0 && peers.transport().connectedNanos(leader) >= 0);
    }

    private Report state() {
        Instance now = self.now();
        if (now.stage() != Stage.MEMBER) {
            return new Report(now, new Report.Status(false, true, false));
        }
        Consensus raft = duties == null ? null : member.replication().consensus();
        Position end = raft == null
                ? null
                : new Position(raft.lastTerm(), raft.status().lastIndex());
        ConsensusStatus status = raft == null ? null : raft.status();
        long leader = status != null && hasLeader(status) ? status.leaderId() : 0;
        return new Report(
                now.in(Stage.MEMBER, self.now().history().endingAt(end), membership.members(), false),
                new Report.Status(leader != 0, applying, false, true, leader));
    }

    private CompletionStage<Bytes> answer(Bytes request) {
        return seeds.serve(request, report -> {
            Instance asking = report.instance();
            boolean rejoins = asking.stage() == Stage.REJOINING;
            boolean belongs = asking.clusterId() == 0
                    || (rejoins
                            ? self.now().history().contains(asking.history())
                            : asking.clusterId() == own.clusterId());
            boolean removed = belongs && membership.isRemoved(asking.id());
            MembershipReconciler leading = duties;
            return state().asResponse(removed, leading != null && belongs && !removed ? leading.heard(asking) : "");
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
            seeds.problems.expire();
            if (leading.refusesJoins() && self.seeds().members().size() > 1) {
                seeds.problems.report(ProblemCode.AUTOPILOT_NO_REPLACEMENT
                        .of(
                                "no member can be replaced, since authentication is enabled and the peers have no verified certificates")
                        .withRemedy(MembershipReconciler.PEER_TLS_REMEDY));
            }
            if (!responding) {
                responding = true;
                member.runMaintenance(this::lookForRequest);
            }
        }
        if (keepsOldData && ticks % (ELECTIONS_BETWEEN_CHECKS * TICKS_PER_ELECTION) == 0) {
            keepsOldData = false;
            member.runMaintenance(this::deleteOldData);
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
                seeds.endWait();
            }
        } else if (!published.isDone() || row == null) {
            seeds.waitFor("the log of the leader");
        } else if (row.learner() && self.isSeed() && !wasLearner()) {
            seeds.waitFor("the promotion of this seed; the log of the leader says what hinders it");
        } else {
            voting.complete(null);
            member.runMaintenance(this::deleteOldData);
        }
    }

    /** A learner that becomes a seed votes only when all have the new list, so it must not stall a rolling update. */
    private boolean wasLearner() {
        return !own.agreedSeeds().isEmpty()
                && !InitialCluster.parse(own.agreedSeeds())
                        .members()
                        .containsKey(own.self().name());
    }

    private void lookForRequest() {
        Request request = self.store().requests().pending().orElse(null);
        if (request == null) {
            responding = false;
        } else {
            seeds.timer.execute(() -> seeds.survey(survey -> member.runMaintenance(() -> respond(request, survey))));
        }
    }

    /** A recovery needs the log of a stopped member, so the next startup decides on it, with all checks. */
    private void respond(Request request, SeedResponses survey) {
        Report now = state().checkedAgainst(survey.answers().values());
        Position end = now.instance().history().end();
        if (end == null || self.store().requests().pending().orElse(null) != request) {
            responding = false;
            return;
        }
        LogComparison logs = new LogComparison(now.instance(), end, true, !self.isSeed(), seeds.reports(survey));
        Optional<String> objection = now.status().hasLeader()
                ? Optional.of("this instance has a leader")
                : end.index() == 0
                        ? Optional.of(ForcedRecovery.NO_DATA + ForcedRecovery.ELSEWHERE)
                        : logs.objection().or(survey::mayHideQuorum);
        if (request == Request.RECOVER && objection.isEmpty()) {
            self.store().requests().respond(request, State.ACCEPTED, "restarting the member");
            faults.fail(new RestartException("quoratectl recover has asked for a recovery"));
        } else {
            logs.respond(self.store().requests(), request, survey, objection);
            responding = false;
        }
    }

    /** Deletes the data that was set aside, unless it may have the last copy of a write. Called after the catch-up. */
    private void deleteOldData() {
        self.store().readAside().forEach((place, record) -> {
            Instance old = Instance.tryDecode(record);
            boolean corrupt = old != null && old.repair().step() == Repair.Step.CORRUPT;
            boolean copied = old != null && hasAllWritesOf(old.history());
            if (old != null && corrupt) { // the end of its log is not known, so any recovery may have lost its writes
                keepsOldData = true;
                boolean spare =
                        copied && self.now().history().forkFrom(old.history()).isEmpty();
                reportRetained(
                        place,
                        " is kept, since it "
                                + (spare ? "is corrupt" : "may have writes that this cluster lacks, and is corrupt"),
                        "check the disk, and then "
                                + (spare ? "delete that directory" : "move that directory to a safe place")
                                + ". Until then, a second corruption stops this member");
            } else if (copied) {
                self.store().deleteAside(place);
                actions.report(Actions.Kind.DELETE_OLD_DATA, own.self().name(), "the new member has caught up");
            } else {
                keepsOldData = true;
                reportRetained(
                        place,
                        " is kept, since it may have writes that this cluster lacks",
                        "to read it, copy it to NEW/member and start \"quorated --data-dir=NEW --force-new-cluster\""
                                + " with other ports and without the autopilot. Delete it when it is no longer needed");
            }
        });
    }

    private void reportRetained(String place, String reason, String remedy) {
        seeds.problems.report(
                ProblemCode.AUTOPILOT_RETAINED_DATA.of(place, place + reason).withRemedy(remedy));
    }

    /** Two restores with one token have the same cluster id. Only the true history has removed the former member. */
    private boolean hasAllWritesOf(History old) {
        return self.now().history().contains(old) && (old.formerId() == 0 || membership.isRemoved(old.formerId()));
    }

    private void lookForCluster(SeedResponses survey) {
        asking = false;
        boolean settled = leaderlessTicks >= ELECTIONS_BEFORE_CONFLICT * TICKS_PER_ELECTION;
        if (leaderlessTicks == 0 || self.isWaiting()) {
            return;
        } else if (survey.reportsRemoval()) {
            faults.fail(new MemberRemovedException());
            return;
        } else if (settled && survey.supersedes(state().instance().history())) {
            faults.fail(
                    new MemberRemovedException().initCause(new RestartException("it joins the cluster of a recovery")));
            return;
        } else if (settled) {
            survey.conflict(own).ifPresent(faults::fail);
        }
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
                // The row may also be the newer one, if that seed has still to restart.
                List<String> listed = row == null ? List.of() : row.peerUrls();
                peers.transport()
                        .addPeer(
                                seed.id(),
                                Stream.concat(seed.self().peerUrls().stream(), listed.stream())
                                        .distinct()
                                        .toList());
            }
        }
        seeds.waitFor("a leader", survey);
    }
}
