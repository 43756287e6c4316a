/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.apiguardian.api.API;

/** Clock and timer. Thread-safe. */
@API(status = API.Status.INTERNAL)
public interface Scheduler {
    /** Returns a scheduler of the system's time. Its daemon thread exists only while there are tasks. */
    static Scheduler create() {
        return new SystemScheduler(new SystemScheduler(null));
    }

    /** Returns a time that never goes back, in nanoseconds since an arbitrary origin. */
    long nanos();

    /** Returns the time of day. A scheduler without such a clock counts from the epoch. */
    default Instant now() {
        return Instant.EPOCH.plusNanos(nanos());
    }

    /** Runs a task later, unless the result is canceled. The task must not block. If it lacks memory, it runs again. */
    Future<?> schedule(Runnable task, long delayNanos);

    /** Returns the timer for the renewals of leases, whose tasks never wait behind those of this one. */
    default Scheduler renewals() {
        return this;
    }

    /** Runs a task after each {@link FullHeap}, and keeps looking for one until {@link #release}. */
    default void afterFullHeap(Runnable task) {
        afterFullHeap(task, new CompletableFuture<>());
    }

    /**
     * Runs a task after each {@link FullHeap} that this scheduler {@linkplain #afterFullHeap(Runnable) looks for},
     * until a stage completes. Tasks run in the order of these calls. A task must not block, and must be harmless if no
     * callback was dropped or its work has just ended. Takes no lock.
     */
    default void afterFullHeap(Runnable task, CompletionStage<?> until) {}

    /** Ends an idle thread now, and waits briefly for that. Pending and later tasks still run. */
    default void release() {}
}
