/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.seed.Tally;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Members with small quotas. In each round, a client fills the store, and an operator follows the manual on the members
 * that are reachable: delete, compact, defragment and disarm. One member misses the cleanup, and often the overflow
 * too. Its return must raise no alarm, and a member whose data exceeds its quota must raise one.
 */
final class FullStores implements AutoCloseable {
    private static final int ROUND_EVENTS = 2_000;
    private static final int QUOTA_BYTES_MIN = 32_000;
    private static final int VALUE_BYTES_MAX = 4_000;
    private static final int KEPT_KEYS_MAX = 3;
    private static final int WAIT_MILLIS_MAX = 30_000;

    /** The conditional rules. */
    enum Check {
        EXCEEDED_QUOTA,
        RETURN_AFTER_MISSED_ALARM,
        RETURN_AFTER_SEEN_ALARM
    }

    final Tally<Check> tally = new Tally<>(Check.class);
    private final ServerSimulation world;
    private ServerMember away;
    private boolean isAway;
    private int alarms;

    FullStores(long seed) {
        world = new ServerSimulation(seed, seed % 4 == 0 ? 5 : 3);
        int common = QUOTA_BYTES_MIN + world.dice(QUOTA_BYTES_MIN);
        for (ServerMember member : world.members()) {
            member.crash(world);
            member.storage().setQuota(world.dice(2) == 0 ? common : QUOTA_BYTES_MIN + world.dice(QUOTA_BYTES_MIN));
        }
        away = world.members().get(0);
    }

    int alarms() {
        return alarms;
    }

    String run(int events) {
        for (int round = 0; round < events / ROUND_EVENTS; round++) {
            world.awaitLeader();
            away = world.anyOther(null).host();
            boolean missesOverflow = world.dice(3) > 0;
            if (missesOverflow) {
                leave();
            }
            fill();
            if (!missesOverflow) {
                leave();
            }
            cleanUp();
            comeBack();
        }
        world.run(0);
        return world.summary() + ", " + alarms + " alarms";
    }

    /** Stops the member, or cuts it off while it runs. */
    private void leave() {
        isAway = true;
        if (world.dice(2) == 0) {
            away.retire();
            away.crash(world);
        } else {
            for (ServerMember other : world.members()) {
                world.network().cut(other.id(), away.id());
                world.network().cut(away.id(), other.id());
            }
        }
        await(
                "the other members have a leader",
                () -> reachable().stream().anyMatch(life -> life.status().isLeader()));
        world.pass(200);
    }

    private List<ServerProcess> reachable() {
        return world.others(isAway ? away.life() : null);
    }

    private ServerProcess anyReachable() {
        List<ServerProcess> members = reachable();
        return members.get(world.dice(members.size()));
    }

    /** All writes go to one member, so the others see them only as entries. */
    private void fill() {
        ServerProcess writer = anyReachable();
        int keysMax = world.dice(4) == 0 ? 10 + world.dice(20) : 1_000;
        for (int key = 0; key < keysMax && !hasAlarm(); key++) {
            CompletableFuture<?> put = put(writer, key);
            await("a write ends", put::isDone);
            if (reachable().stream().anyMatch(life -> isFull(life.host().storage()))) {
                tally.count(Check.EXCEEDED_QUOTA);
                await("a member whose data exceeds its quota raises NOSPACE", this::hasAlarm);
            }
        }
        world.pass(1_000);
        if (hasAlarm()) {
            alarms++;
            tally.count(isAway ? Check.RETURN_AFTER_MISSED_ALARM : Check.RETURN_AFTER_SEEN_ALARM);
        }
    }

    /** The quota samples the size, so it may miss one write. */
    private static boolean isFull(SimulatedStorage store) {
        return store.usedBytes() >= store.quotaBytes() + VALUE_BYTES_MAX;
    }

    private CompletableFuture<?> put(ServerProcess through, int key) {
        Bytes value = Bytes.wrap(new byte[VALUE_BYTES_MAX - world.dice(VALUE_BYTES_MAX / 2)]);
        return through.services().kv().put(PutRequest.of(key(key), value));
    }

    private static Bytes key(int number) {
        return Bytes.utf8("big/" + (1_000 + number));
    }

    private boolean hasAlarm() {
        return reachable().stream().anyMatch(life -> !alarmsOf(life).isEmpty());
    }

    private static List<AlarmMember> alarmsOf(ServerProcess life) {
        return life.member().state().alarms().get(AlarmType.NOSPACE);
    }

    private void cleanUp() {
        var services = anyReachable().services();
        KeyRange deleted = new KeyRange(key(world.dice(KEPT_KEYS_MAX + 1)), Bytes.utf8("big0"));
        long revision = done(services.kv().deleteRange(DeleteRangeRequest.of(deleted)))
                .header()
                .revision();
        world.revisions().compacts(revision);
        done(services.kv().compact(new CompactionRequest(revision, true)));
        for (ServerProcess life : reachable()) {
            done(life.member().state().compactor().whenDone());
            done(life.services().maintenance().defragment());
        }
        for (AlarmMember alarm : alarmsOf(anyReachable())) {
            AlarmRequest disarm = new AlarmRequest(AlarmAction.DEACTIVATE, alarm.memberId(), alarm.alarm());
            done(services.maintenance().alarm(disarm));
        }
        for (int i = world.dice(3); i > 0; i--) {
            world.kv().put(anyReachable(), 0);
        }
        world.pass(100);
        world.rules().require(!hasAlarm(), "the cleanup ends NOSPACE", alarmsOf(anyReachable()));
    }

    /** While it catches up, the member may get requests, crash again or become the leader. */
    private void comeBack() {
        away.resume();
        world.network().heal();
        for (int i = 0; i < 4; i++) {
            ServerProcess life = away.life();
            int dice = world.dice(8);
            if (dice == 0) {
                away.crash(world);
            } else if (dice == 1) {
                reachable().forEach(other -> other.services().maintenance().moveLeader(away.id()));
            } else if (dice == 2 && life != null && life.isUp()) {
                world.kv().put(life, 0);
            }
            world.steps(world.dice(ROUND_EVENTS / 4));
        }
        world.awaitLeader();
        world.pass(1_000);
        CompletableFuture<?> put = put(world.dice(2) == 0 ? anyReachable() : Objects.requireNonNull(away.life()), 0);
        await("a write ends", put::isDone);
        world.pass(2_000);
        world.rules()
                .require(
                        !hasAlarm(),
                        "a past state raises no alarm",
                        Long.toHexString(away.id()),
                        alarmsOf(anyReachable()));
        world.rules()
                .require(
                        !put.isCompletedExceptionally(),
                        "a write succeeds after a return",
                        Long.toHexString(away.id()),
                        put);
        isAway = false;
    }

    private <T> T done(CompletableFuture<T> request) {
        await("the operator's request ends", request::isDone);
        world.rules().require(!request.isCompletedExceptionally(), "the operator's request succeeds", request);
        return request.join();
    }

    private void await(String rule, BooleanSupplier condition) {
        for (int millis = 0; !condition.getAsBoolean(); millis += 10) {
            world.rules().require(millis < WAIT_MILLIS_MAX, rule, away.id());
            world.pass(10);
        }
    }

    @Override
    public void close() {
        world.close();
    }
}
