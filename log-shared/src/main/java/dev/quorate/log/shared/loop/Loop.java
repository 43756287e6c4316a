/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.loop;

import dev.quorate.api.platform.Clock;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/** Runs the steps of a shared log one at a time, and after each one the work that has become due. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class Loop {
    public static final long SECOND = 1_000_000_000L;

    private final ScheduledExecutorService executor;
    private final Clock clock;
    private final Runnable dueWork;
    private final Consumer<Throwable> onFailure;
    private final AtomicBoolean woken = new AtomicBoolean();
    private final ReentrantLock lock = new ReentrantLock();
    private volatile boolean stopped;

    public Loop(ScheduledExecutorService executor, Clock clock, Runnable dueWork, Consumer<Throwable> onFailure) {
        this.executor = executor;
        this.clock = clock;
        this.dueWork = dueWork;
        this.onFailure = onFailure;
    }

    public long now() {
        return clock.monotonicNanos();
    }

    public void wake() {
        if (!woken.get() && !woken.getAndSet(true)) {
            submit(0, () -> woken.set(false));
        }
    }

    public void submit(long delayNanos, Runnable step) {
        try {
            var _ = executor.schedule(() -> run(step), delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            // The member has stopped.
        }
    }

    /** @param here whether the calling thread may run the step and the due work, which saves a wake-up */
    void resume(boolean here, Runnable step) {
        if (!here || !tryHere(() -> run(step))) {
            submit(0, step);
        }
    }

    /** Runs a step without the due work on the calling thread. Returns false if another step is running. */
    public boolean tryHere(Runnable step) {
        if (lock.isHeldByCurrentThread() || !lock.tryLock()) {
            return false;
        }
        try {
            if (!stopped) {
                step.run();
            }
        } catch (RuntimeException | Error e) {
            fail(e);
        } finally {
            lock.unlock();
        }
        return true;
    }

    private void run(Runnable step) {
        lock.lock();
        try {
            if (!stopped) {
                step.run();
            }
            if (!stopped) {
                dueWork.run();
            }
        } catch (RuntimeException | Error e) {
            fail(e);
        } finally {
            lock.unlock();
        }
    }

    /** Stops the loop first, because the report may fail for lack of heap, and a step may be half-finished. */
    void fail(Throwable cause) {
        stopped = true;
        onFailure.accept(cause);
    }

    public boolean isStopped() {
        return stopped;
    }

    /** Waits for the running step, and runs a last one. */
    public void stop(Runnable last) {
        stopped = true;
        lock.lock();
        try {
            last.run();
        } finally {
            lock.unlock();
        }
    }
}
