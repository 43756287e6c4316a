/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.text.FailureText;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The leader's hash checks on a store that is compacted at its latest revision. While it holds only a lock that comes
 * and goes, healthy members have different hashes. Later it is idle, and a stored value becomes wrong. Healthy members
 * must get no alarm, and the wrong value must be found. Each eighth seed of the profile {@code corrupt} runs this.
 */
final class CompactedStores implements AutoCloseable {
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
    private static final int ROUND_MILLIS = 3_000; // covers one run of each check, also with a slow clock
    private static final int LOG_ENTRIES = 400; // more than a leader keeps for a follower
    private static final Bytes LOCK = Bytes.utf8("lock");

    enum Rule {
        AMBIGUOUS_HASH,
        WRONG_IDLE_LEADER,
        WRONG_IDLE_FOLLOWER,
        WRONG_AFTER_SNAPSHOT
    }

    final Tally<Rule> tally = new Tally<>(Rule.class);
    private final ServerSimulation world;
    private final ManualOperator operator;
    private long wrong; // 0 while all members are healthy

    CompactedStores(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        world = new ServerSimulation(
                random.nextLong(),
                random.nextInt(3) == 0 ? 5 : 3,
                MemberConfig.DEFAULTS
                        .with(Flags.CORRUPT_CHECK_TIME, CHECK_INTERVAL)
                        .with(FeatureGate.COMPACT_HASH_CHECK, true)
                        .with(Flags.COMPACT_HASH_CHECK_TIME, CHECK_INTERVAL));
        operator = new ManualOperator(world, this::checkAlarms);
    }

    String run() {
        try {
            operator.pass(1_000);
            for (int rounds = 1 + world.dice(3); rounds > 0; rounds--) {
                compactWithoutKeys();
            }
            corruptIdleStore();
        } catch (Violation e) {
            throw new IllegalStateException(FailureText.of(e) + " " + List.of(tally), e);
        }
        return world.summary() + ", " + tally;
    }

    /** A follower has applied the release of the lock, but not the compaction that follows it. */
    private void compactWithoutKeys() {
        ServerProcess leader = world.awaitLeader();
        ask(leader, kv -> kv.put(PutRequest.of(LOCK, Bytes.EMPTY)));
        compact(leader);
        ask(leader, kv -> kv.deleteRange(DeleteRangeRequest.of(KeyRange.single(LOCK))));
        ServerProcess late = world.anyOther(leader);
        leader.withholdEntries(late.memberId());
        long revision = compact(leader);
        tally.countIf(
                Rule.AMBIGUOUS_HASH,
                store(leader).hashKv(revision).hash()
                        != store(late).hashKv(revision).hash());
        if (world.dice(3) > 0) {
            ask(leader, kv -> kv.put(PutRequest.of(LOCK, Bytes.EMPTY)));
        }
        operator.pass(ROUND_MILLIS);
        leader.withholdEntries(0);
        operator.pass(ROUND_MILLIS);
    }

    private void corruptIdleStore() {
        ask(world.awaitLeader(), kv -> kv.put(PutRequest.of(WrongValue.KEY, WrongValue.RIGHT)));
        compact(world.awaitLeader());
        ServerMember victim = world.anyOther(null).host();
        if (tally.applies(Rule.WRONG_AFTER_SNAPSHOT, world.dice(3) == 0)) {
            operator.stop(victim);
            operator.write(LOG_ENTRIES);
            victim.resume();
        }
        operator.pass(ROUND_MILLIS);
        tally.count(world.awaitLeader().host() == victim ? Rule.WRONG_IDLE_LEADER : Rule.WRONG_IDLE_FOLLOWER);
        wrong = victim.id();
        world.others(null).stream().filter(one -> one.host() == victim).forEach(WrongValue::plant);
        operator.await("a wrong value in an idle store is found", 2 * ROUND_MILLIS, () -> !alarms().isEmpty());
    }

    private long compact(ServerProcess leader) {
        long revision = store(leader).revision();
        world.revisions().compacts(revision);
        ask(leader, kv -> kv.compact(new CompactionRequest(revision, true)));
        return revision;
    }

    private void ask(ServerProcess leader, Function<Kv, CompletableFuture<?>> request) {
        CompletableFuture<?> response = request.apply(leader.services().kv());
        operator.await("a quorum accepts writes", () -> response.isDone() && !response.isCompletedExceptionally());
    }

    private static MvccStore store(ServerProcess one) {
        return one.member().state().store();
    }

    private List<AlarmMember> alarms() {
        return world.others(null).stream()
                .flatMap(one -> one.member().state().alarms().get(AlarmType.CORRUPT).stream())
                .toList();
    }

    private void checkAlarms() {
        world.others(null).forEach(one -> one.crashIn(0)); // only a startup crashes by itself
        for (AlarmMember alarm : alarms()) {
            world.rules().require(wrong != 0, "members with equal data get no alarm", alarm);
            world.rules().require(alarm.memberId() == 0 || alarm.memberId() == wrong, "no good copy is blamed", alarm);
        }
    }

    @Override
    public void close() {
        world.close();
    }
}
