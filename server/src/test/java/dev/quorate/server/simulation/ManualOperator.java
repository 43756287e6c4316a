/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Member;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.schema.MemberRecords;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Steps of an operator without the autopilot. Each lets the simulated time pass until it has succeeded. */
final class ManualOperator {
    private static final int WAIT_MILLIS_MAX = 120_000;

    private final ServerSimulation world;
    private final Runnable checks;
    private int urls;

    /** @param checks runs after each tenth of a second */
    ManualOperator(ServerSimulation world, Runnable checks) {
        this.world = world;
        this.checks = checks;
    }

    void remove(ServerMember old) {
        stop(old);
        repeat(
                one -> one.services().cluster().memberRemove(old.id()),
                one -> one.member().membership().isRemoved(old.id()));
    }

    /** Removes a member before it stops it, because the quorum needs it until then. */
    void removeRunning(ServerMember old) {
        old.retire();
        repeat(
                one -> one.services().cluster().memberRemove(old.id()),
                one -> one.member().membership().isRemoved(old.id()));
        stop(old);
    }

    /** Adds a learner, and promotes it. */
    void add() {
        addUnless(_ -> false);
    }

    /** Like {@link #add}, but returns false if all members refuse, because their data differs. */
    boolean tryAdd() {
        return addUnless(one -> one.member().replication().disagreement().isPresent());
    }

    private boolean addUnless(Predicate<ServerProcess> refuses) {
        int known = world.members().size();
        List<String> url = List.of("http://replacement" + ++urls + ":2380");
        repeat(
                one -> one.services().cluster().memberAdd(url, true),
                one -> world.members().size() > known || refuses.test(one));
        if (world.members().size() == known) {
            return false;
        }
        promote(world.members().get(known).id());
        return true;
    }

    /** Adds a member despite a difference, as one does that has not compared its writes yet. */
    void addUnchecked() {
        int known = world.members().size();
        Member learner = new Member(1000 + ++urls, "", List.of("http://replacement" + urls + ":2380"), List.of(), true);
        repeat(
                one -> one.member()
                        .replication()
                        .proposals()
                        .proposeConfChange(
                                ConfChange.Type.ADD_LEARNER_NODE,
                                learner.id(),
                                MemberRecords.encodeLearner(learner, 1),
                                0,
                                0),
                _ -> world.members().size() > known);
        promote(learner.id());
    }

    private void promote(long id) {
        world.awaitLeader();
        repeat(
                one -> one.services().cluster().memberPromote(id),
                one -> !one.member().membership().isLearner(id));
    }

    void pass(int millis) {
        for (int passed = 0; passed < millis; passed += 100) {
            world.pass(100);
            checks.run();
        }
    }

    void await(String rule, BooleanSupplier condition) {
        await(rule, WAIT_MILLIS_MAX, condition);
    }

    void await(String rule, int millisMax, BooleanSupplier condition) {
        long start = world.nanos();
        while (!condition.getAsBoolean()) {
            if ((world.nanos() - start) / 1_000_000 >= millisMax) {
                throw world.rules()
                        .violated(
                                rule,
                                world.others(null).stream()
                                        .map(one -> one + " " + one.problems())
                                        .toList());
            }
            pass(100);
        }
    }

    void repeat(Function<ServerProcess, CompletableFuture<?>> request, Predicate<ServerProcess> isDone) {
        await("the operator's request succeeds", () -> {
            var _ = request.apply(world.anyOther(null));
            pass(1_000);
            return world.others(null).stream().allMatch(isDone);
        });
    }

    /** Appends entries that change no key. During the alarm CORRUPT, the members reject them when they apply them. */
    void write(int entries) {
        for (int left = entries; left > 0; left -= 20) {
            await("a quorum accepts writes", () -> {
                CompletableFuture<?> last = new CompletableFuture<>();
                for (int i = 0; i < 20; i++) {
                    last = world.anyOther(null)
                            .services()
                            .kv()
                            .deleteRange(DeleteRangeRequest.of(KeyRange.single(Bytes.utf8("none"))));
                }
                pass(100);
                return last.handle((done, failure) -> failure == null
                                || (EtcdException.causeOf(failure) instanceof EtcdException cause
                                        && cause.is(EtcdError.CORRUPT)))
                        .getNow(false);
            });
            world.others(null)
                    .forEach(one ->
                            one.host().storage().flush(one.host().storage().waiting()));
        }
    }

    void stop(ServerMember member) {
        member.retire();
        member.crash(world);
    }

    /** Waits until all members have caught up, or some wait for a snapshot. Returns those. */
    List<ServerMember> awaitCatchUp() {
        await(
                "each member catches up, or a problem says that it waits",
                () -> world.agrees() || !waiting(world).isEmpty());
        return waiting(world);
    }

    /** Returns the followers for which a leader reports a wait that no change of the leader will end by itself. */
    static List<ServerMember> waiting(ServerSimulation world) {
        List<ServerProcess> running = world.others(null);
        return running.stream()
                .filter(one -> running.stream()
                        .anyMatch(leader -> leader.status().isLeader()
                                && one.status().lastIndex() < leader.status().commitIndex()
                                && leader.member().quarantine().maySend()
                                && subjects(leader, ProblemCode.HASHES_NO_SOURCE)
                                        .contains(one.memberId())))
                .map(ServerProcess::host)
                .toList();
    }

    static Set<Long> subjects(ServerProcess one, ProblemCode code) {
        return one.problems().stream()
                .filter(problem -> problem.isCurrent() && code.is(problem))
                .map(problem -> Long.parseUnsignedLong(problem.subject(), 16))
                .collect(Collectors.toSet());
    }
}
