/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cost of tries without a wait, in virtual time. */
class RefusalsTest {
    private static final Bytes NAME = Bytes.utf8("m");

    private final LeasedStore store = new LeasedStore();
    private final LockQueues queues = new LockQueues();
    private final Claims other = new Claims(store, 10);
    private final Claims claims = new Claims(
            store, 10, true, new WorkLog(store, null), ClaimPool.of(store.services, store), new Turns(store).place());

    private static Role role(String kind) {
        return kind.equals("lock") ? Role.LOCK : kind.equals("read") ? Role.READ : Role.permit(2);
    }

    private @Nullable Claim attempt(String kind) {
        if (kind.equals("claim")) {
            Claim claim = claims.take(store.services, NAME, Bytes.EMPTY);
            assertThat(claim.entered()).isCompleted();
            return claim.isHeld() ? claim : null;
        }
        var target = new LockQueues.Target(Bytes.EMPTY, NAME, Bytes.EMPTY, role(kind), null);
        LockQueues.Waiter waiter = claims.await(queues, target, store.services, () -> false);
        assertThat(waiter.answered()).isCompleted();
        return waiter.leave();
    }

    @ParameterizedTest
    @ValueSource(strings = {"lock", "read", "permit", "claim"})
    void triesAfterARefusalOnlyReadWhileTheNameIsTaken(String kind) {
        Claim holder = kind.equals("claim")
                ? other.take(store.services, NAME, Bytes.EMPTY)
                : other.enqueue(store.services, NAME, Bytes.EMPTY);
        assertThat(attempt(kind)).isNull();
        store.received.clear();
        for (int i = 0; i < 50; i++) {
            assertThat(attempt(kind)).isNull();
        }
        assertThat(store.received).hasSize(50).containsOnly("range");

        holder.release();
        assertThat(attempt(kind)).isNotNull().matches(Claim::release);
        store.received.clear();
        assertThat(attempt(kind)).isNotNull();
        assertThat(store.received).as("the calls for a free name").doesNotContain("range");
    }

    @Test
    void aWaitThatWasGivenUpCountsAsARefusalButAWaitReadsNothingFirst() {
        other.enqueue(store.services, NAME, Bytes.EMPTY);
        claims.enqueue(store.services, NAME, Bytes.EMPTY).release();
        store.received.clear();
        assertThat(attempt("lock")).isNull();
        assertThat(store.received).containsExactly("range");

        store.received.clear();
        assertThat(claims.enqueue(store.services, NAME, Bytes.EMPTY).isQueued()).isTrue();
        assertThat(store.received).doesNotContain("range");
    }

    @Test
    void theOldestRefusalsAreForgotten() {
        other.take(store.services, NAME, Bytes.EMPTY);
        attempt("claim");
        for (int i = 0; i < 5; i++) {
            Bytes large = Bytes.utf8(Integer.toString(i).repeat(1 << 20));
            other.take(store.services, large, Bytes.EMPTY);
            claims.take(store.services, large, Bytes.EMPTY);
        }
        store.received.clear();
        assertThat(attempt("claim")).isNull();
        assertThat(store.received).contains("txn");
    }
}
