/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys of a queue that a put has taken from their leases, in virtual time. The TTL is 10 s. */
class OverwrittenKeysTest {
    private static final Bytes NAME = Bytes.utf8("m");

    private final LeasedStore store = new LeasedStore();
    private final Claims claims = new Claims(store, 10, true, new WorkLog(store, null), null, new Turns(store).place());

    OverwrittenKeysTest() {
        store.lastLease = 0x694d_0000_0000_0000L;
    }

    @AfterEach
    void leavesNoTimerAndNoWatcher() {
        var _ = claims.close();
        assertThat(store.isIdle()).isTrue();
    }

    private Claim lock() {
        return claims.enqueue(store.services, NAME, Bytes.EMPTY);
    }

    @Test
    void updatedDataBlocksNoLockAndStays() {
        Bytes data = Bytes.utf8("m/1736486400000");
        store.overwrite(data);
        Claim claim = lock();
        assertThat(claim.isHeld()).isTrue();
        claim.release();
        assertThat(store.keys).containsOnlyKeys(data);
    }

    @Test
    void dataWithAShortNameCostsNoCallAndIsNoKeyOfAChosenLease() {
        store.leases.add(0x17L);
        store.overwrite(Bytes.utf8("m/17"));
        assertThat(lock().isHeld()).isTrue();
        assertThat(store.received).doesNotContain("timeToLive");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHolderIsToldAtOnceAndExcludesOthersForOneTtl(boolean hasWaited) {
        Claim earlier = hasWaited ? lock() : null;
        Claim holder = lock();
        Claim waiter = lock();
        if (earlier != null) {
            earlier.release();
        }
        store.pass(100);
        store.overwrite(holder.key().key());
        assertThat(holder.lost()).isCompleted();
        store.pass(9999);
        assertThat(store.leases).contains(holder.key().lease());
        assertThat(waiter.isHeld()).isFalse();
        store.pass(1);
        assertThat(store.keys.values()).containsExactly(waiter.key());
    }

    @Test
    void aReleaseEndsTheLeaseOfAnOverwrittenKeyAtOnce() {
        Claim holder = lock();
        Claim waiter = lock();
        store.silent = true;
        store.overwrite(holder.key().key());
        store.silent = false;
        store.pass(3400);
        assertThat(holder.lost()).as("an overwrite that no watcher shows").isCompleted();
        assertThat(waiter.isHeld()).isFalse();
        assertThat(holder.release()).isFalse();
        assertThat(store.keys.values()).containsExactly(waiter.key());
    }

    @Test
    void aLostHolderDeletesNoLaterKeyOfThatName() {
        Claim holder = lock();
        store.pass(100);
        Bytes key = holder.key().key();
        store.overwrite(key);
        store.delete(key);
        store.overwrite(key);
        holder.release();
        assertThat(store.keys).containsOnlyKeys(key);
    }

    /** The guard compares only the lease, so no write may give a deleted key that lease again. */
    @Test
    void aLateFirstWriteDoesNotMakeTheGuardTrueAgain() {
        Runnable lateWrite = store.timeOutNext("txn");
        Claim holder = lock();
        store.pass(1000);
        assertThat(holder.isHeld()).isTrue();
        assertThat(store.leases).containsExactly(holder.key().lease());
        store.silent = true;
        store.delete(holder.key().key());
        Claim successor = lock();
        lateWrite.run();
        assertThat(successor.isHeld()).isTrue();
        assertThat(store.keys.values()).containsExactly(successor.key());
    }

    @Test
    void aClaimThatEndsBeforeTheResponseToItsWriteDeletesItsOverwrittenKey() {
        var _ = store.delayNextAnswer("txn");
        Claim claim = lock();
        store.overwrite(KeyQueue.key(NAME, store.lastLease));
        claim.release();
        assertThat(claim.revoked()).isCompleted();
        assertThat(store.keys).isEmpty();
    }

    @Test
    void aWaiterWhoseKeyIsOverwrittenNeverHolds() {
        Claim holder = lock();
        Claim waiter = lock();
        store.overwrite(KeyQueue.key(NAME, store.lastLease));
        store.pass(200);
        holder.release();
        assertThat(Claim.isExpiry(waiter.acquired().exceptionNow())).isTrue();
        assertThat(store.keys).isEmpty();
    }

    /** Their owners have crashed, so no deletion follows. */
    @ParameterizedTest
    @ValueSource(ints = {1, 20})
    void aWaiterNoticesThatTheLeasesOfOverwrittenKeysHaveEnded(int count) {
        List<Long> leases =
                Stream.generate(() -> ++store.lastLease).limit(count).toList();
        for (long lease : leases) {
            Bytes key = KeyQueue.key(NAME, lease);
            store.leases.add(lease);
            store.keys.put(key, new KeyValue(key, ++store.revision, store.revision, 1, Bytes.EMPTY, lease));
        }
        Claim waiter = lock();
        leases.forEach(lease -> store.overwrite(KeyQueue.key(NAME, lease)));
        store.pass(30_000);
        assertThat(waiter.isHeld()).isFalse();
        leases.forEach(store::revoke);
        store.pass(10_000);
        assertThat(waiter.isHeld()).isTrue();
        assertThat(store.keys).hasSize(count + 1);
    }

    @Test
    void anOverwrittenClaimedKeyStaysHeldUntilItsReleaseDeletesIt() {
        Claim claim = claims.take(store.services, NAME, Bytes.EMPTY);
        store.overwrite(NAME);
        store.pass(30_000);
        claim.release();
        assertThat(claim.wasLost()).isFalse();
        assertThat(store.keys).isEmpty();
    }
}
