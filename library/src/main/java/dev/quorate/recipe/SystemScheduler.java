/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The system's clock and a timer thread. No other class of this module reads the clock.
 *
 * <p>The thread allocates nothing while it waits, so it survives a {@link FullHeap}. That of a
 * {@code ScheduledThreadPoolExecutor} ends, and leaves its tasks pending.
 */
final class SystemScheduler implements Scheduler {
    private static final long IDLE_NANOS = 2_000_000_000;
    private static final long CHECK_NANOS = 1_000_000_000;
    private static final long JOIN_MILLIS = 250;

    private final @Nullable Scheduler renewals;
    private final Map<Long, Runnable> recoveries = new ConcurrentSkipListMap<>();
    private final AtomicLong recoveryNumbers = new AtomicLong();
    private final NavigableSet<Task> tasks = new TreeSet<>(); // guarded by this, like the next seven fields
    private @Nullable Thread thread;
    private @Nullable Thread latest;
    private long scheduled;
    private long busyNanos;
    private long wakeNanos; // when the thread looks at the tasks again
    private boolean released;
    private volatile boolean watchesHeap;
    private long checkNanos = nanos(); // confined to the thread, like the next field
    private long recoveredErrors = FullHeap.errors();

    SystemScheduler(@Nullable Scheduler renewals) {
        this.renewals = renewals;
    }

    @Override
    public Scheduler renewals() {
        return renewals == null ? this : renewals;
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
    public synchronized Future<?> schedule(Runnable work, long delayNanos) {
        busyNanos = nanos();
        Task task = new Task(work, busyNanos + Math.clamp(delayNanos, 0, Long.MAX_VALUE / 2), scheduled++);
        startThread();
        tasks.add(task);
        if (task.dueNanos - wakeNanos < 0) { // so the timeouts of one call after another wake no thread
            wakeNanos = task.dueNanos;
            LockSupport.unpark(thread);
        }
        return task;
    }

    @Override
    public synchronized void afterFullHeap(Runnable recovery) {
        FullHeap.prepare();
        startThread();
        watchesHeap = true;
        Scheduler.super.afterFullHeap(recovery);
    }

    @Override
    public void afterFullHeap(Runnable recovery, CompletionStage<?> until) {
        Long number = recoveryNumbers.getAndIncrement();
        recoveries.put(number, recovery);
        var _ = until.whenComplete((_, _) -> recoveries.remove(number));
    }

    private void startThread() {
        if (thread == null) {
            Thread started = new Thread(this::work, "quorate-client-timer");
            started.setDaemon(true);
            started.start();
            thread = started;
            latest = started;
        }
    }

    private void work() {
        while (true) {
            Task due = null;
            long waitNanos;
            synchronized (this) {
                long now = nanos();
                Task first = tasks.isEmpty() ? null : tasks.first();
                if (first != null || watchesHeap || Retry.anyPostponed()) {
                    busyNanos = now;
                } else if (released || now - busyNanos >= IDLE_NANOS) {
                    thread = null;
                    return;
                }
                if (first != null && first.dueNanos - now <= 0) {
                    tasks.remove(first);
                    due = first;
                }
                waitNanos = Math.min(checkNanos - now, first == null ? CHECK_NANOS : first.dueNanos - now);
                wakeNanos = now + waitNanos;
            }
            Thread.interrupted(); // a task may have left the flag set
            if (due == null) {
                LockSupport.parkNanos(waitNanos);
            } else {
                due.attempt.run();
            }
            if (nanos() - checkNanos >= 0) {
                check();
                checkNanos = nanos() + CHECK_NANOS;
            }
        }
    }

    private static void runLogged(Runnable work) {
        try {
            work.run();
        } catch (OutOfMemoryError e) {
            throw e;
        } catch (RuntimeException | Error e) {
            WorkLog.logIfError(e);
        }
    }

    /** Recovers from a full heap once it has room again. */
    private void check() {
        try {
            FullHeap.requireRoom();
            long errors = FullHeap.errors();
            if (Retry.anyPostponed()) {
                runLogged(Retry::resume);
            }
            if (watchesHeap && errors != recoveredErrors) {
                List.copyOf(recoveries.values()).forEach(SystemScheduler::runLogged);
                recoveredErrors = errors;
            }
        } catch (OutOfMemoryError e) {
            FullHeap.note(e);
        }
    }

    @Override
    public void release() {
        if (renewals != null) {
            renewals.release();
        }
        Thread last;
        synchronized (this) {
            released = true;
            watchesHeap = false;
            recoveries.clear();
            last = latest;
        }
        try {
            if (last != null) {
                LockSupport.unpark(last);
                last.join(JOIN_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void remove(Task task) {
        if (tasks.remove(task) && released) {
            LockSupport.unpark(thread);
        }
    }

    /** The future holds only the state, because it would keep an error of the work from the timer. */
    private final class Task extends FutureTask<Boolean> implements Comparable<Task> {
        final Retry attempt;
        final long dueNanos;
        final long number;

        Task(Runnable work, long dueNanos, long number) {
            super(() -> true);
            attempt = new Retry(() -> {
                if (!isCancelled()) {
                    runLogged(work);
                    run();
                }
            });
            this.dueNanos = dueNanos;
            this.number = number;
        }

        @Override
        public boolean cancel(boolean interrupt) {
            remove(this);
            return super.cancel(false);
        }

        @Override
        public int compareTo(Task other) {
            return dueNanos == other.dueNanos
                    ? Long.compare(number, other.number)
                    : Long.signum(dueNanos - other.dueNanos);
        }
    }
}
