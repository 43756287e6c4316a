/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;

/** A scheduler that runs its timers, and recovers from a {@link FullHeap}, when the test says so. */
public final class ManualRecovery implements Scheduler {
    private record Timer(long dueNanos, Runnable task) {}

    private final Queue<Runnable> recoveries = new ConcurrentLinkedQueue<>();
    private final Queue<Timer> timers = new ConcurrentLinkedQueue<>();
    private long recoveredErrors = FullHeap.errors();
    private volatile long nanos;

    public ManualRecovery() {
        FullHeap.prepare();
    }

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        CompletableFuture<Void> handle = new CompletableFuture<>();
        Timer timer = new Timer(nanos + delayNanos, new Retry(() -> {
            if (!handle.isDone()) {
                task.run();
                handle.complete(null);
            }
        }));
        timers.add(timer);
        var _ = handle.whenComplete((_, _) -> timers.remove(timer));
        return handle;
    }

    /** Advances the clock, and returns the tasks that are due. */
    public List<Runnable> pass(Duration time) {
        long now = nanos + time.toNanos();
        nanos = now;
        List<Runnable> due = new ArrayList<>();
        timers.removeIf(timer -> timer.dueNanos <= now && due.add(timer.task));
        return due;
    }

    @Override
    public void afterFullHeap(Runnable task, CompletionStage<?> until) {
        recoveries.add(task);
        var _ = until.whenComplete((_, _) -> recoveries.remove(task));
    }

    /** Runs the recoveries if an error was noted since they last succeeded. */
    public void recoverIfNoted() {
        long errors = FullHeap.errors();
        Retry.resume();
        if (errors != recoveredErrors) {
            List.copyOf(recoveries).forEach(Runnable::run);
            recoveredErrors = errors;
        }
    }
}
