/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.server.simulation.ShardInstance.Task;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Instances divide shards on three members. First they join, leave, crash and pause with two counts, while writes come
 * late, responses are lost, leaders change, and an operator deletes or overwrites keys. The rules of safety hold all
 * the time. Then the faults end, and single changes must move the fewest shards, without waiting for a TTL.
 */
final class ShardSimulation implements AutoCloseable {
    private static final String PREFIX = ShardInstance.NAME + ".shards/";
    private static final Bytes RECORD = Bytes.utf8(PREFIX + "count");
    private static final int TICK_MILLIS = 10;
    private static final int FAULTS = 40;
    private static final int FAULT_MILLIS_MAX = 7_000; // longer than a TTL
    private static final int RECOVERY_MILLIS = 60_000;
    private static final int STOP_MILLIS = 500;
    private static final int HAND_OVER_MILLIS = 1_000; // less than a TTL, and than two tasks that stop in series

    enum Event {
        CRASH,
        PAUSE,
        LATE_WRITE,
        LOST_RESPONSE,
        LEADER_PAUSE,
        KEY_DISTURBED,
        TASK_FAILED,
        LOSS,
        HAND_OVER,
        LATER_OWNER,
        COUNT_CHANGED,
        HUNG_TASK
    }

    private final ServerSimulation cluster;
    private final Tally<Event> tally = new Tally<>(Event.class);
    private final Tally<RecipeEvent> ofChannels = new Tally<>(RecipeEvent.class);
    private final List<ShardInstance> instances = new ArrayList<>();
    private final List<Task> guarded = new ArrayList<>(); // all tasks whose guard is still true
    private final Map<Integer, Task> latest = new HashMap<>();
    private final Set<Bytes> disturbed = new HashSet<>(); // keys that the operator has written
    private final Application operator;
    private int count;
    private int starts;
    private long checkedRevision = 1;

    private ShardSimulation(long seed) {
        cluster = ServerSimulation.withPlannedChanges(3 * seed + 1); // three members, and no fault of their own
        cluster.awaitLeader();
        operator = new Application("operator", cluster, ofChannels, cluster.members());
        count = cluster.dice(4) == 0 ? 65 + cluster.dice(20) : 1 + cluster.dice(20); // also more than one batch
    }

    static Tally<Event> run(long seed) {
        try (ShardSimulation simulation = new ShardSimulation(seed)) {
            simulation.runWithFaults();
            simulation.runSingleChanges();
            return simulation.tally;
        }
    }

    private void runWithFaults() {
        int other = count + 1 + cluster.dice(3);
        for (int i = 0; i < FAULTS; i++) {
            List<ShardInstance> live = live();
            if (live.size() < 2 || (live.size() < 5 && cluster.dice(4) == 0)) {
                join((i < FAULTS / 2) == (cluster.dice(5) > 0) ? count : other);
            } else {
                strike(any(live));
            }
            pass(cluster.dice(3) == 0 ? cluster.dice(2_000) : cluster.dice(100));
        }
        for (ShardInstance each : instances) {
            each.app.process.pause(0);
            for (SimulatedChannel channel : each.app.channels) {
                channel.stall(0, 0);
                channel.delayWrites(0);
                channel.loseResponses(0);
            }
        }
        join(other);
        pass(2 * FAULT_MILLIS_MAX);
        int first = count;
        count = Integer.parseInt(Objects.requireNonNull(stored(RECORD)).value().toUtf8());
        await("each shard has a task after the repair", RECOVERY_MILLIS, this::isBalanced);
        count = count == first ? other : first;
        List<ShardInstance> former = live();
        join(count);
        pass(HAND_OVER_MILLIS);
        former.stream().filter(each -> each.count != count).forEach(ShardInstance::leave);
        await("another count applies when the former one is unused", RECOVERY_MILLIS, this::isBalanced);
    }

    private void strike(ShardInstance target) {
        List<SimulatedChannel> channels = target.app.channels;
        int millis = cluster.dice(FAULT_MILLIS_MAX);
        switch (cluster.dice(12)) {
            case 0 -> {
                target.app.process.crash();
                tally.count(Event.CRASH);
            }
            case 1 -> {
                target.app.process.pause(millis);
                tally.count(Event.PAUSE);
            }
            case 2 -> {
                live().forEach(each -> each.app.channels.forEach(channel -> channel.delayWrites(2)));
                tally.count(Event.LATE_WRITE);
            }
            case 3 -> {
                live().forEach(each -> each.app.channels.forEach(channel -> channel.loseResponses(2)));
                tally.count(Event.LOST_RESPONSE);
            }
            case 4 -> channels.forEach(channel -> channel.stall(cluster.dice(2) * millis, millis));
            case 5 -> channels.forEach(SimulatedChannel::reset);
            case 6 -> pauseLeader();
            case 7 -> disturb(Bytes.utf8(PREFIX + "owners/" + cluster.dice(count)));
            case 8 -> {
                if (!target.running.isEmpty() && target.app.process.isRunning()) {
                    any(List.copyOf(target.running.values())).returned().complete(null);
                    tally.count(Event.TASK_FAILED);
                }
            }
            default -> {
                target.stopMillis = cluster.dice(2_000);
                target.leave();
            }
        }
    }

    private void pauseLeader() {
        ServerMember leader = cluster.members().stream()
                .filter(member ->
                        member.life() != null && member.life().status().isLeader())
                .findFirst()
                .orElse(cluster.members().getFirst());
        leader.paused(true);
        cluster.network().parkMessagesToPausedMembers();
        pass(3_000);
        leader.paused(false);
        cluster.network().unpark();
        tally.count(Event.LEADER_PAUSE);
    }

    /** Deletes the key of a shard, or writes it without a lease. */
    private void disturb(Bytes key) {
        disturbed.add(key);
        var _ = cluster.dice(2) == 0
                ? operator.services.kv().put(PutRequest.of(key, Bytes.EMPTY))
                : operator.services.kv().deleteRange(DeleteRangeRequest.of(KeyRange.single(key)));
        tally.count(Event.KEY_DISTURBED);
    }

    private void runSingleChanges() {
        disturbed.clear();
        for (int i = 0; i < 8; i++) {
            instances.forEach(each -> each.stopMillis = STOP_MILLIS);
            int before = starts;
            int size = live().size();
            int moves;
            if (size == 1 || (size < 6 && cluster.dice(2) == 0)) {
                moves = count / (size + 1);
                join(count);
                await("a join waits for no TTL, and for all tasks at once", HAND_OVER_MILLIS, this::isBalanced);
            } else {
                ShardInstance gone = any(live());
                moves = gone.running.size();
                if (cluster.dice(3) == 0) {
                    gone.app.process.crash();
                    await("the shards of a crashed instance move", RECOVERY_MILLIS, this::isBalanced);
                    pass(FAULT_MILLIS_MAX); // also an instance without shards has a quota until its key expires
                } else {
                    gone.leave();
                    await("a departure waits for no TTL", HAND_OVER_MILLIS, this::isBalanced);
                }
            }
            pass(HAND_OVER_MILLIS);
            require(isBalanced() && starts - before == moves, "only the fewest shards move", starts - before, moves);
        }
        long idle = cluster.revisions().last();
        pass(FAULT_MILLIS_MAX);
        require(cluster.revisions().last() == idle, "idle instances write nothing");
        failOneTask();
        hangOneTask();
        live().forEach(ShardInstance::leave);
        await(
                "only the record is left",
                RECOVERY_MILLIS,
                () -> range("", cluster.revisions().last()).size() == 1);
    }

    private void failOneTask() {
        Task failing = Objects.requireNonNull(latest.get(cluster.dice(count)));
        int before = starts;
        failing.returned().complete(null);
        pass(2 * TICK_MILLIS);
        require(starts == before, "a pause precedes a restart");
        await("a task that has ended starts again", RECOVERY_MILLIS, this::isBalanced);
        Task next = failing.instance().running.get(failing.run().shard);
        require(next != null && next.token() == failing.token() && starts == before + 1, "a restart moves no shard");
    }

    private void hangOneTask() {
        ShardInstance stuck = Objects.requireNonNull(latest.get(0)).instance();
        join(count);
        pass(2 * HAND_OVER_MILLIS);
        if (stuck.running.isEmpty()) {
            return;
        }
        stuck.hangs = true;
        stuck.leave();
        await(
                "a hung task delays only its shard",
                HAND_OVER_MILLIS,
                () -> working().size() == count - 1);
        pass(FAULT_MILLIS_MAX);
        require(stuck.running.size() == 1 && working().size() == count - 1, "a hung task keeps its shard");
        List.copyOf(stuck.running.values()).getFirst().returned().complete(null);
        await("a shard moves when its task has returned", HAND_OVER_MILLIS, this::isBalanced);
        require(stuck.ended.isDone(), "an instance ends with its last task");
        tally.count(Event.HUNG_TASK);
    }

    private void join(int shards) {
        Application app = new Application("instance" + instances.size(), cluster, ofChannels, cluster.members());
        app.channels.forEach(SimulatedChannel::serveCombinedCallsReliably);
        instances.add(new ShardInstance(app, shards, tally, this::started));
    }

    private void started(Task task) {
        starts++;
        if (!isTrue(task)) {
            return; // a view may lag
        }
        Task earlier = latest.put(task.run().shard, task);
        if (earlier != null
                && tally.applies(Event.LATER_OWNER, !earlier.instance().equals(task.instance()))) {
            require(earlier.token() < task.token(), "a later owner has a higher token", earlier, task);
        }
        guarded.add(task);
    }

    private boolean isTrue(Task task) {
        KeyValue key = stored(task.run().guard().range().key());
        return key != null && key.createRevision() == task.run().guard().number();
    }

    private void check() {
        for (; checkedRevision < cluster.revisions().last(); checkedRevision++) {
            for (Revisions.Row row : cluster.revisions().at(checkedRevision + 1)) {
                if (row.kv().key().equals(RECORD)) {
                    checkRecord(row.kv(), checkedRevision);
                }
            }
        }
        for (Task task : guarded) {
            require(
                    isTrue(task)
                            || task.returned().isDone()
                            || disturbed.contains(task.run().key().key())
                            || cluster.leases().hasEnded(task.run().key().lease()),
                    "a hand-over waits for the task",
                    task);
        }
        guarded.removeIf(task -> !isTrue(task));
        Map<Integer, ShardInstance> holders = new HashMap<>();
        for (Task task : guarded) {
            ShardInstance holder = holders.computeIfAbsent(task.run().shard, _ -> task.instance());
            require(holder.equals(task.instance()), "at most one guard of a shard is true", task);
            require(task.instance().count == guarded.getFirst().instance().count, "two counts never work at once");
        }
    }

    private void checkRecord(KeyValue written, long before) {
        Revisions.Row former = cluster.revisions().at(RECORD, before);
        List<Bytes> counts = range("instances/", before).stream()
                .sorted(Comparator.comparingLong(KeyValue::createRevision))
                .map(KeyValue::value)
                .filter(value -> !value.toUtf8().endsWith("leaving"))
                .toList();
        tally.countIf(Event.COUNT_CHANGED, former != null);
        require(former == null || !counts.contains(former.kv().value()), "a count stays while an instance has it");
        require(
                range("owners/", before).stream().allMatch(key -> key.lease() == 0),
                "a count stays while a shard is held");
        require(written.value().equals(counts.getFirst()), "the oldest instance's count applies", written, counts);
    }

    private List<Task> working() {
        return live().stream()
                .flatMap(each -> each.running.values().stream())
                .filter(task -> task.run().isHeld() && !task.run().isStopping() && isTrue(task))
                .toList();
    }

    private boolean isBalanced() {
        IntSummaryStatistics sizes = live().stream()
                .filter(each -> each.count == count)
                .mapToInt(each -> each.running.size())
                .summaryStatistics();
        return working().size() == count && sizes.getSum() == count && sizes.getMax() - sizes.getMin() <= 1;
    }

    private List<ShardInstance> live() {
        return instances.stream().filter(ShardInstance::isLive).toList();
    }

    private <T> T any(List<T> all) {
        return all.get(cluster.dice(all.size()));
    }

    private @Nullable KeyValue stored(Bytes key) {
        Revisions.Row row = cluster.revisions().at(key, cluster.revisions().last());
        return row == null || row.tombstone() ? null : row.kv();
    }

    private List<KeyValue> range(String part, long revision) {
        return cluster.revisions().range(KeyRange.prefix(Bytes.utf8(PREFIX + part)), revision);
    }

    private void require(boolean holds, String rule, Object... values) {
        if (!holds) {
            throw cluster.rules().violated(rule, List.of(values), live());
        }
    }

    private void await(String rule, int millisMax, BooleanSupplier condition) {
        for (int millis = 0; !condition.getAsBoolean(); millis += TICK_MILLIS) {
            require(millis < millisMax, rule);
            pass(TICK_MILLIS);
        }
    }

    private void pass(int millis) {
        for (int passed = 0; passed < millis; passed += TICK_MILLIS) {
            cluster.pass(TICK_MILLIS);
            operator.proceed();
            for (ShardInstance each : instances) {
                for (int i = 0; i < 100 && each.app.proceed(); i++) {
                    require(!each.ended.isCompletedExceptionally(), "an instance survives all faults", each.ended);
                }
            }
            check();
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
