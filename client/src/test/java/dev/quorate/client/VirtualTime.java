/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.recipe.Scheduler;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** Time that passes only when the test says so. Tasks run on the thread of the test. */
final class VirtualTime implements Scheduler {
    private record Task(long dueNanos, long order, Runnable work, CompletableFuture<Void> handle) {}

    private final Queue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueNanos).thenComparingLong(Task::order));
    private long now;
    private long order;

    @Override
    public long nanos() {
        return now;
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        CompletableFuture<Void> handle = new CompletableFuture<>();
        tasks.add(new Task(now + Math.max(0, delayNanos), order++, task, handle));
        return handle;
    }

    void after(long millis, Runnable task) {
        var _ = schedule(task, millis * 1_000_000);
    }

    void pass(long millis) {
        long end = now + millis * 1_000_000;
        while (!tasks.isEmpty() && tasks.element().dueNanos <= end) {
            Task task = tasks.remove();
            now = Math.max(now, task.dueNanos);
            if (task.handle.complete(null)) {
                task.work.run();
            }
        }
        now = end;
    }

    /** Lets time pass without running a task, as in a pause of the JVM. */
    void jump(long millis) {
        now += millis * 1_000_000;
    }

    long pendingTasks() {
        return tasks.stream().filter(task -> !task.handle.isDone()).count();
    }
}
