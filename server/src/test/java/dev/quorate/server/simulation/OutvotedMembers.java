/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.ManualOperator.subjects;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.seed.Tally;
import dev.quorate.member.digest.Verdict;
import dev.quorate.member.service.ServiceSet;
import dev.quorate.schema.Buckets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * One member writes a wrong row, and the cluster lives with it: members restart, miss entries, need snapshots and are
 * replaced, and later entries show the difference again. At the end, an operator follows the manual until no member
 * reports a problem. The rules look at the rows themselves to see which copies are wrong.
 *
 * <p>No good copy may be outvoted, or be overwritten after the verdict, and the remedies must end each problem.
 */
final class OutvotedMembers implements AutoCloseable {
    private static final int STEP_EVENTS = 4_000;
    private static final int ROUND_MILLIS = 6_000; // covers one comparison, also with a slow clock

    enum Rule {
        NO_GOOD_COPY_OVERWRITTEN,
        COPY_HAS_NO_VOTE,
        HANDS_OVER,
        NOT_READY,
        REFUSES_CLIENTS,
        ENDS_WATCHERS,
        FOLLOWER_WAITS,
        LIFT_ENDS_THE_WAIT,
        SNAPSHOT_ENDS_THE_VERDICT,
        REMEDY
    }

    private final ServerSimulation world;
    private final ManualOperator operator;
    final Tally<Rule> tally = new Tally<>(Rule.class);
    private final Set<Long> wrong = new TreeSet<>(); // members whose rows were wrong when they last ran
    private final Set<Long> everWrong = new TreeSet<>();
    private final Map<ServerProcess, WatchStream> watchers = new LinkedHashMap<>(); // opened while they served
    private boolean isolated; // each wrong member has saved a verdict on itself
    private boolean lifted;

    OutvotedMembers(long seed) {
        world = new ServerSimulation(seed, seed % 4 == 0 ? 5 : 3);
        operator = new ManualOperator(world, this::checkCopies);
    }

    String run(int events) {
        plant();
        for (int step = 0; step < events / STEP_EVENTS; step++) {
            awaitLeader();
            switch (world.dice(7)) {
                case 0 ->
                    running().stream()
                            .filter(one -> world.dice(2) == 0)
                            .forEach(one -> one.host().crash(world));
                case 1 -> missEntries(any().host()).resume();
                case 2 -> replace(any());
                case 3, 4 -> leaveOnlyAWrongLeader();
                case 5 -> awaitLeader().services().maintenance().moveLeader(any().memberId());
                default -> world.steps(STEP_EVENTS / 10);
            }
            differAgain();
            checkService();
        }
        remedy();
        world.run(0);
        return world.summary() + ", " + tally;
    }

    /** In half of the runs, one member misses the wrong entry, and may get a snapshot of either side. */
    private void plant() {
        world.pass(1_000);
        running().forEach(one -> one.crashIn(0));
        running().forEach(one -> watchers.put(one, watch(one.services())));
        ServerProcess victim = world.dice(2) == 0 ? awaitLeader() : any();
        ServerMember away = world.anyOther(victim).host();
        if (world.dice(2) == 0) {
            operator.stop(away);
        }
        operator.await("the wrong entry is applied", () -> {
            world.wrongWrite().plant(victim, victim.memberId());
            operator.pass(1_000);
            return !wrong.isEmpty();
        });
        operator.pass(world.dice(2) * ROUND_MILLIS);
        operator.write(world.dice(2) * 400);
        away.resume();
        differAgain();
    }

    /** Only wrong copies have this role, so only they write a row. */
    private void differAgain() {
        awaitLeader()
                .services()
                .auth()
                .roleGrantPermission(
                        WrongWrite.WRONG, new Permission(PermissionType.READ, KeyRange.single(Bytes.utf8("k"))));
        operator.pass(2 * ROUND_MILLIS);
        if (2 * wrongRunning().size() > running().size()
                && wrongRunning().size() < running().size()
                && !lifted) {
            tally.count(Rule.COPY_HAS_NO_VOTE);
        }
    }

    private ServerMember missEntries(ServerMember member) {
        operator.stop(member);
        operator.write(world.dice(3) == 0 ? 30 : 400);
        return member;
    }

    /** The good members that have the whole log go down, and those that lack its end return. */
    private void leaveOnlyAWrongLeader() {
        if (!isolated || wrongRunning().size() != 1) {
            return;
        }
        ServerProcess odd = wrongRunning().get(0);
        List<ServerMember> good =
                world.others(odd).stream().map(ServerProcess::host).toList();
        List<ServerMember> behind = good.subList(0, good.size() / 2);
        behind.forEach(this::missEntries);
        good.forEach(operator::stop);
        behind.forEach(ServerMember::resume);
        operator.await(
                "a good member takes over, or a problem says that it waits",
                () -> hasGoodLeader()
                        || !subjects(odd, ProblemCode.HASHES_NO_SOURCE).isEmpty());
        tally.count(hasGoodLeader() ? Rule.HANDS_OVER : Rule.FOLLOWER_WAITS);
        if (!hasGoodLeader() && world.dice(3) == 0) {
            lifted = true;
            isolated = false;
            // The accepted data overwrites a follower only until the members that have outvoted it are removed.
            boolean opposed =
                    good.stream().anyMatch(one -> odd.member().quarantine().isOutvotedBy(one.id()));
            world.wrongWrite().lift(any().memberId(), odd.memberId());
            if (tally.applies(Rule.LIFT_ENDS_THE_WAIT, opposed)) {
                operator.write(1);
            }
        }
        good.forEach(ServerMember::resume);
    }

    private static WatchStream watch(Services services) {
        WatchStream stream = services.watches().open(() -> {});
        stream.create(WatchCreateRequest.of(KeyRange.single(Bytes.utf8("none"))));
        return stream;
    }

    private static boolean wasRefused(WatchStream stream) {
        try (stream) {
            return Stream.generate(stream::poll)
                    .takeWhile(Objects::nonNull)
                    .anyMatch(response -> response.cancelReason().contains("outvoted"));
        }
    }

    /** Makes each kind of call, as the embedding program and as a client. None of them changes a key. */
    private void checkRefusals(ServerProcess one, boolean refuses) {
        Bytes none = Bytes.utf8("none");
        RangeRequest read =
                RangeRequest.builder(KeyRange.single(none)).serializable(true).build();
        for (Services services : List.of(one.services(), one.services().as(Caller.client("", "", "client:1")))) {
            List<CompletableFuture<?>> calls = List.of(
                    services.kv().range(read),
                    services.kv().rangeStream(read),
                    services.kv().txn(new TxnRequest(List.of(), List.of(read), List.of())),
                    services.kv().deleteRange(DeleteRangeRequest.of(KeyRange.single(none))),
                    services.leases().keepAlive(Long.MAX_VALUE),
                    services.leases().timeToLive(Long.MAX_VALUE, true),
                    services.leases().revoke(Long.MAX_VALUE),
                    services.leases().leases(),
                    services.locks().unlock(none),
                    services.auth().authenticate("none", "none"),
                    services.auth().roleList(),
                    services.auth().roleDelete("none"),
                    services.health().health(false, Set.of()).thenAccept(failure -> {
                        throw new IllegalStateException(failure);
                    }));
            world.rules().require(wasRefused(watch(services)) == refuses, "only that member refuses watchers", one);
            for (CompletableFuture<?> call : calls) {
                boolean refused = call.handle(
                                (done, failure) -> String.valueOf(failure).contains("outvoted"))
                        .getNow(false);
                world.rules().require(refused == refuses, "only that member refuses calls", one, call);
            }
        }
        List<Boolean> serving = new ArrayList<>();
        one.services().health().whenServingChanges(serving::add);
        world.rules().require(serving.get(0) != refuses, "only that member is not serving for gRPC", one);
        if (refuses) {
            var forwarded =
                    ((ServiceSet) one.services()).handlerServices().leases().timeToLiveLocally(Long.MAX_VALUE, true);
            world.rules().require(forwarded.isCompletedExceptionally(), "its peers get no lease's keys or TTL", one);
        }
        WatchStream open = refuses ? watchers.remove(one) : null;
        if (open != null) {
            world.rules().require(wasRefused(open), "a verdict ends the member's watchers", one);
            tally.count(Rule.ENDS_WATCHERS);
        }
        tally.applies(Rule.REFUSES_CLIENTS, refuses);
    }

    private void checkService() {
        if (lifted) {
            running().stream()
                    .filter(one -> one.member().quarantine().maySend())
                    .forEach(one -> checkRefusals(one, false));
        }
        if (isolated && !wrongRunning().isEmpty()) {
            operator.await("an outvoted member hands over its leadership", this::hasGoodLeader);
            for (ServerProcess one : running()) {
                boolean ready = one.services()
                        .health()
                        .check("data_corruption")
                        .join()
                        .failure()
                        .isEmpty();
                world.rules()
                        .require(
                                ready != wrongRunning().equals(List.of(one)),
                                "only a member that alone is outvoted is not ready",
                                one);
                world.rules()
                        .require(
                                subjects(one, ProblemCode.HASHES_MINORITY).equals(wrong),
                                "a verdict stays until the data is replaced",
                                one,
                                wrong);
                checkRefusals(one, !ready);
            }
            tally.count(Rule.NOT_READY);
        }
    }

    /** Replaces the outvoted members. Without a verdict, it keeps the leader's side, and replaces the other. */
    private void remedy() {
        for (int attempt = 0; ; attempt++) {
            ServerProcess leader = awaitLeader();
            Set<Long> odd = subjects(leader, ProblemCode.HASHES_MINORITY);
            if (odd.isEmpty()) {
                odd = subjects(leader, ProblemCode.HASHES_DIFFER);
            }
            Set<Long> named = odd;
            List<ServerProcess> reporting = running().stream()
                    .filter(one -> one.problems().stream()
                            .anyMatch(problem ->
                                    problem.isCurrent() && problem.code().startsWith("hashes.")))
                    .toList();
            if (reporting.isEmpty()) {
                world.rules()
                        .require(
                                wrong.isEmpty() || wrong.size() == running().size(), "a difference is reported", wrong);
                return;
            }
            world.rules()
                    .require(
                            attempt < running().size(),
                            "each state has a remedy that ends it",
                            reporting.get(0).problems());
            replace(running().stream()
                    .filter(one -> named.contains(one.memberId()))
                    .findFirst()
                    .orElse(reporting.get(0)));
            tally.count(Rule.REMEDY);
            differAgain();
        }
    }

    private void replace(ServerProcess old) {
        operator.remove(old.host());
        wrong.remove(old.memberId());
        operator.write(world.dice(2) * 400);
        add(1);
    }

    /** Sometimes follows a refusal: it keeps the leader's side, and replaces the other too. */
    private void add(int count) {
        int missing = count;
        while (missing > 0) {
            if (operator.tryAdd()) {
                missing--;
                continue;
            } else if (world.dice(4) > 0) {
                operator.addUnchecked();
                missing--;
                continue;
            }
            Set<Long> differing = subjects(world.awaitLeader(), ProblemCode.HASHES_DIFFER);
            for (ServerProcess other : running()) {
                if (differing.contains(other.memberId())) {
                    operator.removeRunning(other.host());
                    wrong.remove(other.memberId());
                    missing++;
                }
            }
        }
    }

    /** Waits until all members have caught up. Replaces those that wait because no verdict explains a difference. */
    private ServerProcess awaitLeader() {
        List<ServerMember> waiting = operator.awaitCatchUp();
        waiting.forEach(operator::stop);
        for (ServerMember one : waiting) {
            operator.remove(one);
            wrong.remove(one.id());
        }
        add(waiting.size());
        return world.awaitLeader();
    }

    private void checkCopies() {
        running().forEach(this::checkCopy);
        isolated |= !lifted
                && !wrong.isEmpty()
                && wrong.stream().allMatch(id -> world.wrongWrite().recordOf(id).isOutvoted(id));
    }

    private void checkCopy(ServerProcess one) {
        long id = one.memberId();
        if (one.member().state().engine().get(Buckets.AUTH_ROLES, Bytes.utf8(WrongWrite.WRONG)) != null) {
            world.rules().require(!wrong.add(id) || !isolated, "no good copy is overwritten after the verdict", one);
            everWrong.add(id);
        } else if (one.member().state().engine().get(Buckets.AUTH_ROLES, Bytes.utf8(WrongWrite.RIGHT)) != null
                && wrong.remove(id)
                && isolated) {
            tally.count(Rule.SNAPSHOT_ENDS_THE_VERDICT);
        } else if (isolated) {
            tally.count(Rule.NO_GOOD_COPY_OVERWRITTEN);
        }
        for (Verdict verdict : one.member().verdicts()) {
            world.rules()
                    .require(lifted || everWrong.contains(verdict.member()), "no good copy is outvoted", one, verdict);
        }
    }

    private boolean hasGoodLeader() {
        return running().stream().anyMatch(one -> one.status().isLeader() && !wrong.contains(one.memberId()));
    }

    private List<ServerProcess> running() {
        return world.others(null);
    }

    private List<ServerProcess> wrongRunning() {
        return running().stream().filter(one -> wrong.contains(one.memberId())).toList();
    }

    private ServerProcess any() {
        return world.anyOther(null);
    }

    @Override
    public void close() {
        world.close();
    }
}
