/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The reuse of leases and of the watch stream, in virtual time. The TTL is 10 s. */
class ClaimPoolTest {
    private final LeasedStore store = new LeasedStore();
    private final ClaimPool pool = ClaimPool.of(store.services, store);
    private final Claims claims = new Claims(store, 10, true, new WorkLog(store, null), pool);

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
    void holdsOfAnyLengthShareOneLeaseAndOneStream() {
        for (int hold = 0; hold < 100; hold++) {
            Claim claim = lock("m" + hold % 5);
            store.pass(hold * 100L);
            assertThat(claim.key().lease()).isEqualTo(1);
            assertThat(claim.release()).isTrue();
            assertThat(store.keys).isEmpty();
        }
        assertThat(store.openedStreams).isEqualTo(1);
    }

    @Test
    void anIdleClientKeepsNothing() {
        Claim claim = lock("m");
        store.pass(1000);
        claim.release();
        store.pass(6000);
        assertThat(store.leases).isEmpty();
        assertThat(store.isIdle()).isTrue();
    }

    @Test
    void aLeaseServesOneClaimAtATime() {
        holdBriefly("a");
        assertThat(lock("a").key().lease()).isNotEqualTo(lock("b").key().lease());
    }

    @Test
    void aLeaseStaysInItsNamespace() {
        holdBriefly("a");
        assertThat(pool.in(Bytes.utf8("other/")).takeLease()).isNull();
    }

    @Test
    void aLeaseIsReplacedAfterManyNames() {
        for (int name = 0; name < 34; name++) {
            assertThat(holdBriefly("m" + name).lease()).isEqualTo(1 + name / 17);
        }
    }

    @Test
    void aLeaseWhoseRenewalIsOverdueIsNotReused() {
        Claim claim = lock("m");
        store.outage = EtcdError.NO_LEADER;
        store.pass(5000);
        store.outage = null;
        claim.release();
        assertThat(lock("m").key().lease()).isEqualTo(2);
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
    void aDeletionWithoutAnAnswerIsFollowedByARevocation(boolean fails) {
        Claim first = lock("m");
        Runnable arrive = fails ? store.timeOutNext("txn") : store.delayNext("txn");
        first.release();
        store.pass(200);
        assertThat(first.revoked()).isCompleted();
        Claim second = lock("m");
        arrive.run();
        assertThat(store.keys.values()).containsExactly(second.key());
        assertThat(store.leases).containsExactly(2L);
    }

    @Test
    void theMaximumHoldTimeRevokesTheLease() {
        lock("m").expireAfter(1_000_000);
        store.pass(1);
        assertThat(store.leases).isEmpty();
    }

    @Test
    void aRefusalBecauseOfEarlierKeysLeadsToANewLease() {
        holdBriefly("a");
        store.refuseNext("txn", EtcdError.TOO_MANY_OPS);
        assertThat(call("b", false).key().lease()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 16})
    void aReleaseNoticesADeletionThatNoWatcherHasReported(int earlierNames) {
        for (int name = 0; name < earlierNames; name++) {
            holdBriefly("m" + name);
        }
        Claim claim = lock("m");
        store.delete(claim.key().key());
        claim.release();
        assertThat(claim.wasLost()).isTrue();
        assertThat(claim.lost()).isCompleted();
        assertThat(store.leases).isEmpty();
    }

    @Test
    void theDeletionOfAnEarlierHoldDoesNotEndALaterOne() {
        holdBriefly("m");
        Claim claim = lock("m");
        store.pass(60_000);
        assertThat(claim.isHeld()).isTrue();
    }

    @Test
    void aCallerGetsANewLeaseIfTheIdleOneHasGone() {
        store.revoke(holdBriefly("m").lease());
        assertThat(call("m", false).key().lease()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b"})
    void aRestoredKeyIsNeitherTakenOverNorKeptAlive(String name) {
        KeyValue restored = holdBriefly("a");
        store.keys.put(restored.key(), restored);
        Claim claim = call(name, true);
        assertThat(store.keys.values()).containsExactly(claim.key());
        assertThat(claim.key().createRevision()).isGreaterThan(restored.createRevision());
    }

    @Test
    void aCallerThatWillNotWaitGetsAFreeLockAlsoAfterAnUnknownOutcome() {
        holdBriefly("m");
        store.loseNextAnswer("txn");
        LockQueues.Target lock = new LockQueues.Target(Bytes.EMPTY, Bytes.utf8("m"), Bytes.EMPTY);
        LockQueues.Waiter waiter = claims.await(new LockQueues(), lock, store.services, () -> false);
        store.pass(1000);
        assertThat(waiter.leave()).isNotNull();
    }

    private Claim call(String name, boolean waits) {
        LockQueues.Target lock = new LockQueues.Target(Bytes.EMPTY, Bytes.utf8(name), Bytes.EMPTY);
        return Objects.requireNonNull(claims.await(new LockQueues(), lock, store.services, () -> waits)
                .leave());
    }

    @Test
    void aHolderWhosePredecessorIsRestoredLosesItsKey() {
        Claim first = lock("m");
        Claim second = lock("m");
        first.release();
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
        assertThat(store.calls).isEqualTo(1);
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
            assertThat(store.deliveries).isLessThanOrEqualTo(2 * QueuePlace.AHEAD_MAX + 2);
        }
    }
}
