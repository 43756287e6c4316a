/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import java.time.Instant;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/** The system's clock and a timer thread. No other class of this module reads the clock. */
final class SystemScheduler implements Scheduler, ThreadFactory {
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, this);

    SystemScheduler() {
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(2, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
    }

    @Override
    public long nanos() {
        return System.nanoTime();
    }

    @Override
    public Instant now() {
        return Instant.now();
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        return timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public Thread newThread(Runnable work) {
        Thread thread = new Thread(work, "quorate-client-timer");
        thread.setDaemon(true);
        return thread;
    }
}
