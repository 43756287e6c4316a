/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.api.platform.FaultHandler;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Timers, pools and other threads of a member, except those of the Raft log. Exceptions of tasks go to the
 * {@link FaultHandler}, so tasks need no guard of their own. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Threads implements AutoCloseable {
    /** Threads for long reads: one more than the reads of one prefix may use. */
    public static final int LONG_READS = Math.max(2, Runtime.getRuntime().availableProcessors()) + 1;

    /** Tasks that may wait for a pool. A read beyond them fails with {@code too many requests}. */
    private static final int POOL_QUEUE_MAX = 10_000;

    private static final int DISK_READS_MAX = 8;
    private static final int PASSWORD_QUEUE_MAX = 2_000;
    private static final long CLOSE_SECONDS_MAX = 10;

    private final FaultHandler faults;
    private final Timer timer = new Timer("quorate-timer");
    private final Timer ticks = new Timer("quorate-tick");
    private final ThreadPoolExecutor shortReads;
    private final ThreadPoolExecutor diskReads;
    private final ThreadPoolExecutor longReads;
    private final ThreadPoolExecutor maintenance;
    private final ThreadPoolExecutor compaction;
    private final ThreadPoolExecutor passwords;

    /**
     * Creates the executors.
     *
     * @param faults receives exceptions of tasks
     */
    public Threads(FaultHandler faults) {
        this.faults = faults;
        int cores = Runtime.getRuntime().availableProcessors();
        shortReads = pool("quorate-short-read", 1, POOL_QUEUE_MAX);
        diskReads = pool("quorate-disk-read", DISK_READS_MAX, POOL_QUEUE_MAX);
        longReads = pool("quorate-long-read", LONG_READS, POOL_QUEUE_MAX);
        // At least two threads, so that a hash or a snapshot can run during a defragmentation.
        maintenance = pool("quorate-maintenance", Math.max(2, cores / 2), POOL_QUEUE_MAX);
        compaction = pool("quorate-compaction", 1, POOL_QUEUE_MAX);
        passwords = pool("quorate-password", Math.max(1, cores / 2), PASSWORD_QUEUE_MAX);
    }

    private ThreadPoolExecutor pool(String name, int threads, int queueMax) {
        ThreadPoolExecutor executor = new ThreadPoolExecutor(
                threads, threads, 10, TimeUnit.SECONDS, new ArrayBlockingQueue<>(queueMax), task -> daemon(task, name));
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }

    /**
     * Scheduler with one thread. Reports the exceptions of tasks, which the executor would only store in their futures.
     */
    private final class Timer extends ScheduledThreadPoolExecutor {
        Timer(String name) {
            super(1, task -> daemon(task, name));
            setRemoveOnCancelPolicy(true);
            setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        }

        @Override
        protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
            if (task instanceof Future<?> done && done.isDone() && !done.isCancelled()) {
                try {
                    done.get();
                } catch (ExecutionException e) {
                    Throwable cause = e.getCause() == null ? e : e.getCause();
                    if (!(cause instanceof RejectedExecutionException && isShutdown())) { // rescheduling has failed
                        faults.fail(cause);
                    }
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    private Thread daemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.setUncaughtExceptionHandler((failed, cause) -> faults.fail(cause));
        return thread;
    }

    /**
     * Returns the timer of the member.
     *
     * @return runs tasks on one thread
     */
    public ScheduledExecutorService timer() {
        return timer;
    }

    /**
     * Returns the timer of Raft, which has a dedicated thread so that other tasks cannot delay ticks.
     *
     * @return runs tasks on one thread
     */
    public ScheduledExecutorService ticks() {
        return ticks;
    }

    /**
     * Returns the pools for reads and maintenance.
     *
     * @return pools that share no thread
     */
    public Pools pools() {
        return new Pools(shortReads, diskReads, longReads, maintenance, compaction);
    }

    /**
     * Returns the pool for password hashes.
     *
     * @return runs tasks on half as many threads as there are cores; rejects them when its queue is full
     */
    public Executor passwords() {
        return passwords;
    }

    /**
     * Starts a thread.
     *
     * @param body task that the thread runs
     * @return a handle whose {@code close} joins the thread, for at most {@value #CLOSE_SECONDS_MAX} s
     */
    public AutoCloseable start(String name, Runnable body) {
        Thread thread = daemon(body, name);
        thread.start();
        return () -> thread.join(TimeUnit.SECONDS.toMillis(CLOSE_SECONDS_MAX));
    }

    /**
     * Shuts the executors down and waits for running tasks, at most {@value #CLOSE_SECONDS_MAX} s for the timer and for
     * each of the {@link #pools}. Does not interrupt tasks, because an interrupt would close their files.
     */
    @Override
    public void close() {
        timer.shutdown();
        ticks.shutdown();
        shortReads.shutdown();
        diskReads.shutdown();
        longReads.shutdown();
        maintenance.shutdown();
        compaction.shutdown();
        passwords.shutdown();
        try {
            for (ThreadPoolExecutor executor :
                    List.of(timer, shortReads, diskReads, longReads, maintenance, compaction)) {
                executor.awaitTermination(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
