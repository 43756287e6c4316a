/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.platform.Clock;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Detection of stalled worker threads. */
class StalledWorkersTest {
    private long seconds;
    private final StalledWorkers workers = new StalledWorkers(new Clock() {
        @Override
        public long monotonicNanos() {
            return TimeUnit.SECONDS.toNanos(seconds);
        }

        @Override
        public long wallMillis() {
            return 0;
        }
    });

    private void tick(int times) {
        for (int i = 0; i < times; i++) {
            seconds++;
            workers.tick();
        }
    }

    @Test
    void reportsAWorkerUntilItRunsItsTasksAgain() {
        Queue<Runnable> hung = new ArrayDeque<>();
        workers.watch("healthy", Runnable::run);
        workers.watch("hung", hung::add);
        tick(5);
        assertThat(workers.names()).isEmpty();
        tick(1);
        assertThat(workers.names()).containsExactly("hung");
        assertThat(hung).hasSize(1);
        hung.remove().run();
        assertThat(workers.names()).isEmpty();
        tick(5);
        assertThat(workers.names()).isEmpty();
        tick(1);
        assertThat(workers.names()).containsExactly("hung");
    }

    @Test
    void ignoresPausesOfTheProcess() {
        Queue<Runnable> worker = new ArrayDeque<>();
        workers.watch("worker", worker::add);
        tick(1);
        seconds += 1000;
        workers.tick(); // after a pause, the timer may run before the worker
        assertThat(workers.names()).isEmpty();
    }

    @Test
    void reportsATimerThatStoppedTicking() {
        tick(1);
        seconds += 6;
        assertThat(workers.names()).isEmpty();
        seconds++;
        assertThat(workers.names()).containsExactly("timer");
    }

    @Test
    void ignoresWorkersThatWereShutDown() {
        workers.watch("gone", task -> {
            throw new RejectedExecutionException();
        });
        tick(10);
        assertThat(workers.names()).isEmpty();
    }
}
