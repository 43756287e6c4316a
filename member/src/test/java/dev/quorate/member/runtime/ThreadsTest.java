/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Every exception of a member's thread reaches the fault handler, and a busy pool delays no other. */
class ThreadsTest {
    private static final long HANG_SECONDS = 30;

    private final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();

    private static Runnable failing(Error planted) {
        return () -> {
            throw planted;
        };
    }

    private static List<Executor> slowestFirst(Pools pools) {
        return List.of(pools.maintenance(), pools.compaction(), pools.longReads(), pools.shortReads());
    }

    @Test
    void runsTasksWhileAllThreadsOfOtherPoolsAreBusy() throws InterruptedException {
        int moreThanThreads = Runtime.getRuntime().availableProcessors() + 2;
        CompletableFuture<Void> released = new CompletableFuture<>();
        try (Threads threads = new Threads(failures::add)) {
            try {
                for (Executor pool : slowestFirst(threads.pools())) {
                    CountDownLatch ran = new CountDownLatch(1);
                    pool.execute(ran::countDown);
                    assertThat(ran.await(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
                    for (int i = 0; i < moreThanThreads; i++) {
                        pool.execute(released::join);
                    }
                }
            } finally {
                released.complete(null);
            }
        }
        assertThat(failures).isEmpty();
    }

    @Test
    void reportsExceptionsOfTasksAndThreads() throws InterruptedException {
        try (Threads threads = new Threads(failures::add)) {
            Error planted = new AssertionError("planted");
            threads.timer().execute(failing(planted));
            assertThat(failures.take()).isSameAs(planted);
            threads.timer().schedule(failing(planted), 1, TimeUnit.NANOSECONDS);
            assertThat(failures.take()).isSameAs(planted);
            threads.ticks().scheduleAtFixedRate(failing(planted), 1, 1, TimeUnit.NANOSECONDS);
            assertThat(failures.take()).isSameAs(planted);
            for (Executor pool : slowestFirst(threads.pools())) {
                pool.execute(failing(planted));
                assertThat(failures.take()).isSameAs(planted);
            }
            threads.start("test", failing(planted));
            assertThat(failures.take()).isSameAs(planted);
        }
    }

    @Test
    void doesNotReportTasksThatTheShutdownRejects() throws InterruptedException {
        CountDownLatch running = new CountDownLatch(1);
        CountDownLatch shut = new CountDownLatch(1);
        Threads threads = new Threads(failures::add);
        threads.timer().execute(() -> {
            running.countDown();
            while (!threads.timer().isShutdown() && !Thread.currentThread().isInterrupted()) {
                Thread.onSpinWait();
            }
            shut.countDown();
            threads.timer().execute(() -> {});
        });
        running.await();
        threads.close();
        assertThat(shut.getCount()).isZero();
        assertThat(threads.timer().isTerminated()).isTrue();
        assertThat(failures).isEmpty();
    }
}
