/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.seed.TestSeed;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Locks, read locks and permits in one queue, against the rule as the guide states it. No writer's guard is valid
 * beside another holder's, no more permits than their smallest limit have a valid one, and a waiter holds as soon as
 * the rule lets it, also behind holders that never release.
 */
class QueueModelTest {
    private static final Bytes NAME = Bytes.utf8("m");

    private record Call(Role role, Claims owner, LockQueues.Waiter waiter) {}

    private record Holder(Role role, Claim claim, boolean stuck) {}

    private final LeasedStore store = new LeasedStore();
    private final LockQueues queues = new LockQueues();
    private final List<Call> waiting = new ArrayList<>();
    private final List<Holder> holders = new ArrayList<>();
    private final List<Claims> owners = new ArrayList<>();
    private Random random = new Random(TestSeed.VALUE);
    private int grants;
    private boolean disturbed;

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"1, 10, 45", "3, 5, 20", "12, 0, 0", "12, 3, 3", "20, 0, 0", "2, 2, 98"})
    void grantsEachWaiterAsSoonAsTheRuleLetsIt(int limit, int writersPercent, int readersPercent) {
        for (int step = 0; step < 1500; step++) {
            act(limit, writersPercent, readersPercent, step % 500 < 250);
            store.pass(random.nextInt(4) == 0 ? 30 : 0);
            collect();
            requireExclusion();
            requireNoNeedlessWait();
        }
        finish();
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"2, 20, 40", "10, 3, 3"})
    void excludesUnderFaults(int limit, int writersPercent, int readersPercent) {
        for (int seed = 0; seed < 4; seed++) {
            random = new Random(31 * TestSeed.VALUE + seed);
            for (int step = 0; step < 400; step++) {
                act(limit, writersPercent, readersPercent, step < 200);
                disturb();
                store.pass(random.nextInt(40));
                collect();
                requireExclusion();
            }
            store.outage = null;
            store.pass(5_000);
            collect();
            requireNoNeedlessWait();
        }
        finish();
    }

    @Test
    void aPermitKeepsItsOwnLimitAndThoseAhead() {
        call(Role.permit(2), true);
        assertThat(call(Role.permit(3), false).waiter.ended()).isCompleted();
        Call third = call(Role.permit(3), true);
        assertThat(third.waiter.ended()).isNotDone();

        collect();
        holders.getFirst().claim.release();
        assertThat(third.waiter.ended()).isCompleted();
        assertThat(call(Role.permit(2), false).waiter.leave()).isNull();
        assertThat(call(Role.permit(3), false).waiter.leave()).isNotNull();
    }

    @Test
    void findsAWriterBehindAnyNumberOfReaders() {
        call(Role.LOCK, true);
        for (int i = 0; i < 150; i++) {
            call(Role.READ, true);
        }
        assertThat(call(Role.READ, false).waiter.leave()).isNull();
        collect();
        assertThat(holders).hasSize(1);

        holders.getFirst().claim.release();
        assertThat(call(Role.READ, false).waiter.ended()).isCompleted();
        collect();
        assertThat(holders).filteredOn(holder -> holder.claim.isHeld()).hasSize(151);
    }

    private Call call(Role role, boolean waits) {
        Claims owner = new Claims(store, 10, true, new WorkLog(store, null), null, new Turns(store).place());
        owners.add(owner);
        // Most callers are clients of their own, so that the queue gets long.
        Object client = role.sharesClaims(waits) && random.nextInt(4) == 0 ? null : owner;
        var target = new LockQueues.Target(Bytes.EMPTY, NAME, Bytes.EMPTY, role, client);
        waiting.add(new Call(role, owner, owner.await(queues, target, store.services, () -> waits)));
        return waiting.getLast();
    }

    private void act(int limit, int writersPercent, int readersPercent, boolean grows) {
        int kind = random.nextInt(100);
        Role role = kind < writersPercent
                ? Role.LOCK
                : kind < writersPercent + readersPercent
                        ? Role.READ
                        : Role.permit(limit + (random.nextInt(8) == 0 ? random.nextInt(4) : grows ? 0 : 2));
        int dice = random.nextInt(100);
        if (dice < (grows ? 60 : 25)) {
            call(role, true);
        } else if (dice < 65 && dice >= 60) {
            tryWithoutWait(role);
        } else if (dice < 68 && dice >= 65 && !waiting.isEmpty()) { // an interrupt
            Call interrupted = waiting.remove(random.nextInt(waiting.size()));
            var _ = interrupted.owner.close();
        } else if (!holders.isEmpty()) {
            Holder holder = holders.get(random.nextInt(holders.size()));
            if (!holder.stuck) {
                holder.claim.release();
            }
        }
    }

    private void tryWithoutWait(Role role) {
        boolean granted = grants(suffixOf(role), queue());
        Call call = call(role, false);
        if (call.waiter.answered().isDone() && store.outage == null && !disturbed) {
            assertThat(call.waiter.leave() != null)
                    .as("a zero wait of %s", role)
                    .isEqualTo(granted);
        }
        call.waiter.leave();
    }

    private void disturb() {
        disturbed = true;
        switch (random.nextInt(25)) {
            case 0 -> store.loseNextAnswer("txn");
            case 1 -> store.loseNextAnswer("revoke");
            case 2 -> store.refuseNext("range", EtcdError.LEADER_CHANGED);
            case 3 -> store.endWatchers(store.revision);
            case 4 -> store.outage = EtcdError.NO_LEADER;
            case 5, 6 -> queue().stream().skip(random.nextInt(8)).limit(1).forEach(key -> store.revoke(key.lease()));
            default -> store.outage = random.nextInt(3) == 0 ? store.outage : null;
        }
    }

    /** Takes the holds of the calls that have ended. One permit of a limit above one is never released. */
    private void collect() {
        for (Call call : List.copyOf(waiting)) {
            if (call.waiter.ended().isDone()) {
                waiting.remove(call);
                Claim claim = call.waiter.leave();
                if (claim != null) {
                    grants++;
                    boolean stuck = call.role.limit() > 1
                            && holders.stream().noneMatch(Holder::stuck)
                            && queue().stream().allMatch(key -> suffixOf(key).equals(suffixOf(call.role)));
                    holders.add(new Holder(call.role, claim, stuck));
                }
            }
        }
        holders.removeIf(holder -> !hasValidGuard(holder));
        if (queue().stream().anyMatch(key -> !suffixOf(key).startsWith(".permit"))) { // or nothing would follow
            holders.replaceAll(holder -> new Holder(holder.role, holder.claim, false));
        }
    }

    private boolean hasValidGuard(Holder holder) {
        KeyValue stored = store.keys.get(holder.claim.key().key());
        return stored != null && stored.createRevision() == holder.claim.key().createRevision();
    }

    private void requireExclusion() {
        List<Role> roles = holders.stream().map(Holder::role).toList();
        assertThat(roles.stream()
                        .map(role -> suffixOf(role).replaceAll("[0-9]", ""))
                        .distinct())
                .as("kinds of holders")
                .hasSizeLessThan(2);
        assertThat(roles).filteredOn(Role.LOCK::equals).hasSizeLessThan(2);
        assertThat(roles).allMatch(role -> roles.size() <= role.limit());
        holders.forEach(holder -> assertThat(suffixOf(holder.claim.key())).isEqualTo(suffixOf(holder.role)));
    }

    private void requireNoNeedlessWait() {
        List<KeyValue> queue = queue();
        int granted = 0;
        while (granted < queue.size() && grants(suffixOf(queue.get(granted)), queue.subList(0, granted))) {
            granted++;
        }
        assertThat(holders).as("holders of %s", queue).hasSize(granted);
        assertThat(waiting.isEmpty() || granted < queue.size())
                .as("a waiter has a key")
                .isTrue();
    }

    static boolean grants(String suffix, List<KeyValue> ahead) {
        List<String> all = Stream.concat(ahead.stream().map(QueueModelTest::suffixOf), Stream.of(suffix))
                .toList();
        return ahead.isEmpty()
                || all.stream().allMatch(".read"::equals)
                || all.stream()
                        .allMatch(each ->
                                each.startsWith(".permit-") && ahead.size() < Integer.parseInt(each.substring(8)));
    }

    private static String suffixOf(Role role) {
        return role.equals(Role.LOCK) ? "" : role.equals(Role.READ) ? ".read" : ".permit-" + role.limit();
    }

    static String suffixOf(KeyValue key) {
        return key.key().toUtf8().replaceFirst("m/[0-9a-f]+", "");
    }

    private List<KeyValue> queue() {
        return store.keys.values().stream()
                .sorted(Comparator.comparingLong(KeyValue::createRevision))
                .toList();
    }

    private void finish() {
        for (int round = 0; round < 2000 && !(waiting.isEmpty() && holders.isEmpty()); round++) {
            holders.forEach(holder -> holder.claim.release());
            store.pass(200);
            collect();
            requireExclusion();
        }
        assertThat(waiting).as("waiters that never get their turn").isEmpty();
        assertThat(grants).isGreaterThan(100);
        owners.forEach(Claims::close);
        store.pass(10_000);
        assertThat(store.keys).isEmpty();
        assertThat(store.isIdle()).isTrue();
    }
}
