/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.config.Flags;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.feature.autopilot.decision.BootstrapDecision;
import dev.quorate.server.feature.autopilot.decision.BootstrapDecision.KnownData;
import dev.quorate.server.feature.autopilot.decision.IdentityDecision;
import dev.quorate.server.feature.autopilot.decision.JoinDecision;
import dev.quorate.server.feature.autopilot.decision.JoinDecision.Action;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Trigger;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Obstacle;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Position;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the cluster of an instance before Raft starts: the instance bootstraps one, asks to join one, or is recovered.
 *
 * <p>It works in rounds: ask the seeds, decide, and let {@link Steps} carry the decision out. The {@link Phase} is the
 * position within the rounds, and the {@link Goal} selects the decision. Neither is stored. The process may end at any
 * point, and the next one continues from the instance's record, whose {@link Stage} says how far it has come: empty,
 * founding, member or rejoining.
 *
 * <p>To <em>found</em> a cluster is to bootstrap it, and the <em>founders</em> are its initial members. An
 * {@link Obstacle} is the reason that one instance gives another for not bootstrapping or joining yet.
 *
 * <p>Only the starting thread runs the rounds. Other threads answer calls: they read volatile values, and share the
 * monitor with {@link #decide}, so that no call is answered between a decision and its record.
 */
final class ClusterSearch implements AutoCloseable {
    /**
     * Exceeds the longest time between two calls of another instance. A call that was lost takes two election timeouts
     * to fail, and the next one begins at the first tick after a third.
     */
    private static final int LISTEN_ELECTIONS = 4;

    /** For this long after its last call, an instance with data prevents a bootstrap. */
    private static final int CALLER_ELECTIONS = 10;

    /** What a round decides on. */
    private enum Goal {
        /** A store that ran alone becomes part of a cluster. See {@link Growth}. */
        GROW,
        /** The instance bootstraps or joins a cluster. */
        JOIN,
        /** A recovery was requested, and has neither run nor been rejected. See {@link PendingRecovery}. */
        RECOVER
    }

    /** What {@link #advance} does next. The rounds alternate between {@code ASKED} and {@code PAUSED}. */
    private enum Phase {
        /** Repairs the data, and looks for a request to recover. */
        BEGIN,
        /** A member has asked once whether it was removed while it was away, and reads the answers. */
        ASKED_ONCE,
        /** The peer port is open, and the next round of calls is due. */
        PAUSED,
        /** Decides on the answers of a round. */
        ASKED,
        /** The wait is over and the peer port is closed. A repair may be due. */
        LEAVING
    }

    /**
     * The end of this instance's log. It is read only when a recovery makes it matter.
     *
     * @param reported what the other instances are told; null until the log was read
     * @param proven what is stored with the data when it is set aside; null unless the log was readable
     */
    private record LogEnd(
            @Nullable Position reported, @Nullable Position proven) {
        static final LogEnd UNREAD = new LogEnd(null, null);

        /** A corrupt or missing log counts as empty, so the instance joins any recovery. Its data is then retained. */
        static final LogEnd UNREADABLE = new LogEnd(Position.START, null);

        static LogEnd at(Position end) {
            return new LogEnd(end, end);
        }
    }

    private final Autopilot.Parts parts;
    private final LocalInstance self;
    private final Copies copies;
    private final Steps steps;
    private final SeedCalls calls;
    private final Notices notices;
    private final Autopilot.Ports ports;
    private final SeedFiles files;
    private final RepairSteps repair;
    private final boolean embedded;
    private Phase phase = Phase.BEGIN;
    private CompletableFuture<Survey> answers = new CompletableFuture<>(); // of the last round
    private @Nullable PeerTransport port;
    private JoinDecision.Memory memory = JoinDecision.Memory.NONE;
    private long listenMillis; // when the peer port was opened, or the pending recovery began
    private boolean toldFounderEmpty; // an empty first seed has called during this round; guarded by this
    private boolean hasUnlistedVoter; // remembered, so that the log is not read in each round
    private @Nullable Growth growth;
    private volatile @Nullable PendingRecovery recovery;
    private volatile LogEnd logEnd = LogEnd.UNREAD;

    ClusterSearch(Autopilot.Parts parts, RepairSteps repair, Autopilot.SnapshotFiles files, boolean embedded) {
        this.embedded = embedded;
        this.parts = parts;
        self = parts.self();
        steps = parts.steps();
        copies = parts.copies();
        calls = parts.calls();
        notices = parts.notices();
        ports = parts.ports();
        this.files = new SeedFiles(self, files, ports.clock());
        this.repair = repair;
        calls.reportWith(this::state);
    }

    /** See {@link Autopilot#advance}. */
    @Nullable
    CompletableFuture<?> advance() {
        return switch (phase) {
            case BEGIN -> begin();
            case ASKED_ONCE -> {
                leaveIfTold(answers.join());
                yield listen();
            }
            case PAUSED -> beginRound();
            case ASKED -> endRound(answers.join());
            case LEAVING -> leave();
        };
    }

    // ---------------------------------------------------------------- rounds

    private @Nullable CompletableFuture<?> begin() {
        repair.run();
        memory = JoinDecision.Memory.NONE;
        logEnd = LogEnd.UNREAD;
        Optional<Request> request = ports.store().requests().pending();
        if (request.isPresent()) {
            beginRecovery(PendingRecovery.triggerOf(request.get()));
        } else {
            copies.check(false);
        }
        if (recovery == null && self.isForcing()) {
            beginRecovery(Trigger.FLAG);
        }
        if (self.stored() == null && !self.config().get(Flags.FORCE_NEW_CLUSTER)) {
            growth = Growth.begin(parts, files.hasFormat(), embedded);
        } else if (embedded && recovery == null && self.stored() != null) {
            growth = Growth.beginFromOneSeed(parts);
        }
        files.read(false);
        if (recovery != null || self.stored() == null || (isWaiting() && !self.hasMoved())) {
            return listen();
        }
        return ask(Phase.ASKED_ONCE);
    }

    private boolean isWaiting() {
        return recovery != null || (self.isWaiting() && !repair.isDue());
    }

    /** Opens a peer port for the calls of other instances, unless Raft may start at once. */
    private @Nullable CompletableFuture<?> listen() {
        if (!isWaiting()) {
            return null;
        }
        Peers peers = ports.network().open(self.now().id());
        port = peers.transport();
        peers.calls().handle(Report.CALL, this::answer);
        try {
            peers.transport().start(new NoRaft());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        listenMillis = calls.millis();
        return beginRound();
    }

    private synchronized CompletableFuture<?> beginRound() {
        toldFounderEmpty = false;
        return ask(Phase.ASKED);
    }

    private CompletableFuture<?> ask(Phase next) {
        PendingRecovery pending = recovery;
        phase = next;
        answers = new CompletableFuture<>();
        calls.survey(pending == null ? List.of() : pending.unlistedUrls(), answers::complete);
        return answers;
    }

    private CompletableFuture<?> endRound(Survey survey) {
        files.read(survey.areAllEmpty(self.now()));
        decide(survey);
        if (self.isGrowing()) {
            return pauseUntilNextRound();
        } else if (recovery == null && isWaiting()) {
            ports.store().requests().pending().map(PendingRecovery::triggerOf).ifPresent(this::beginRecovery);
        }
        if (isWaiting()) {
            reportWait(survey);
            return pauseUntilNextRound();
        }
        notices.endWait();
        close();
        return after(0, Phase.LEAVING);
    }

    private @Nullable CompletableFuture<?> leave() {
        repair.run();
        if (self.isWaiting()) {
            return begin(); // an instance that has exported its data looks for a new cluster
        }
        copies.check(false); // the data may have been set aside or recovered
        return null;
    }

    private CompletableFuture<?> pauseUntilNextRound() {
        return after(self.electionMillis() / 3, Phase.PAUSED);
    }

    private CompletableFuture<?> after(long millis, Phase next) {
        CompletableFuture<Void> pause = new CompletableFuture<>();
        phase = next;
        ports.timer().schedule(() -> pause.complete(null), millis, TimeUnit.MILLISECONDS);
        return pause;
    }

    @Override
    public void close() {
        PeerTransport open = port;
        port = null;
        if (open != null) {
            open.close();
        }
    }

    // ---------------------------------------------------------------- decisions

    private Goal goal() {
        if (growth != null && self.isGrowing()) {
            return Goal.GROW;
        }
        return recovery == null ? Goal.JOIN : Goal.RECOVER;
    }

    private synchronized void decide(Survey survey) {
        switch (goal()) {
            case GROW -> Objects.requireNonNull(growth).decide(survey, calls.callers(CALLER_ELECTIONS), hasListened());
            case JOIN -> decideJoin(survey);
            case RECOVER -> decideRecovery(Objects.requireNonNull(recovery), survey);
        }
    }

    private void decideRecovery(PendingRecovery pending, Survey survey) {
        long clusterId = self.now().clusterId();
        if (pending.decide(survey, hasListened())) {
            recovery = null;
            if (self.now().clusterId() != clusterId || repair.isDue()) {
                return; // it has acted
            }
            if (self.isForcing()) { // after a dry run, the flag is judged as without one: before the id is given up
                beginRecovery(Trigger.FLAG);
            } else {
                leaveIfTold(survey);
            }
        }
    }

    private void decideJoin(Survey survey) {
        if (copies.isOwnDataIntact()
                && hasListened()
                && IdentityDecision.takesIdBack(self.now(), self.seeds(), survey, calls.callers(CALLER_ELECTIONS))
                && areAllVotersSeeds()) {
            steps.takeIdBack();
            return;
        }
        JoinDecision decision = observe(survey);
        BootstrapDecision bootstrap = bootstrap(survey);
        JoinDecision.Result result = decision.next(memory, bootstrap, hasListened(), toldFounderEmpty);
        memory = decision.remember(memory);
        switch (result.action()) {
            case WAIT -> {}
            case STOP -> throw new AutopilotException(Sentences.unrelatedClusters(survey, self.now()));
            case LEAVE_AS_REMOVED, LEAVE_FOR_RECOVERY -> steps.leave();
            case FOUND -> steps.found(bootstrap, survey);
            case FOLLOW -> {
                Instance founder = Objects.requireNonNull(result.seed());
                steps.enterFounding(founder.clusterId(), founder.members(), founder.repair());
            }
            case START -> steps.startAsFounder();
            case JOIN -> steps.join(Objects.requireNonNull(result.seed()), logEnd.proven);
        }
        if (result.action() == Action.FOUND || result.action() == Action.FOLLOW || result.action() == Action.JOIN) {
            logEnd = LogEnd.UNREAD; // that log is set aside now
            if (self.now().stage() == Stage.FOUNDING) {
                decideJoin(survey); // the same answers may confirm the founding
            }
        }
    }

    /** A survey says nothing about a voter that is not listed, from which the cluster may have been recovered. */
    private boolean areAllVotersSeeds() {
        if (!hasUnlistedVoter) {
            SurvivorLog log = ports.store().readLog();
            hasUnlistedVoter = log != null
                    && !RecoveryDecision.unlistedUrls(log, self.seeds()).isEmpty();
        }
        return !hasUnlistedVoter;
    }

    private void leaveIfTold(Survey survey) {
        if (self.hasMoved() && IdentityDecision.afterAsking(self.now(), survey) == IdentityDecision.STOP) {
            throw new AutopilotException(Sentences.moved(self));
        } else if (self.hasMoved() || observe(survey).departure() != Action.WAIT) {
            steps.leave();
            copies.check(false);
        }
    }

    private JoinDecision observe(Survey survey) {
        if (logEnd.reported == null && survey.reportsForkOf(self.now().lineage())) {
            boolean isReadable = !self.now().isMarkedCorrupt() || copies.isOwnDataIntact();
            SurvivorLog log = isReadable ? ports.store().readLog() : null;
            logEnd = log == null ? LogEnd.UNREADABLE : LogEnd.at(log.positionOf(log.lastWriteIndex()));
        }
        return new JoinDecision(state().instance(), self.seeds(), survey);
    }

    private BootstrapDecision bootstrap(Survey survey) {
        SortedMap<String, Report> seeds = new TreeMap<>(survey.answers());
        if (self.isSeed()) {
            seeds.put(self.config().name(), withKnownData(state()));
        }
        return BootstrapDecision.of(seeds, BackupOwner.ofSeeds(self.config()), files.selection());
    }

    private void beginRecovery(Trigger trigger) {
        PendingRecovery pending = PendingRecovery.begin(trigger, parts, files.hasFormat());
        if (pending != null) {
            SurvivorLog log = pending.log();
            if (log != null && (self.stored() == null || self.now().stage() == Stage.MEMBER)) {
                steps.adopt(log.memberId(), log.clusterId(), log.rows().member(log.memberId()));
            }
            if (log != null && !self.now().isMarkedCorrupt()) {
                logEnd = LogEnd.at(log.positionOf(log.lastIndex()));
            }
            listenMillis = calls.millis();
            recovery = pending;
        }
    }

    private boolean hasListened() {
        return calls.millis() - listenMillis >= LISTEN_ELECTIONS * self.electionMillis();
    }

    private void reportWait(Survey survey) {
        if (recovery == null) { // a pending recovery may refer to a copy by its place
            copies.settle(null, hasListened());
        }
        boolean allEmpty = survey.areAllEmpty(self.now());
        BootstrapDecision bootstrap = bootstrap(survey);
        if (allEmpty && bootstrap.needsOperator()) {
            Report own = withKnownData(state());
            BootstrapDecision.wrongPath(own.obstacle(), survey).ifPresent(file -> {
                throw new AutopilotException(Sentences.missingSnapshot(file));
            });
            notices.waitFor(Sentences.operatorForBootstrap(bootstrap, own, survey), Sentences.remedy(bootstrap));
        } else if (recovery == null && (hasListened() || !allEmpty)) {
            boolean founds = self.now().stage() != Stage.REJOINING
                    && survey.instances().noneMatch(seed -> seed.stage() == Stage.MEMBER);
            notices.waitFor(founds ? "all seeds" : "a leader that admits this instance", state(), survey);
        }
    }

    // ---------------------------------------------------------------- what the other instances see

    private Report state() {
        PendingRecovery pending = recovery;
        Instance own = self.now();
        Position end = logEnd.reported;
        return new Report(
                own.with(own.lineage().endingAt(end)),
                new Report.Status(
                        false,
                        true,
                        pending != null && pending.mayForce(),
                        0,
                        copies.endLaterThan(Objects.requireNonNullElse(end, Position.START)),
                        copies.verdicts()));
    }

    private synchronized CompletionStage<Bytes> answer(Bytes request) {
        return calls.serve(request, report -> {
            Instance asking = report.instance();
            toldFounderEmpty |= asking.stage() == Stage.EMPTY
                    && self.seeds().members().firstKey().equals(asking.name());
            return asking.hasData() ? state() : withKnownData(state());
        });
    }

    /** If this instance is empty, adds to its report the data that a bootstrap would have to include. */
    private Report withKnownData(Report own) {
        if (own.instance().stage() != Stage.EMPTY) {
            return own;
        }
        List<Instance> callers = Stream.concat(calls.callers(CALLER_ELECTIONS).stream(), Stream.of(own))
                .map(Report::instance)
                .toList();
        KnownData read = files.known();
        KnownData known = new KnownData(callers, read.backup(), read.unread(), read.files());
        List<KnownSnapshot> snapshots = known.objection() == Obstacle.Kind.SNAPSHOTS ? known.snapshots() : List.of();
        return own.asResponse(false, new Obstacle(known.objection(), Sentences.objection(known), snapshots));
    }

    /** Receives nothing: the transport rejects all members, since their cluster id is not 0. */
    private static final class NoRaft implements PeerTransport.Receiver {
        @Override
        public void receive(Message message) {}

        @Override
        public void receiveSnapshot(Message message, InputStream state) throws IOException {
            throw new IOException("this instance belongs to no cluster");
        }

        @Override
        public void unreachable(long memberId) {}

        @Override
        public void snapshotSent(long memberId, boolean arrived) {}

        @Override
        public void removed() {}
    }
}
