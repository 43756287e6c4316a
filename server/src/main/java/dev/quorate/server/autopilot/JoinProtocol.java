/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.server.autopilot.Instance.Stage;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * The time before Raft starts, in which an instance founds its cluster or asks to join it. It may end at any point: the
 * next start goes on from the record. Runs on the timer.
 */
@API(status = API.Status.INTERNAL)
public final class JoinProtocol {
    private final SeedCalls seeds;
    private final LocalInstance self;
    private final Actions actions;
    private final Set<String> confirmed = new HashSet<>(); // founders that can no longer answer "empty"
    private List<Long> emptyIds = List.of(); // of the other seeds, when they were last all empty
    private boolean askedByFounder; // in this round, by the first seed while it was empty; guarded by this

    public JoinProtocol(SeedCalls seeds, Actions actions) {
        this.seeds = seeds;
        this.actions = actions;
        self = seeds.self;
    }

    /**
     * Asks once whether a member was removed while it was away. If so, it {@linkplain LocalInstance#isWaiting waits}.
     */
    public CompletableFuture<Void> checkRemoval() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (self.stored() == null || self.isWaiting() || self.config().cluster().forceNew()) {
            done.complete(null);
        }
        round(done, survey -> {
            if (survey.reportsRemovalOf(self.now())) {
                self.removed();
            }
            done.complete(null);
        });
        return done;
    }

    /** Completes when Raft may start. Meanwhile, calls of other instances must reach {@link #answer}. */
    public CompletableFuture<Void> await() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        repeat(done);
        return done;
    }

    public synchronized CompletionStage<Bytes> answer(Bytes request) {
        return seeds.serve(request, asking -> {
            askedByFounder |= asking.stage() == Stage.EMPTY && isFirstSeed(asking);
            return new Report(self.now(), "", "", false, "");
        });
    }

    private synchronized void repeat(CompletableFuture<Void> done) {
        askedByFounder = false;
        round(done, survey -> {
            advance(survey);
            if (self.isWaiting()) {
                boolean founds = self.now().stage() != Stage.REJOINING
                        && survey.instances().noneMatch(seed -> seed.stage() == Stage.MEMBER);
                seeds.waitFor(founds ? "all seeds" : "a leader that admits this instance", survey);
                seeds.timer.schedule(() -> repeat(done), self.electionMillis() / 3, TimeUnit.MILLISECONDS);
            } else {
                seeds.endWait();
                done.complete(null);
            }
        });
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
        Instance own = self.now();
        survey.conflict(own).ifPresent(conflict -> {
            throw conflict;
        });
        if (survey.reportsRemovalOf(own)) {
            self.removed();
            return;
        }
        Optional<Instance> listing =
                survey.instances().filter(seed -> seed.lists(own.id())).findFirst();
        if (own.stage() == Stage.FOUNDING) {
            confirm(survey);
        } else if (listing.isPresent() && listing.get().stage() == Stage.FOUNDING) {
            if (!askedByFounder) { // otherwise the list may be that of a founder that was wiped since
                self.enter(
                        Stage.FOUNDING, listing.get().clusterId(), listing.get().members(), true);
                confirm(survey);
            }
        } else if (listing.isPresent()) {
            join(listing.get());
        } else if (mayFound(survey)) {
            // Between two such rounds all were empty at once, so no seed can pass on an earlier founding.
            List<Long> ids = survey.instances().map(Instance::id).toList();
            if (ids.equals(emptyIds)) {
                found(survey);
                confirm(survey);
            }
            emptyIds = ids;
        }
    }

    private boolean isFirstSeed(Instance instance) {
        return self.seeds().members().firstKey().equals(instance.self().name());
    }

    private boolean mayFound(SeedResponses survey) {
        return isFirstSeed(self.now())
                && survey.isComplete()
                && Stream.concat(Stream.of(self.now()), survey.instances())
                        .allMatch(seed -> seed.stage() == Stage.EMPTY);
    }

    private void found(SeedResponses survey) {
        List<Member> founders = Stream.concat(Stream.of(self.now()), survey.instances())
                .map(Instance::self)
                .map(seed -> new Member(seed.id(), seed.name(), seed.peerUrls(), List.of(), false))
                .toList();
        long clusterId = self.nextId();
        self.enter(Stage.FOUNDING, clusterId, founders, true);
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
            self.enter(Stage.MEMBER, own.clusterId(), own.members(), true);
        }
    }

    private void join(Instance member) {
        if (self.store().holdsData()) {
            self.store().setAside(self.now().id());
            actions.report(Actions.Kind.SET_ASIDE, self.config().name(), "this member was removed, and joins again");
        }
        self.enter(Stage.MEMBER, member.clusterId(), member.members(), false);
        self.agree(); // the leader has acted
    }
}
