/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Races and failures of locks, leadership and registration, in virtual time. The TTL is 10 s. */
class ClaimsTest {
    private static final Bytes NAME = Bytes.utf8("m");

    private final LeasedStore store = new LeasedStore();
    private final Claims claims = new Claims(store, 10, true, new WorkLog(store, null), null, new Turns(store).place());

    @AfterEach
    void leavesNoTimerAndNoWatcher() {
        var _ = claims.close();
        claims.abandon();
        assertThat(store.isIdle()).isTrue();
    }

    private Claim lock() {
        return claims.enqueue(store.services, NAME, Bytes.EMPTY);
    }

    private StandingClaim register(String value) {
        return register(() -> value);
    }

    private StandingClaim register(Supplier<String> value) {
        return claims.register(
                store.services,
                NAME,
                () -> CompletableFuture.completedFuture(Bytes.utf8(value.get())),
                (claim, lease) -> {});
    }

    private List<String> values() {
        return store.keys.values().stream().map(key -> key.value().toUtf8()).toList();
    }

    private static void assertFails(CompletableFuture<?> future, EtcdError error) {
        assertThat(future).isCompletedExceptionally();
        assertThat(EtcdException.causeOf(
                        future.handle((value, failure) -> failure).join()))
                .hasMessage(error.text());
    }

    @ParameterizedTest
    @ValueSource(strings = {"grant", "txn"})
    void repeatsAWriteWithAnUnknownOutcome(String method) {
        store.loseNextAnswer(method);
        Claim claim = lock();
        store.pass(60_000);
        assertThat(claim.isHeld()).isTrue();
        assertThat(store.keys.values()).containsExactly(claim.key());
        assertThat(store.revision).isEqualTo(2);
    }

    @Test
    void aWaiterThatRepeatsItsWriteStillWaits() {
        Claim first = lock();
        store.loseNextAnswer("txn");
        Claim second = lock();
        store.pass(1000);
        assertThat(second.entered()).isCompleted();
        assertThat(second.acquired()).isNotDone();
        first.release();
        assertThat(second.isHeld()).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_LEADER", "LEADER_CHANGED", "TIMEOUT", "PROPOSAL_DROPPED", "REQUEST_TOO_MANY_REQUESTS"})
    void repeatsEachCall(EtcdError error) {
        List.of("grant", "txn", "range", "keepAlive", "revoke").forEach(method -> store.refuseNext(method, error));
        Claim first = lock();
        store.pass(1000);
        Claim second = lock();
        store.pass(20_000);
        assertThat(second.isHeld()).isFalse();
        assertThat(first.release()).isTrue();
        store.pass(1000);
        assertThat(first.revoked()).isCompleted();
        assertThat(second.isHeld()).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"PERMISSION_DENIED", "NO_SPACE", "REQUEST_TOO_LARGE", "STOPPED"})
    void failsAndRevokesIfTheKeyIsRefused(EtcdError error) {
        store.refuseNext("txn", error);
        assertFails(lock().acquired(), error);
        store.refuseNext("txn", error);
        assertFails(register("a").ended(), error);
        assertThat(store.leases).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"grant", "txn"})
    void aWriteThatArrivesAfterTheReleaseLeavesNothing(String method) {
        Runnable arrive = store.delayNext(method);
        Claim claim = lock();
        claim.release();
        arrive.run();
        assertThat(claim.isHeld()).isFalse();
        assertThat(store.keys).isEmpty();
        assertThat(store.leases).isEmpty();
    }

    @Test
    void revokesAfterAnOutageOfAnyLength() {
        Claim claim = lock();
        store.outage = EtcdError.NO_LEADER;
        store.pass(8999);
        assertThat(claim.isHeld()).isTrue();
        store.pass(1);
        assertThat(claim.lost()).isCompleted();
        store.pass(600_000);
        store.outage = null;
        store.loseNextAnswer("revoke");
        store.pass(4000);
        assertThat(claim.revoked()).isCompleted();
        assertThat(claim.isHeld()).isFalse();
        assertThat(store.keys).isEmpty();
    }

    @Test
    void reportsALossNineSecondsAfterTheLastRenewal() {
        Claim claim = lock();
        store.pass(7000); // the last renewal is sent after 6667 ms
        store.outage = EtcdError.NO_LEADER;
        store.pass(8666);
        assertThat(claim.lost()).isNotDone();
        store.pass(1);
        assertThat(claim.lost()).isCompleted();
    }

    @Test
    void aPauseIsALossBeforeAnyTimerRuns() {
        Claim claim = lock();
        store.jump(9000);
        assertThat(claim.isHeld()).isFalse();
        assertThat(claim.release()).isFalse();
        assertThat(claim.lost()).isCompleted();
    }

    @Test
    void aWaiterDoesNotHoldAfterAPause() {
        Claim first = lock();
        Claim second = lock();
        store.jump(9000);
        first.release();
        assertFails(second.acquired(), EtcdError.MUTEX_SESSION_EXPIRED);
    }

    @Test
    void aWaiterDoesNotHoldIfItHasMissedTheDeletionOfItsKey() {
        Claim first = lock();
        Claim second = lock();
        store.silent = true;
        store.delete(KeyQueue.key(NAME, 2));
        store.silent = false;
        store.pass(101);
        first.release();
        assertFails(second.acquired(), EtcdError.MUTEX_SESSION_EXPIRED);
    }

    @Test
    void readsFindTheDeletionsThatNoWatcherReports() {
        Claim first = lock();
        Claim second = lock();
        store.silent = true;
        store.delete(first.key().key());
        store.pass(3400);
        assertThat(first.lost()).isCompleted();
        assertThat(second.isHeld()).isTrue();
    }

    @Test
    void aHolderKeepsReadingItsKey() {
        Claim claim = lock();
        store.pass(60_000);
        store.silent = true;
        store.delete(claim.key().key());
        store.pass(3400);
        assertThat(claim.lost()).isCompleted();
    }

    @Test
    void aWaiterDoesNotHoldIfItLearnsLateThatItsKeyWasDeletedBeforeItsTurn() {
        Claim first = lock();
        Runnable answer = store.delayNextAnswer("txn");
        Claim second = lock();
        store.delete(KeyQueue.key(NAME, 2));
        first.release();
        answer.run();
        assertFails(second.acquired(), EtcdError.MUTEX_SESSION_EXPIRED);
    }

    @Test
    void aRenewalFindsThatTheLeaseIsGone() {
        Claim claim = lock();
        store.silent = true;
        store.revoke(claim.key().lease());
        store.pass(3400);
        assertThat(claim.lost()).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 3})
    void watchersReturnAndFindWhatTheyHaveMissed(long compactRevision) {
        Claim first = lock();
        Claim second = lock();
        store.pass(100);
        store.endWatchers(compactRevision);
        store.pass(1000);
        assertThat(first.isHeld()).isTrue();
        assertThat(second.acquired()).isNotDone();

        store.silent = true;
        store.delete(first.key().key());
        store.silent = false;
        store.endWatchers(compactRevision);
        store.pass(1000);
        assertThat(first.lost()).isCompleted();
        assertThat(second.isHeld()).isTrue();
        store.delete(second.key().key());
        store.pass(20);
        assertThat(second.lost()).isCompleted();
    }

    @Test
    void theStopOfAnEmbeddedMemberEndsEverything() {
        Claim holder = lock();
        Claim waiter = lock();
        StandingClaim registration = register("a");
        store.pass(100);
        store.outage = EtcdError.STOPPED;
        store.endWatchers(0);
        store.pass(1000);
        assertThat(holder.lost()).isCompleted();
        assertFails(waiter.acquired(), EtcdError.STOPPED);
        assertFails(registration.ended(), EtcdError.STOPPED);
        assertThat(store.isIdle()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"deletion", "overwrite", "maximum hold time"})
    void aFullHeapEndsAWaiterButAHolderRenewsAndWatchesAgain(String loss) {
        Claim holder = lock();
        holder.expireAfter(61_000_000_000L);
        Claim waiter = lock();
        store.pass(100);
        store.fillHeap();
        assertFails(waiter.acquired(), EtcdError.MUTEX_SESSION_EXPIRED);
        store.pass(60_000);
        assertThat(holder.isHeld()).isTrue();
        assertThat(store.keys.values()).containsExactly(holder.key());

        switch (loss) {
            case "deletion" -> store.delete(holder.key().key());
            case "overwrite" -> store.overwrite(holder.key().key());
            default -> store.pass(900);
        }
        assertThat(holder.lost()).isCompleted();
    }

    @Test
    void aReleaseThatAFullHeapHasDroppedIsSentAgain() {
        Claim claim = lock();
        var _ = store.delayNext("revoke");
        claim.release();
        store.fillHeap();
        assertThat(claim.revoked()).isCompleted();
        assertThat(claim.wasLost()).isFalse();
        assertThat(store.keys).isEmpty();
    }

    @Test
    void theStopOfARemoteMemberDoesNot() {
        store.refuseNext("txn", EtcdError.STOPPED);
        Claim claim = new Claims(store, 10).enqueue(store.services, NAME, Bytes.EMPTY);
        store.pass(1000);
        assertThat(claim.isHeld()).isTrue();
        claim.release();
    }

    @Test
    void campaignsAgainOnlyAfterTheTaskHasReturned() {
        List<Claim> terms = new ArrayList<>();
        CompletableFuture<Void> returned = new CompletableFuture<>();
        claims.lead(store.services, NAME, Bytes.EMPTY, claim -> {
            terms.add(claim);
            return terms.size() == 1 ? returned : claim.lost();
        });
        store.delete(terms.get(0).key().key());
        store.pass(60_000);
        assertThat(store.keys).isEmpty();
        returned.complete(null);
        store.pass(100);
        assertThat(terms).extracting(Claim::isHeld).containsExactly(false, true);
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_LEADER", "NO_SPACE", "PERMISSION_DENIED"})
    void aRegistrationReturnsAfterAnyOutageWithFewCalls(EtcdError error) {
        register("a");
        store.outage = error;
        store.pass(20_000);
        store.revoke(1);
        store.calls = 0;
        store.pass(100_000);
        assertThat(store.calls).isBetween(50, 150);
        store.outage = null;
        store.pass(2000);
        assertThat(values()).containsExactly("a");
    }

    @Test
    void aRegistrationKeepsItsKeyThroughAnOutageAndAPause() {
        register("a");
        store.outage = EtcdError.NO_LEADER;
        store.pass(600_000);
        store.outage = null;
        store.jump(60_000);
        store.pass(60_000);
        assertThat(values()).containsExactly("a");
        assertThat(store.revision).isEqualTo(2);
    }

    @Test
    void aRenewalFindsThatTheLeaseOfARegistrationIsGone() {
        register("a");
        store.silent = true;
        store.revoke(1);
        store.pass(3500);
        assertThat(values()).containsExactly("a");
    }

    @Test
    void aRegistrationCorrectsAValueThatHasChangedDuringItsWrite() {
        AtomicReference<String> value = new AtomicReference<>("a");
        Runnable arrive = store.delayNext("txn");
        register(value::get);
        value.set("b");
        arrive.run();
        assertThat(values()).containsExactly("b");
    }

    @Test
    void aRegistrationCorrectsARestoredValueButNoLaterWrite() {
        AtomicReference<String> value = new AtomicReference<>("a");
        register(value::get);
        value.set("b"); // as if the store had lost this write
        store.endWatchers(0);
        store.pass(1000);
        assertThat(values()).containsExactly("b");
        assertThat(store.revision).isEqualTo(3);

        value.set("c");
        Runnable arrive = store.delayNext("txn");
        store.endWatchers(0);
        register("other");
        arrive.run();
        assertThat(values()).containsExactly("other");
    }

    @Test
    void twoRegistrationsOfOneKeyDoNotFight() {
        register("a");
        StandingClaim later = register("b");
        store.revoke(1); // the earlier one starts again, and finds the key taken
        store.pass(60_000);
        assertThat(values()).containsExactly("b");
        assertThat(store.revision).isEqualTo(3);
        assertThat(later.close()).isCompleted();
        store.pass(100);
        assertThat(values()).containsExactly("a");
    }

    @Test
    void aRegistrationThatIsAlwaysDeletedSlowsDown() {
        register("a");
        for (int step = 0; step < 1600; step++) {
            List.copyOf(store.keys.keySet()).forEach(store::delete);
            store.pass(10);
        }
        assertThat(store.revision).isBetween(20L, 40L);
    }

    @Test
    void aClaimOfAKeyRecognizesItsWriteAfterALostAnswer() {
        store.loseNextAnswer("txn");
        Claim claim = claims.take(store.services, NAME, Bytes.EMPTY);
        store.pass(100);
        assertThat(claim.isHeld()).isTrue();
        assertThat(claims.take(store.services, NAME, Bytes.EMPTY).isHeld()).isFalse();

        store.silent = true;
        store.delete(NAME);
        store.pass(5_000);
        assertThat(claim.lost()).as("a deletion that no watcher shows").isCompleted();
    }
}
