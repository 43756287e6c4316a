/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.recipe.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CleanupDeadlineTest implements Scheduler {
    private final CleanupDeadline deadline = new CleanupDeadline(this);
    private long nowNanos;

    @Override
    public long nanos() {
        return nowNanos;
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        throw new AssertionError("no timer is needed");
    }

    /** Returns whether the deadline waits for a clean-up that takes some virtual time, and then times out or ends. */
    private boolean waitsFor(long seconds, boolean ends) {
        long before = nowNanos;
        deadline.await(
                new CompletableFuture<Void>() {
                    @Override
                    public <U> CompletableFuture<U> newIncompleteFuture() { // called when a wait begins
                        nowNanos += TimeUnit.SECONDS.toNanos(seconds);
                        if (ends) {
                            complete(null);
                        }
                        return CompletableFuture.completedFuture(null);
                    }
                },
                Long.MAX_VALUE);
        return nowNanos > before;
    }

    @Test
    void waitsAgainAfterAnAnswerAndOnceMoreBeforeTheClientCloses() {
        assertThat(waitsFor(3, false)).isTrue();
        assertThat(waitsFor(3, false)).isFalse();
        deadline.answered();
        assertThat(waitsFor(3, false)).isTrue();
        deadline.beforeLastCleanup();
        assertThat(waitsFor(1, false)).isTrue();
        assertThat(waitsFor(1, false)).isFalse();
    }

    @Test
    void eachFinishedCleanupLiftsTheDeadline() {
        for (int i = 0; i < 5; i++) {
            assertThat(waitsFor(2, true)).isTrue();
        }
    }
}
