/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.replication.Replication;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The autopilot of a running member. It answers other instances, and looks for its cluster while it has no leader. */
@API(status = API.Status.INTERNAL)
public final class MemberAutopilot {
    /** A seed with a wrong volume must not stop the others while they elect a leader. */
    private static final int ELECTIONS_BEFORE_CONFLICT = 5;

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

    // Confined to the timer.
    private int leaderlessTicks;
    private boolean asking;

    /** Registers the call of other instances. Called after {@link LocalInstance#adopt}, before the transport starts. */
    public MemberAutopilot(
            SeedCalls seeds, Actions actions, dev.quorate.server.app.Member member, Peers peers, FaultHandler faults) {
        this.seeds = seeds;
        this.actions = actions;
        this.member = member;
        this.peers = peers;
        this.faults = faults;
        self = seeds.self;
        own = self.now();
        membership = member.membership();
        peers.calls().handle(Report.CALL, this::answer);
    }

    /**
     * Starts the work in the background, and publishes the member. Called after the member has joined its log.
     *
     * @return completes when the member has caught up and, if it is a seed, votes
     */
    public CompletableFuture<Void> start() {
        Replication replication = member.replication();
        MembershipReconciler leading = new MembershipReconciler(seeds, actions, member);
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

    /** Called when the member stops because it was removed. Its next start joins again. */
    public void removed() {
        if (!self.isWaiting()) {
            self.removed();
        }
    }

    private CompletionStage<Bytes> answer(Bytes request) {
        return seeds.serve(request, asking -> {
            boolean belongs = asking.clusterId() == 0 || asking.clusterId() == own.clusterId();
            boolean removed = belongs && membership.isRemoved(asking.id());
            MembershipReconciler leading = duties;
            String obstacle = leading != null && belongs && !removed ? leading.heard(asking) : "";
            Instance now = self.now();
            Instance current = now.stage() == Stage.MEMBER
                    ? now.in(Stage.MEMBER, own.clusterId(), membership.members(), false)
                    : now;
            return new Report(current, "", "", removed, obstacle);
        });
    }

    private void tick(Replication replication, MembershipReconciler leading, CompletableFuture<Void> published) {
        if (replication.proposals().isStopped()) {
            return;
        }
        leading.tick();
        long leader = replication.consensus().status().leaderId();
        // A learner never campaigns, so it keeps the id of a leader that is gone.
        if (leader != own.id() && (leader == 0 || peers.transport().connectedNanos(leader) < 0)) {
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
        } else if (row.learner() && self.isSeed()) {
            seeds.waitFor("the promotion of this seed; the log of the leader says what hinders it");
        } else {
            voting.complete(null);
            member.runMaintenance(() -> {
                if (self.store().deleteAside()) {
                    actions.report(Actions.Kind.DELETE_OLD_DATA, row.name(), "the new member has caught up");
                }
            });
        }
    }

    private void lookForCluster(SeedResponses survey) {
        asking = false;
        if (leaderlessTicks == 0) {
            return;
        } else if (survey.reportsRemovalOf(own) && !self.isWaiting()) {
            faults.fail(new MemberRemovedException());
            return;
        } else if (leaderlessTicks >= ELECTIONS_BEFORE_CONFLICT * TICKS_PER_ELECTION) {
            survey.conflict(own).ifPresent(faults::fail);
        }
        for (Instance seed : survey.instances()
                .filter(seed -> seed.clusterId() == own.clusterId())
                .toList()) {
            if (self.hasAgreed(seed)) {
                self.agree();
            }
            // The leader may have joined after the last entry that this member has applied.
            if (seed.stage() == Stage.MEMBER
                    && membership.member(seed.id()) == null
                    && !membership.isRemoved(seed.id())) {
                peers.transport().addPeer(seed.id(), seed.self().peerUrls());
            }
        }
        seeds.waitFor("a leader", survey);
    }
}
