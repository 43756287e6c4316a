/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.platform.Clock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** After a pause, a member confirms its leadership before it relies on it. */
class PauseDetectorTest {
    private long millis = 1000;
    private boolean isLeader = true;
    private int confirmations;
    private CompletableFuture<Void> confirmation = CompletableFuture.completedFuture(null);
    private final Clock clock = new Clock() {
        @Override
        public long monotonicNanos() {
            return TimeUnit.MILLISECONDS.toNanos(millis);
        }

        @Override
        public long wallMillis() {
            return millis;
        }
    };
    private final PauseDetector detector = new PauseDetector(clock, this::confirm, () -> isLeader, 100);

    private CompletableFuture<Void> confirm() {
        confirmations++;
        return confirmation;
    }

    private void pause() {
        millis += 5000;
    }

    @Test
    void needsNoConfirmationWithoutAPause() {
        for (int i = 0; i < 20; i++) {
            millis += 250;
            assertThat(detector.confirmLeader()).isCompletedWithValue(true);
            detector.beat();
        }
        assertThat(confirmations).isZero();
    }

    @Test
    void confirmsOnceAfterAPause() {
        pause();
        detector.beat(); // the process resumes before it has received the term of the new leader
        assertThat(detector.confirmLeader()).isCompletedWithValue(true);
        assertThat(detector.confirmLeader()).isCompletedWithValue(true);
        assertThat(confirmations).isEqualTo(1);
    }

    @Test
    void confirmsBeforeTheFirstBeatAfterAPause() {
        pause();
        assertThat(detector.confirmLeader()).isCompletedWithValue(true);
        assertThat(confirmations).isEqualTo(1);
    }

    @Test
    void retriesUntilConfirmed() {
        pause();
        detector.beat();
        confirmation = CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
        assertThat(detector.confirmLeader()).isCompletedWithValue(false);
        confirmation = new CompletableFuture<>();
        CompletableFuture<Boolean> deposed = detector.confirmLeader();
        isLeader = false;
        confirmation.complete(null);
        assertThat(deposed).isCompletedWithValue(false);
        isLeader = true;
        assertThat(detector.confirmLeader()).isCompletedWithValue(true);
        assertThat(detector.confirmLeader()).isCompletedWithValue(true);
        assertThat(confirmations).isEqualTo(3);
    }

    @Test
    void formerLeaderDoesNotWaitForAQuorum() {
        pause();
        confirmation = new CompletableFuture<>();
        isLeader = false;
        assertThat(detector.confirmLeader()).isCompletedWithValue(false);
        assertThat(confirmations).isZero();
    }

    @Test
    void confirmsAgainAfterAPauseDuringTheConfirmation() {
        pause();
        detector.beat();
        confirmation = new CompletableFuture<>();
        CompletableFuture<Boolean> first = detector.confirmLeader();
        pause();
        detector.beat();
        confirmation.complete(null);
        assertThat(first).isCompletedWithValue(true);
        detector.confirmLeader();
        assertThat(confirmations).isEqualTo(2);
    }
}
