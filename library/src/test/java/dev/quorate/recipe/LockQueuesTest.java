/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.recipe.LockQueues.Waiter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Many callers of one lock, in virtual time. The TTL is 10 s. */
class LockQueuesTest {
    private static final LockQueues.Target LOCK =
            new LockQueues.Target(Bytes.EMPTY, Bytes.utf8("m"), Bytes.EMPTY, Role.LOCK, null);

    private final LeasedStore store = new LeasedStore();
    private final LockQueues here = new LockQueues();
    private final LockQueues elsewhere = new LockQueues();
    private final ClaimPool poolHere = ClaimPool.none(store.services, store);
    private final List<Claims> owners = new ArrayList<>();

    @AfterEach
    void leavesNothing() {
        owners.forEach(Claims::close);
        assertThat(store.isIdle()).isTrue();
        assertThat(store.leases).isEmpty();
        assertThat(here.size() + elsewhere.size()).isZero();
    }

    private Waiter call(LockQueues client, boolean waits) {
        return call(client, LOCK, waits);
    }

    private Waiter call(LockQueues client, LockQueues.Target target, boolean waits) {
        ClaimPool pool = client == here ? poolHere : null;
        Claims owner = new Claims(store, 10, true, new WorkLog(store, null), pool, new Turns(store).place());
        owners.add(owner);
        return owner.await(client, target, store.services, () -> waits);
    }

    private List<Waiter> lock(LockQueues client, int callers) {
        return Stream.generate(() -> call(client, true)).limit(callers).toList();
    }

    private static Claim held(Waiter waiter) {
        assertThat(waiter.ended()).isCompleted();
        Claim claim = Objects.requireNonNull(waiter.leave());
        assertThat(claim.isHeld()).isTrue();
        return claim;
    }

    @Test
    @Tag("slow")
    void aHandoverCostsTheSameForAnyNumberOfWaiters() {
        List<Waiter> waiters = lock(here, 1000);
        assertThat(store.keys).hasSize(2);
        assertThat(store.leases).hasSize(2);
        List<Integer> costs = new ArrayList<>();
        for (Waiter waiter : waiters.subList(0, 998)) {
            store.calls = 0;
            held(waiter).release();
            costs.add(store.calls);
        }
        assertThat(costs).containsOnly(costs.get(0));
    }

    private List<Waiter> permits(int limit, int callers) {
        var target = new LockQueues.Target(Bytes.EMPTY, LOCK.name(), Bytes.EMPTY, Role.permit(limit), null);
        return Stream.generate(() -> call(here, target, true)).limit(callers).toList();
    }

    @Test
    void aClientTakesFreePermitsTogetherAndWaitsWithUpToTheLimitOfKeys() {
        List<Runnable> answers =
                Stream.generate(() -> store.delayNextAnswer("txn")).limit(5).toList();
        List<Waiter> waiters = permits(5, 20);
        assertThat(store.keys).hasSize(5);
        answers.forEach(Runnable::run);
        assertThat(store.keys).hasSize(10);
        assertThat(waiters).allMatch(waiter -> waiter.answered().isDone());

        Stream.generate(() -> store.delayNext("txn")).limit(5).forEach(_ -> {});
        waiters.subList(0, 5).forEach(waiter -> held(waiter).release());
        waiters.subList(5, 10).forEach(LockQueuesTest::held);
    }

    @Test
    void aPermitsCallerThatLeavesTakesTheLatestKeyAway() {
        List<Waiter> waiters = permits(2, 4);
        assertThat(waiters.get(2).leave()).isNull();
        assertThat(store.leases).containsExactly(1L, 2L, 3L);
        held(waiters.get(0)).release();
        held(waiters.get(3));
    }

    @Test
    void aCallerIsNotRefusedWhileAFreePermitIsOnItsWay() {
        permits(2, 1);
        Runnable answer = store.delayNextAnswer("txn");
        List<Waiter> late = permits(2, 2);
        assertThat(late.get(0).answered()).isNotDone();
        assertThat(late.get(1).answered()).isCompleted();
        answer.run();
        held(late.get(0));
    }

    @Test
    void aCallerIsAnsweredWhenAnotherTakesAwayTheClaimThatItHopedFor() {
        permits(2, 2).forEach(LockQueuesTest::held);
        Runnable first = store.delayNextAnswer("txn");
        Runnable second = store.delayNextAnswer("txn");
        List<Waiter> late = permits(2, 2);
        first.run();
        assertThat(late.get(1).answered()).isCompleted();
        assertThat(late.get(1).leave()).isNull();
        second.run();
        assertThat(late.get(0).answered()).isCompleted();
    }

    @Test
    void clientsTakeTurns() {
        Claim first = held(call(here, true));
        List<Waiter> busy = lock(here, 100);
        List<Waiter> other = lock(elsewhere, 2);
        first.release();
        for (Waiter next : List.of(busy.get(0), other.get(0), busy.get(1), other.get(1), busy.get(2), busy.get(3))) {
            held(next).release();
        }
    }

    @Test
    void thePlaceInTheStoreOutlastsTheWaiterThatTookIt() {
        Claim first = held(call(elsewhere, true));
        List<Waiter> local = lock(here, 2);
        Waiter later = call(elsewhere, true);
        assertThat(local.get(0).leave()).isNull();
        var _ = owners.get(1).close();
        first.release();
        held(local.get(1));
        assertThat(later.ended()).isNotDone();
    }

    @Test
    void theLastWaiterTakesTheKeyAway() {
        held(call(elsewhere, true));
        lock(here, 2).forEach(Waiter::leave);
        assertThat(store.keys).hasSize(1);
    }

    @Test
    void aLostLockPassesOnAlthoughItsHolderNeverReleasesIt() {
        List<Waiter> waiters = lock(here, 3);
        store.revoke(held(waiters.get(0)).key().lease());
        held(waiters.get(1)).expireAfter(1_000_000_000);
        store.pass(1000);
        held(waiters.get(2));
    }

    @Test
    void aMaximumHoldTimeNeedsNoTimerAndCannotBeExtendedLate() {
        Claim claim = held(call(here, true));
        claim.expireAfter(1_000_000_000);
        store.pass(999);
        claim.expireAfter(2_000_000_000);
        store.pass(1999);
        assertThat(claim.isHeld()).isTrue();
        store.jump(1);
        claim.expireAfter(Long.MAX_VALUE);
        assertThat(claim.isHeld()).isFalse();
        assertThat(claim.release()).isFalse();
    }

    @Test
    void callersThatWillNotWaitCostNothingWhileTheLockIsHeldLocally() {
        held(call(here, true));
        store.calls = 0;
        assertThat(call(here, false).answered()).isCompleted();
        assertThat(store.calls).isZero();
    }

    @Test
    void oneOfTheCallersThatWillNotWaitGetsAFreeLockAlsoAfterAnUnknownOutcome() {
        store.loseNextAnswer("txn");
        Runnable arrive = store.delayNext("range");
        Waiter first = call(here, false);
        Waiter second = call(here, false);
        Waiter remote = call(elsewhere, false);
        store.pass(1000);
        assertThat(second.answered()).isCompleted();
        assertThat(remote.answered()).isCompleted();
        assertThat(store.revision).isEqualTo(2);
        arrive.run();
        held(first).release();
        assertThat(second.leave()).isNull();
        assertThat(remote.leave()).isNull();
    }

    @Test
    void aCallerIsNotRefusedByAnAnswerFromBeforeItsCall() {
        Claim other = held(call(elsewhere, true));
        Runnable answer = store.delayNextAnswer("txn");
        Waiter early = call(here, false);
        other.release();
        Waiter late = call(here, false);
        answer.run();
        assertThat(early.answered()).isCompleted();
        assertThat(Stream.of(early, late).map(Waiter::leave).filter(Objects::nonNull))
                .hasSize(1);
    }

    @Test
    void aWaiterThatJoinsACallerThatWillNotWaitGetsAPlace() {
        Claim other = held(call(elsewhere, true));
        Runnable answer = store.delayNextAnswer("txn");
        Waiter impatient = call(here, false);
        Waiter patient = call(here, true);
        answer.run();
        assertThat(impatient.leave()).isNull();
        other.release();
        held(patient);
    }

    @Test
    void retriesBackOffWhileEachLeaseIsGoneAtOnce() {
        for (int i = 0; i < 20; i++) {
            store.refuseNext("txn", EtcdError.LEASE_NOT_FOUND);
        }
        Waiter waiter = call(here, true);
        assertThat(store.calls).isEqualTo(2 * 3);
        store.pass(10_000);
        assertThat(waiter.ended()).isNotDone();
        store.pass(20_000);
        held(waiter);
    }

    @Test
    void handoversInCallbacksDoNotDeepenTheStack() {
        Runnable arrive = store.delayNext("grant");
        List<Integer> depths = new ArrayList<>();
        for (Waiter waiter : lock(here, 20)) {
            var _ = waiter.ended().thenRun(() -> {
                depths.add(Thread.currentThread().getStackTrace().length);
                held(waiter).release();
            });
        }
        arrive.run();
        assertThat(depths.get(19)).isEqualTo(depths.get(5));
    }

    @Test
    void anErrorInACallbackFailsTheWaitersAndIsLogged() {
        Error error = new StackOverflowError();
        List<Throwable> logged = new CopyOnWriteArrayList<>();
        Logger logger = Logger.getLogger("dev.quorate.Quorate");
        logger.setFilter(record -> !logged.add(record.getThrown()));
        try {
            store.afterNext("txn", () -> {
                throw error;
            });
            assertThatThrownBy(() -> call(here, true).ended().getNow(null)).hasCause(error);
        } finally {
            logger.setFilter(null);
        }
        assertThat(logged).contains(error);
        held(call(here, true));
    }

    @Test
    void renewalsContinueAfterOneHasThrown() {
        Claim claim = held(call(here, true));
        store.afterNext("keepAlive", () -> {
            throw new IllegalStateException();
        });
        store.pass(60_000);
        assertThat(claim.isHeld()).isTrue();
    }

    @Test
    void aRejectionReachesAllWaiters() {
        Runnable arrive = store.delayNext("grant");
        store.refuseNext("txn", EtcdError.PERMISSION_DENIED);
        List<Waiter> waiters = lock(here, 3);
        arrive.run();
        assertThat(waiters).allMatch(waiter -> waiter.answered().isCompletedExceptionally());
    }
}
