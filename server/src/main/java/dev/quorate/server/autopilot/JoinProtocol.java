/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.autopilot.Repair.Step;
import dev.quorate.server.backup.BackupOwner;
import dev.quorate.server.backup.KnownSnapshot;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.node.Position;
import dev.quorate.server.node.SurvivorLog;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The time before Raft starts, in which an instance bootstraps its cluster, asks to join it, or forces a recovery. It
 * may end at any point: the next start goes on from the record. Runs on the timer.
 */
@API(status = API.Status.INTERNAL)
public final class JoinProtocol {
    /** An instance without a leader calls the seeds once per election timeout, and a call may take two. */
    private static final int LISTEN_ELECTIONS = 3;

    private final SeedCalls seeds;
    private final LocalInstance self;
    private final Actions actions;
    private final KnownData known;
    private final boolean hasFormat;
    private final Set<String> confirmed = new HashSet<>(); // founders that can no longer answer "empty"
    private List<Long> emptyIds = List.of(); // of the other seeds, when they were last all empty
    private long listenMillis; // since when the peer port is open, or a recovery is pending
    private volatile @Nullable ForcedRecovery recovery; // null once it is decided
    private volatile @Nullable Position logEnd; // read only if a forced recovery makes it matter
    private boolean askedByFounder; // in this round, by the first seed while it was empty; guarded by this

    /** Throws {@link AutopilotException} if {@code force-new-cluster} cannot succeed. */
    public JoinProtocol(SeedCalls seeds, KnownData known, RepairSteps repair) {
        this.seeds = seeds;
        this.known = known;
        hasFormat = repair.hasFormat();
        self = seeds.self;
        actions = seeds.actions;
        if (self.store().requests().pending().equals(Optional.of(Request.RECOVER))) {
            begin(ForcedRecovery.ofRequest(seeds, Request.RECOVER, hasFormat));
        }
        if (recovery == null && self.isForcing()) {
            begin(ForcedRecovery.ofSetting(seeds));
        }
        known.refresh(false);
        seeds.reportWith(this::state);
    }

    private void begin(@Nullable ForcedRecovery next) {
        if (next != null) {
            SurvivorLog log = next.log;
            logEnd = Position.of(log, log.lastIndex());
            if (self.stored() == null || self.now().stage() == Stage.MEMBER) {
                self.adopt(log.memberId(), log.clusterId(), log.rows().member(log.memberId()));
            }
            listenMillis = seeds.millis();
            recovery = next;
        }
    }

    /** Returns whether {@link #await} has to be called. */
    public boolean isWaiting() {
        return recovery != null || (self.isWaiting() && !self.hasRepair());
    }

    private Report state() {
        ForcedRecovery pending = recovery;
        return new Report(
                self.now().with(history()), new Report.Status(false, true, pending != null && pending.isForcing()));
    }

    private History history() {
        return self.now().history().endingAt(logEnd);
    }

    /** Asks once whether a member was removed while it was away. If so, it {@linkplain #isWaiting waits}. */
    public CompletableFuture<Void> checkRemoval() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (self.stored() == null || isWaiting()) {
            done.complete(null);
        }
        round(done, survey -> {
            leaveIfRemoved(survey);
            done.complete(null);
        });
        return done;
    }

    /** Takes a new id if the old one was removed, by its cluster or by a forced recovery that has all of its writes. */
    private boolean leaveIfRemoved(SeedResponses survey) {
        if (logEnd == null && survey.reportsForkOf(history())) {
            SurvivorLog log = self.now().repair().step() == Step.CORRUPT
                    ? null
                    : self.store().readLog();
            logEnd = log == null ? Position.START : Position.of(log, log.lastWriteIndex());
        }
        boolean leaves =
                survey.reportsRemoval() || (self.now().stage() == Stage.MEMBER && survey.supersedes(history()));
        if (leaves) {
            self.removed();
        }
        return leaves;
    }

    /**
     * Completes when Raft may start, or a repair is due. Meanwhile, calls of other instances must reach
     * {@link #answer}.
     */
    public CompletableFuture<Void> await() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        listenMillis = seeds.millis();
        repeat(done);
        return done;
    }

    public synchronized CompletionStage<Bytes> answer(Bytes request) {
        return seeds.serve(request, report -> {
            Instance asking = report.instance();
            askedByFounder |= asking.stage() == Stage.EMPTY && isFirstSeed(asking);
            return asking.hasData() ? state() : known.addTo(state());
        });
    }

    /** Returns what the seeds would bootstrap from, if all are empty. */
    private BootstrapSource source(SeedResponses survey) {
        SortedMap<String, Report> all = new TreeMap<>(survey.answers());
        if (self.isSeed()) {
            all.put(self.config().name(), known.addTo(state()));
        }
        return BootstrapSource.of(all, BackupOwner.ofSeeds(self.config()));
    }

    private boolean hasListened() {
        return seeds.millis() - listenMillis >= LISTEN_ELECTIONS * self.electionMillis();
    }

    private synchronized void repeat(CompletableFuture<Void> done) {
        askedByFounder = false;
        round(done, survey -> {
            known.refresh(areAllEmpty(survey));
            advance(survey);
            if (recovery == null && isWaiting()) {
                self.store()
                        .requests()
                        .pending()
                        .ifPresent(request -> begin(ForcedRecovery.ofRequest(seeds, request, hasFormat)));
            }
            if (isWaiting()) {
                reportWait(survey);
                seeds.timer.schedule(() -> repeat(done), self.electionMillis() / 3, TimeUnit.MILLISECONDS);
            } else {
                seeds.endWait();
                done.complete(null);
            }
        });
    }

    private void reportWait(SeedResponses survey) {
        Report own = known.addTo(state());
        boolean bootstraps = areAllEmpty(survey);
        String obstacle = bootstraps && survey.answers().values().stream().noneMatch(KnownData::isReading)
                ? source(survey).obstacle()
                : "";
        if (!obstacle.isEmpty()) {
            failIfMissing(own, survey);
            seeds.waitFor(
                    "an operator, since " + obstacle + ": " + self.config().name() + " " + SeedResponses.describe(own)
                            + (survey.answers().isEmpty() ? "" : "; " + survey.describe()),
                    "To keep that data, run \"quoratectl recover\" on each instance that has data, and start all seeds with"
                            + " --initial-snapshot set to the latest snapshot or to the backup directory. To give data up, move those"
                            + " backups away and stop those instances. See docs/operators/disaster-recovery.md");
        } else if (recovery == null && (hasListened() || !bootstraps)) {
            boolean founds = self.now().stage() != Stage.REJOINING
                    && survey.instances().noneMatch(seed -> seed.stage() == Stage.MEMBER);
            seeds.waitFor(founds ? "all seeds" : "a leader that admits this instance", survey);
        }
    }

    /** A path may be missing only if another seed has the named file. */
    private void failIfMissing(Report own, SeedResponses survey) {
        if (survey.answers().values().stream()
                .allMatch(seed -> seed.obstacle().isEmpty() == seed.snapshots().isEmpty()
                        && seed.snapshots().stream().noneMatch(file -> file.kind() == KnownSnapshot.Kind.NAMED))) {
            own.snapshots().stream()
                    .filter(file -> file.kind() == KnownSnapshot.Kind.MISSING)
                    .findFirst()
                    .ifPresent(file -> {
                        throw new AutopilotException("no cluster is bootstrapped, since initial-snapshot " + file.path()
                                + " does not exist: correct the setting, or mount its volume");
                    });
        }
    }

    private void round(CompletableFuture<Void> done, Consumer<SeedResponses> step) {
        if (done.isDone()) {
            return;
        }
        ForcedRecovery pending = recovery;
        seeds.survey(pending == null ? List.of() : pending.unlistedUrls(), survey -> {
            try {
                if (!done.isDone()) {
                    step.accept(survey);
                }
            } catch (RuntimeException e) {
                done.completeExceptionally(e);
            }
        });
    }

    private synchronized void advance(SeedResponses survey) {
        ForcedRecovery pending = recovery;
        if (pending != null) {
            if (pending.decide(survey, hasListened())) {
                recovery = null;
                if (self.now().clusterId() == pending.log.clusterId() && !self.hasRepair()) {
                    leaveIfRemoved(survey);
                }
            }
            return;
        }
        Instance own = self.now();
        survey.conflict(own).ifPresent(conflict -> {
            throw conflict;
        });
        if (leaveIfRemoved(survey)) {
            return;
        }
        Optional<Instance> listing = survey.instances()
                .filter(seed -> seed.lists(own.id()) && survey.mayJoin(history(), seed))
                .findFirst();
        if (own.stage() == Stage.FOUNDING) {
            confirm(survey);
        } else if (listing.isPresent() && listing.get().stage() == Stage.FOUNDING) {
            if (!askedByFounder) { // otherwise the list may be that of a founder that was wiped since
                enterFounding(
                        listing.get().clusterId(),
                        listing.get().members(),
                        listing.get().repair());
                confirm(survey);
            }
        } else if (listing.isPresent()) {
            join(listing.get());
        } else if (isFirstSeed(own) && areAllEmpty(survey)) {
            // Between two such rounds all were empty at once, so no seed can pass on an earlier founding.
            List<Long> ids = survey.instances().map(Instance::id).toList();
            if (ids.equals(emptyIds)
                    && hasListened()
                    && source(survey).obstacle().isEmpty()) {
                found(survey);
                confirm(survey);
            }
            emptyIds = ids;
        }
    }

    private boolean isFirstSeed(Instance instance) {
        return self.seeds().members().firstKey().equals(instance.self().name());
    }

    private boolean areAllEmpty(SeedResponses survey) {
        return survey.isComplete()
                && Stream.concat(Stream.of(self.now()), survey.instances())
                        .allMatch(seed -> seed.stage() == Stage.EMPTY);
    }

    /** With a snapshot, only the seed that has it votes at first. */
    private void found(SeedResponses survey) {
        BootstrapSource source = source(survey);
        KnownSnapshot snapshot = source.snapshot();
        List<Member> founders = Stream.concat(Stream.of(self.now()), survey.instances())
                .map(Instance::self)
                .map(seed -> new Member(
                        seed.id(),
                        seed.name(),
                        seed.peerUrls(),
                        List.of(),
                        snapshot != null && !seed.name().equals(source.holder())))
                .toList();
        long clusterId = self.nextId();
        enterFounding(clusterId, founders, snapshot == null ? Repair.NONE : new Repair(Step.RESTORE, snapshot));
        actions.report(
                Actions.Kind.FOUND,
                Long.toHexString(clusterId),
                "all seeds are empty"
                        + (snapshot == null ? "" : ", and " + source.holder() + " " + snapshot.describe()));
    }

    private void enterFounding(long clusterId, List<Member> founders, Repair repair) {
        setAside();
        self.enter(Stage.FOUNDING, History.of(clusterId), founders, repair.equals(Repair.NONE), repair);
    }

    /**
     * Starts once no founder can answer "empty" any more. If the others were wiped, that answer would let them found a
     * second cluster. A founder with another id has lost its directory already.
     */
    private void confirm(SeedResponses survey) {
        Instance own = self.now();
        survey.instances()
                .filter(seed -> seed.clusterId() == own.clusterId() || !own.lists(seed.id()))
                .forEach(seed -> confirmed.add(seed.self().name()));
        if (confirmed.size() >= own.members().size() - 1
                || survey.instances().anyMatch(seed -> seed.stage() == Stage.MEMBER)) {
            self.agree();
            self.enter(
                    Stage.MEMBER,
                    own.history(),
                    own.members(),
                    own.founder(),
                    own.votes() ? own.repair() : Repair.NONE);
        }
    }

    private void join(Instance member) {
        setAside();
        self.agree(); // the leader has acted
        self.enter(Stage.MEMBER, member.history().endingAt(null), member.members(), false, Repair.NONE);
    }

    private void setAside() {
        if (self.store().holdsData()) {
            Instance own = self.now();
            if (logEnd != null
                    && own.stage() == Stage.REJOINING) { // proves later that the new history has all its writes
                self.enter(Stage.REJOINING, history(), List.of(), false, own.repair());
            }
            self.store().setAside(own.id());
            actions.report(Actions.Kind.SET_ASIDE, self.config().name(), "this member was removed, and joins again");
        }
        logEnd = null;
    }
}
