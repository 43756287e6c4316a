/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.shared.log;

import dev.quorate.api.platform.Clock;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Runs the steps of a shared log one at a time, and after each one the work that has become due. Thread-safe. */
final class Loop {
    static final long SECOND = 1_000_000_000L;

    private final ScheduledExecutorService executor;
    private final Clock clock;
    private final Runnable dueWork;
    private final Consumer<Throwable> onFailure;
    private final AtomicBoolean woken = new AtomicBoolean();
    private volatile boolean stopped;

    Loop(ScheduledExecutorService executor, Clock clock, Runnable dueWork, Consumer<Throwable> onFailure) {
        this.executor = executor;
        this.clock = clock;
        this.dueWork = dueWork;
        this.onFailure = onFailure;
    }

    long now() {
        return clock.monotonicNanos();
    }

    void wake() {
        if (!woken.get() && !woken.getAndSet(true)) {
            submit(0, () -> woken.set(false));
        }
    }

    void submit(long delayNanos, Runnable step) {
        try {
            var unused = executor.schedule(() -> run(step), delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            // The member has stopped.
        }
    }

    private synchronized void run(Runnable step) {
        try {
            if (!stopped) {
                step.run();
            }
            if (!stopped) {
                dueWork.run();
            }
        } catch (RuntimeException | Error e) {
            onFailure.accept(e);
        }
    }

    boolean isStopped() {
        return stopped;
    }

    /** Waits for the running step, and runs a last one. */
    void stop(Runnable last) {
        stopped = true;
        synchronized (this) {
            last.run();
        }
    }
}
