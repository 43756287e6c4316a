/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.recipe.Scheduler;
import dev.quorate.recipe.WorkLog;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One deadline for all clean-up of a client that the store does not answer. Otherwise each subscription would wait for
 * its own timeout when the last instance of a cluster stops. Each answer of the store lifts the deadline. Thread-safe.
 */
final class CleanupDeadline {
    /** Longer than an election. An embedded member without a quorum then needs two more seconds to stop. */
    private static final long PATIENCE_MILLIS = 2500;

    private static final long LAST_CHANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Scheduler scheduler;
    private final WorkLog log;
    private volatile boolean running;
    private long deadlineNanos; // guarded by this, like the next field
    private boolean reported;

    CleanupDeadline(Scheduler scheduler) {
        this.scheduler = scheduler;
        log = new WorkLog(scheduler, () -> "the client");
    }

    /** Called when the store has executed a write, or renewed a lease. */
    void answered() {
        running = false;
    }

    /** Gives the last clean-up a moment even after the deadline, because the store may have come back unnoticed. */
    synchronized void beforeLastCleanup() {
        long least = scheduler.nanos() + LAST_CHANCE_NANOS;
        deadlineNanos = least - deadlineNanos > 0 ? least : deadlineNanos;
    }

    /** Waits for any outcome of some clean-up, until the shared deadline, and for the given time at most. */
    void await(CompletableFuture<?> cleanup, long nanos) {
        long start = scheduler.nanos();
        for (long left = nanos; left > 0 && !cleanup.isDone(); left = nanos - (scheduler.nanos() - start)) {
            long shared = nanosLeft();
            if (shared <= 0) {
                reportOnce();
                return;
            } else if (!ClaimScope.await(cleanup, Math.min(left, shared))) {
                return;
            } else if (cleanup.isDone()) {
                answered();
            }
        }
    }

    private synchronized long nanosLeft() {
        if (!running) {
            running = true;
            reported = false;
            deadlineNanos = scheduler.nanos() + TimeUnit.MILLISECONDS.toNanos(PATIENCE_MILLIS);
        }
        return deadlineNanos - scheduler.nanos();
    }

    private void reportOnce() {
        synchronized (this) {
            if (reported) {
                return;
            }
            reported = true;
        }
        log.warn("no longer waits for the release of locks, leaderships and registrations, because the store has been"
                + " unavailable for " + PATIENCE_MILLIS + " ms; their keys go at the latest one TTL after it is back");
    }
}
