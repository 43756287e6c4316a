/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Spare leases and the shared watch stream, in virtual time. The TTL is 10 s. */
class ClaimPoolTest {
    private final LeasedStore store = new LeasedStore();
    private final ClaimPool pool = ClaimPool.of(store.services, store);
    private final LockQueues queues = new LockQueues();
    private final Claims claims = new Claims(store, 10, true, new WorkLog(store, null), pool, new Turns(store).place());

    @AfterEach
    void leavesNothing() {
        assertThat(claims.close()).isCompleted();
        assertThat(pool.close()).isCompleted();
        assertThat(store.isIdle()).isTrue();
        assertThat(store.leases).isEmpty();
    }

    private Claim lock(String name) {
        return claims.enqueue(store.services, Bytes.utf8(name), Bytes.EMPTY);
    }

    private KeyValue holdBriefly(String name) {
        Claim claim = lock(name);
        KeyValue key = claim.key();
        assertThat(claim.release()).isTrue();
        assertThat(claim.revoked()).isCompleted();
        return key;
    }

    @Test
    void holdsOfAnyLengthShareAStreamButNoLease() {
        for (int hold = 0; hold < 100; hold++) {
            Claim claim = lock("m" + hold % 5);
            store.pass(hold * 100L);
            assertThat(claim.key().key())
                    .isEqualTo(
                            KeyQueue.key(Bytes.utf8("m" + hold % 5), claim.key().lease()));
            assertThat(claim.release()).isTrue();
            assertThat(store.leases).doesNotContain(claim.key().lease());
            assertThat(store.keys).isEmpty();
        }
        assertThat(store.openedStreams).isEqualTo(1);
    }

    @Test
    void anIdleClientKeepsNothing() {
        becomeBusy();
        Claim claim = lock("m");
        store.pass(1000);
        claim.release();
        store.pass(6000);
        assertThat(store.leases).isEmpty();
        assertThat(store.isIdle()).isTrue();
    }

    /** Leaves the spare lease 3. */
    private void becomeBusy() {
        holdBriefly("m");
        holdBriefly("m");
        assertThat(store.leases).containsExactly(3L);
    }

    @Test
    void occasionalHoldsGrantNoSpareLease() {
        for (int hold = 0; hold < 3; hold++) {
            holdBriefly("m");
            assertThat(store.leases).isEmpty();
            store.pass(3400);
        }
    }

    @Test
    void aBusyClientWaitsForNoGrantExceptWhenItCloses() {
        becomeBusy();
        Runnable arrive = store.delayNext("grant");
        assertThat(holdBriefly("m").lease()).isEqualTo(3);
        assertThat(pool.close()).isNotDone();
        arrive.run();
    }

    @Test
    void theAgeOfASpareLeaseCountsTowardsItsLoss() {
        becomeBusy();
        store.pass(3000);
        Claim claim = lock("m");
        store.jump(5999);
        assertThat(claim.isHeld()).isTrue();
        store.jump(1);
        assertThat(claim.isHeld()).isFalse();
    }

    @Test
    void anOldSpareLeaseIsNotTakenAlthoughItsTimerIsLate() {
        becomeBusy();
        store.jump(3400);
        assertThat(lock("m").key().lease()).isEqualTo(4);
    }

    @Test
    void aRejectedSpareLeaseFailsNoCaller() {
        becomeBusy();
        store.refuseNext("grant", EtcdError.PERMISSION_DENIED);
        assertThat(holdBriefly("m").lease()).isEqualTo(3);
        assertThat(holdBriefly("m").lease()).isEqualTo(4);
    }

    @Test
    void aBurstLeavesFewSpareLeasesAndTheirLossCostsACallerOneRetry() {
        List<Runnable> grants =
                Stream.generate(() -> store.delayNext("grant")).limit(200).toList();
        List<Claim> burst = IntStream.range(0, 200).mapToObj(i -> lock("m" + i)).toList();
        grants.forEach(Runnable::run);
        burst.forEach(Claim::release);
        assertThat(store.leases).hasSize(SpareLeases.SPARES_MAX);
        store.leases.clear();
        store.calls = 0;
        assertThat(call("m").leave()).isNotNull();
        assertThat(store.calls).isEqualTo(4); // a failed write, its revocation, a grant and a write
    }

    @Test
    void aRejectionAfterABurstReachesTheCallerAtOnce() {
        IntStream.range(0, 250).mapToObj(i -> lock("m" + i)).toList().forEach(Claim::release);
        store.outage = EtcdError.PERMISSION_DENIED;
        store.calls = 0;
        assertThat(call("m").ended()).isCompletedExceptionally();
        assertThat(store.calls).isLessThanOrEqualTo(3);
        store.outage = null;
        store.leases.clear(); // the lease whose revocation was rejected expires
        assertThat(call("m").leave()).isNotNull();
    }

    @Test
    void aWriteThatArrivesAfterItsRepetitionAndTheReleaseLeavesNothing() {
        Runnable arrive = store.timeOutNext("txn");
        Claim claim = lock("m");
        store.pass(1000);
        assertThat(claim.release()).isTrue();
        arrive.run();
        assertThat(store.keys).isEmpty();
        assertThat(store.leases).isEmpty();
    }

    @Test
    void aWriteThatArrivesAfterTheReleaseLeavesNothing() {
        holdBriefly("m");
        Runnable arrive = store.delayNext("txn");
        lock("m").release();
        arrive.run();
        assertThat(store.keys).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReleaseRevokesTheLeaseAlthoughItsReadHasNoAnswer(boolean fails) {
        Claim claim = lock("m");
        Runnable arrive = fails ? store.timeOutNext("range") : store.delayNext("range");
        claim.release();
        store.pass(200);
        assertThat(store.leases).isEmpty();
        arrive.run();
        assertThat(claim.wasLost()).isFalse();
    }

    @Test
    void aMemberThatHasNotAppliedTheKeyShowsNoLoss() {
        Claim claim = lock("m");
        store.keys.clear();
        store.revision--;
        assertThat(claim.release()).isTrue();
    }

    @Test
    void theMaximumHoldTimeRevokesTheLease() {
        lock("m").expireAfter(1_000_000);
        store.pass(1);
        assertThat(store.leases).isEmpty();
    }

    @Test
    void aReleaseNoticesADeletionThatNoWatcherHasReported() {
        Claim claim = lock("m");
        store.delete(claim.key().key());
        claim.release();
        assertThat(claim.wasLost()).isTrue();
        assertThat(claim.lost()).isCompleted();
        assertThat(store.leases).isEmpty();
    }

    @Test
    void aCallerThatWillNotWaitGetsAFreeLockAlsoAfterAnUnknownOutcome() {
        holdBriefly("m");
        store.loseNextAnswer("txn");
        LockQueues.Target lock = new LockQueues.Target(Bytes.EMPTY, Bytes.utf8("m"), Bytes.EMPTY, Role.LOCK, null);
        LockQueues.Waiter waiter = claims.await(new LockQueues(), lock, store.services, () -> false);
        store.pass(1000);
        assertThat(waiter.leave()).isNotNull();
    }

    private LockQueues.Waiter call(String name) {
        LockQueues.Target lock = new LockQueues.Target(Bytes.EMPTY, Bytes.utf8(name), Bytes.EMPTY, Role.LOCK, null);
        return claims.await(queues, lock, store.services, () -> false);
    }

    @Test
    void aHolderWhosePredecessorIsRestoredLosesItsKey() {
        Claim first = lock("m");
        Claim second = lock("m");
        first.release();
        store.pass(20);
        store.keys.put(first.key().key(), first.key());
        store.endWatchers(0);
        assertThat(second.lost()).isCompleted();
    }

    @Test
    void aHandOverNeedsNoRequestOfTheWaiter() {
        Claim first = lock("m");
        Claim second = lock("m");
        store.calls = 0;
        first.release();
        assertThat(second.isHeld()).isTrue();
        assertThat(store.calls).isEqualTo(3); // the revocation of the holder, between two reads of its own member
    }

    @Test
    void aLongQueueKeepsItsOrderWhileWaitersLeaveAndFewOfThemHearOfEachDeletion() {
        Random random = new Random(1);
        List<Claim> queue = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            queue.add(lock("m"));
        }
        while (!queue.isEmpty()) {
            assertThat(queue.stream().filter(Claim::isHeld)).containsExactly(queue.get(0));
            store.deliveries = 0;
            queue.remove(random.nextBoolean() ? 0 : random.nextInt(queue.size()))
                    .release();
            assertThat(store.deliveries).isLessThanOrEqualTo(2 * SharedQueue.AHEAD_MAX + 2);
        }
    }
}
