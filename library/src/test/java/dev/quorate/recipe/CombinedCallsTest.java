/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.HoldCalls;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.ReleaseRequest;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The combined calls of a remote client and its batches of spare leases, in virtual time. The TTL is 10 s. */
class CombinedCallsTest {
    private final LeasedStore store = new LeasedStore();
    private final ClaimPool pool;
    private final Claims claims;

    CombinedCallsTest() {
        store.combines = true;
        pool = ClaimPool.of(store.services, store);
        claims = new Claims(store, 10, false, new WorkLog(store, null), pool, new Turns(store).place());
    }

    @AfterEach
    void leavesNothingAfterFourSeconds() {
        store.pass(4000);
        assertThat(store.leases).isEmpty();
        assertThat(store.keys).isEmpty();
        assertThat(pool.close()).isCompleted();
        assertThat(store.isIdle()).isTrue();
    }

    private Claim lock() {
        return claims.enqueue(store.services, Bytes.utf8("m"), Bytes.EMPTY);
    }

    private List<String> calls() {
        return List.copyOf(store.received);
    }

    /** Returns the calls of a release. */
    private List<String> release(Claim claim) {
        store.received.clear();
        claim.release();
        store.pass(200);
        assertThat(claim.revoked()).isCompleted();
        return calls();
    }

    /** Returns the calls of some brief holds. */
    private List<String> hold(int times) {
        store.received.clear();
        for (int i = 0; i < times; i++) {
            Claim claim = lock();
            assertThat(claim.isHeld()).isTrue();
            assertThat(claim.release()).isTrue();
        }
        return calls();
    }

    @Test
    void aLockMakesTwoCallsAndSharesOneWithFifteenOthers() {
        hold(50);
        assertThat(hold(160)).hasSize(2 * 160 + 10).containsOnly("txn", "release", "grants");
    }

    @Test
    void aBatchIsNoLargerThanTheRecentUse() {
        for (int burst = 0; burst < 2; burst++) {
            for (int used = 1; used < 60; used++) {
                hold(1);
                assertThat(store.leases).hasSizeLessThanOrEqualTo(Math.min(used / 2, HoldCalls.GRANTS_MAX));
            }
            store.pass(4000);
        }
    }

    @Test
    void aRefusedBatchFallsBackToOneGrant() {
        hold(3);
        store.refuseNext("grants", EtcdError.NO_SPACE);
        assertThat(hold(1)).containsSequence("grants", "grant");
        assertThat(store.leases).hasSize(1);
        assertThat(hold(1)).startsWith("txn").containsOnlyOnce("grant");
    }

    @Test
    void aPartOfABatchIsUsed() {
        hold(3);
        store.refuseNext("grant", EtcdError.NO_SPACE);
        assertThat(hold(2)).containsExactly("txn", "grants", "release", "txn", "grant", "release");
    }

    @Test
    void closingRevokesABatchInFlight() {
        hold(3);
        Runnable arrive = store.delayNext("grants");
        hold(1);
        assertThat(pool.close()).isNotDone();
        arrive.run();
        assertThat(store.leases).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reportsADeletedKeyAlsoIfItWasWrittenAgain(boolean again) {
        Claim claim = lock();
        KeyValue key = claim.key();
        store.delete(key.key());
        if (again) {
            store.keys.put(
                    key.key(), new KeyValue(key.key(), ++store.revision, store.revision, 1, Bytes.EMPTY, key.lease()));
        }
        assertThat(release(claim)).containsExactly("release", "revoke");
        assertThat(claim.wasLost()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 1})
    void aMemberRevokesNoLeaseWhoseKeyHasAnotherCreateRevision(long difference) {
        Claim claim = lock();
        KeyValue key = claim.key();
        HoldCalls member = HoldCalls.servedBy(store.services);
        assertThat(member.release(new ReleaseRequest(key.key(), key.createRevision() + difference, key.lease())))
                .isCompleted();
        assertThat(store.leases).contains(key.lease());
        assertThat(store.keys).containsKey(key.key());
        assertThat(release(claim)).containsExactly("release");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletesAKeyWhoseOverwriteItsMemberHasNotApplied(boolean separateCalls) {
        Claim claim = lock();
        KeyValue key = claim.key();
        store.stale = Map.copyOf(store.keys);
        store.keys.put(key.key(), new KeyValue(key.key(), key.createRevision(), ++store.revision, 2, Bytes.EMPTY, 0));
        if (separateCalls) {
            store.refuseNext("release", new EtcdException(StatusCode.UNIMPLEMENTED, "unknown service"));
        }
        release(claim);
        assertThat(store.keys).isEmpty();
        assertThat(claim.wasLost()).isTrue();
    }

    @Test
    void aMemberThatHasNotAppliedTheKeyShowsNoLoss() {
        Claim claim = lock();
        store.keys.clear();
        store.revision--;
        assertThat(release(claim)).containsExactly("release", "revoke", "txn");
        assertThat(claim.wasLost()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"lost response", "late response", "late request"})
    void readsNoMoreAfterAnUnknownOutcome(String fault) {
        Claim claim = lock();
        switch (fault) {
            case "lost response" -> store.loseNextAnswer("release");
            case "late response" -> store.delayNextAnswer("release");
            default -> store.delayNext("release");
        }
        assertThat(release(claim)).containsExactly("release", "revoke", "txn");
        assertThat(claim.wasLost()).isFalse();
    }

    @Test
    void reportsALossAfterARefusal() {
        Claim claim = lock();
        store.delete(claim.key().key());
        store.refuseNext("release", EtcdError.PERMISSION_DENIED);
        assertThat(release(claim)).containsExactly("release", "range", "revoke");
        assertThat(claim.wasLost()).isTrue();
    }

    @Test
    void followsADowngradeAndAnUpgrade() {
        assertThat(release(lock())).containsExactly("release");
        store.refuseNext("release", new EtcdException(StatusCode.UNIMPLEMENTED, "unknown service"));
        assertThat(release(lock())).containsExactly("release", "range", "revoke");
        assertThat(hold(50)).containsOnly("grant", "txn", "range", "revoke");
        store.pass(30_000);
        assertThat(release(lock())).containsExactly("release");
    }
}
