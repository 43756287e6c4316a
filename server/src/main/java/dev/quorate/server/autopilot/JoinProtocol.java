/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.server.autopilot.History.Position;
import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.node.SurvivorLog;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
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

    private static final int CALLER_ELECTIONS = 10; // for which a caller with data counts as running

    private final SeedCalls seeds;
    private final LocalInstance self;
    private final Actions actions;
    private final Supplier<String> backups;
    private final @Nullable ForcedRecovery recovery;
    private final Set<String> confirmed = new HashSet<>(); // founders that can no longer answer "empty"
    private List<Long> emptyIds = List.of(); // of the other seeds, when they were last all empty
    private long listenMillis; // since when the peer port is open
    private volatile @Nullable Position logEnd; // read only if a forced recovery makes it matter
    private volatile String backup = "";

    // Guarded by this.
    private boolean askedByFounder; // in this round, by the first seed while it was empty
    private String caller = ""; // the last one with data
    private long callerMillis;

    /**
     * @param backups describes a backup of this cluster in the backup directory; empty if there is none
     * @throws AutopilotException if {@code force-new-cluster} cannot succeed
     */
    public JoinProtocol(SeedCalls seeds, Supplier<String> backups) {
        this.seeds = seeds;
        this.backups = backups;
        self = seeds.self;
        actions = seeds.actions;
        recovery = self.isForcing() ? new ForcedRecovery(self, actions) : null;
        if (recovery != null) {
            SurvivorLog log = recovery.log;
            logEnd = Position.of(log, log.lastIndex());
            if (self.stored() == null || self.now().stage() == Stage.MEMBER) {
                self.adopt(log.memberId(), log.clusterId(), log.rows().member(log.memberId()));
            }
        }
        lookForBackup();
        seeds.reportWith(this::state);
    }

    private Report state() {
        return new Report(self.now().with(history()), new Report.Status(false, true, self.isForcing()));
    }

    private History history() {
        return self.now().history().endingAt(logEnd);
    }

    /**
     * Asks once whether a member was removed while it was away. If so, it {@linkplain LocalInstance#isWaiting waits}.
     */
    public CompletableFuture<Void> checkRemoval() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (self.stored() == null || self.isWaiting()) {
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
            SurvivorLog log = self.store().readLog();
            logEnd = log == null ? Position.START : Position.of(log, log.lastWriteIndex());
        }
        boolean leaves =
                survey.reportsRemoval() || (self.now().stage() == Stage.MEMBER && survey.supersedes(history()));
        if (leaves) {
            self.removed();
        }
        return leaves;
    }

    /** Completes when Raft may start. Meanwhile, calls of other instances must reach {@link #answer}. */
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
            if (asking.hasData()) {
                caller = asking.self().name();
                callerMillis = seeds.millis();
            }
            if (recovery != null) {
                recovery.heard(report);
            }
            return state().asResponse(false, asking.hasData() ? "" : knownData());
        });
    }

    private void lookForBackup() {
        backup = self.stored() != null && self.now().stage() == Stage.EMPTY && self.isSeed() ? backups.get() : "";
    }

    /** Returns why this seed objects to the bootstrap of an empty cluster; otherwise an empty text. */
    private synchronized String knownData() {
        if (self.now().stage() != Stage.EMPTY) {
            return "";
        }
        return caller.isEmpty() || seeds.millis() - callerMillis > CALLER_ELECTIONS * self.electionMillis()
                ? backup
                : "is called by " + caller + ", which has data";
    }

    private boolean objectsToBootstrap(SeedResponses survey) {
        return !knownData().isEmpty()
                || survey.answers().values().stream()
                        .anyMatch(seed -> !seed.obstacle().isEmpty());
    }

    private boolean hasListened() {
        return seeds.millis() - listenMillis >= LISTEN_ELECTIONS * self.electionMillis();
    }

    private synchronized void repeat(CompletableFuture<Void> done) {
        askedByFounder = false;
        round(done, survey -> {
            lookForBackup();
            advance(survey);
            if (self.isWaiting()) {
                reportWait(survey);
                seeds.timer.schedule(() -> repeat(done), self.electionMillis() / 3, TimeUnit.MILLISECONDS);
            } else {
                seeds.endWait();
                done.complete(null);
            }
        });
    }

    private void reportWait(SeedResponses survey) {
        if (areAllEmpty(survey) && objectsToBootstrap(survey)) {
            String own = knownData().isEmpty() ? "" : ", but " + knownData();
            seeds.waitFor("an operator, since a new cluster would not have the known data: "
                    + self.config().name()
                    + " is empty" + own + (survey.answers().isEmpty() ? "" : "; " + survey.describe())
                    + ". To keep that data, take a backup or a snapshot of that instance, stop all instances and move their"
                    + " data dirs away. Then run \"quoratectl snapshot restore\" for one seed, with only that seed in its"
                    + " --initial-cluster and a new --initial-cluster-token, and start all with their usual settings. To start"
                    + " empty, move the backups away and stop the instances that have data");
        } else if (!self.isForcing() && (hasListened() || !areAllEmpty(survey))) {
            boolean founds = self.now().stage() != Stage.REJOINING
                    && survey.instances().noneMatch(seed -> seed.stage() == Stage.MEMBER);
            seeds.waitFor(founds ? "all seeds" : "a leader that admits this instance", survey);
        }
    }

    private void round(CompletableFuture<Void> done, Consumer<SeedResponses> step) {
        if (done.isDone()) {
            return;
        }
        seeds.survey(survey -> {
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
        if (recovery != null && self.isForcing()) {
            recovery.decide(survey, hasListened());
            if (!self.isForcing() && self.now().clusterId() == recovery.log.clusterId()) {
                leaveIfRemoved(survey);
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
                self.enter(
                        Stage.FOUNDING,
                        History.of(listing.get().clusterId()),
                        listing.get().members(),
                        true);
                confirm(survey);
            }
        } else if (listing.isPresent()) {
            join(listing.get());
        } else if (isFirstSeed(own) && areAllEmpty(survey)) {
            // Between two such rounds all were empty at once, so no seed can pass on an earlier founding.
            List<Long> ids = survey.instances().map(Instance::id).toList();
            if (ids.equals(emptyIds) && hasListened() && !objectsToBootstrap(survey)) {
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

    private void found(SeedResponses survey) {
        List<Member> founders = Stream.concat(Stream.of(self.now()), survey.instances())
                .map(Instance::self)
                .map(seed -> new Member(seed.id(), seed.name(), seed.peerUrls(), List.of(), false))
                .toList();
        long clusterId = self.nextId();
        self.enter(Stage.FOUNDING, History.of(clusterId), founders, true);
        actions.report(Actions.Kind.FOUND, Long.toHexString(clusterId), "all seeds are empty");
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
            self.enter(Stage.MEMBER, own.history(), own.members(), true);
        }
    }

    private void join(Instance member) {
        if (self.store().holdsData()) {
            if (logEnd != null) { // proves later that the new history has all writes of this data
                self.enter(Stage.REJOINING, history(), List.of(), false);
            }
            self.store().setAside(self.now().id());
            actions.report(Actions.Kind.SET_ASIDE, self.config().name(), "this member was removed, and joins again");
        }
        logEnd = null;
        self.enter(Stage.MEMBER, member.history().endingAt(null), member.members(), false);
        self.agree(); // the leader has acted
    }
}
