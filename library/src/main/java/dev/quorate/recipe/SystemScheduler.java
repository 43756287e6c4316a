/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import java.time.Instant;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The system's clock and a timer thread. No other class of this module reads the clock. */
final class SystemScheduler implements Scheduler, ThreadFactory {
    private static final long RELEASED_IDLE_MILLIS = 5;
    private static final long JOIN_MILLIS = 250;
    private static final long ANCHOR_NANOS_MAX = 100_000_000;

    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, this);
    private volatile @Nullable Thread latest;
    private volatile @Nullable ScheduledFuture<?> anchor;
    private volatile boolean released;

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
        anchorBefore(delayNanos);
        Runnable logged = () -> {
            try {
                task.run();
            } catch (Error e) {
                WorkLog.logIfError(e);
                throw e;
            }
        };
        return timer.schedule(logged, delayNanos, TimeUnit.NANOSECONDS);
    }

    /**
     * Keeps an empty task ahead of a new one. The executor wakes its thread for each task that becomes the earliest,
     * which would be each timeout of a client that makes one call at a time.
     */
    private void anchorBefore(long delayNanos) {
        ScheduledFuture<?> last = anchor;
        if (delayNanos > 0
                && !released
                && (last == null || last.isDone() || last.getDelay(TimeUnit.NANOSECONDS) > delayNanos)) {
            anchor = timer.schedule(() -> {}, Math.min(delayNanos, ANCHOR_NANOS_MAX), TimeUnit.NANOSECONDS);
        }
    }

    @Override
    public void release() {
        released = true;
        timer.setKeepAliveTime(RELEASED_IDLE_MILLIS, TimeUnit.MILLISECONDS);
        ScheduledFuture<?> last = anchor;
        if (last != null) {
            last.cancel(false);
        }
        Thread thread = latest;
        try {
            if (thread != null) {
                thread.join(JOIN_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public Thread newThread(Runnable work) {
        Thread thread = new Thread(work, "quorate-client-timer");
        thread.setDaemon(true);
        latest = thread;
        return thread;
    }
}
