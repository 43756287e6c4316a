/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.recipe.Scheduler;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Process of an application, with its clock and timer. It is a process of its own, or that of an embedded member. */
final class ClientProcess implements Scheduler {
    private static final long DELAY_NANOS_MAX = Long.MAX_VALUE / 4;

    private record Task(long dueNanos, long order, Runnable work, CompletableFuture<Void> handle) {}

    private final ServerWorld world;
    private final MemberClock clock;
    private final @Nullable ServerProcess member;
    private final Queue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueNanos).thenComparingLong(Task::order));
    private long order;
    private long pausedUntilNanos;
    private boolean dead;

    /** Creates a process of its own. */
    ClientProcess(ServerWorld world) {
        this.world = world;
        clock = MemberClock.random(world);
        member = null;
    }

    /** Creates the part of the application in the process of a member, with which it pauses and crashes. */
    ClientProcess(ServerProcess member) {
        world = member.world();
        clock = member.host().clock();
        this.member = member;
    }

    @Override
    public long nanos() {
        return clock.monotonicNanos();
    }

    @Override
    public Future<?> schedule(Runnable work, long delayNanos) {
        long dueNanos = nanos() + Math.min(Math.max(0, delayNanos), DELAY_NANOS_MAX);
        Task task = new Task(dueNanos, order++, work, new CompletableFuture<>());
        tasks.add(task);
        return task.handle();
    }

    void after(int millis, Runnable work) {
        var _ = schedule(work, millis * 1_000_000L);
    }

    /** Runs the first task, if it is due. Returns whether it was. */
    boolean runOne() {
        if (!isRunning() || tasks.isEmpty() || tasks.element().dueNanos() > nanos()) {
            return false;
        }
        Task task = tasks.remove();
        if (task.handle().complete(null)) {
            run(task.work());
        }
        return true;
    }

    /** Runs code of the application. An embedded member may crash in one of its calls, and then fails the next. */
    void run(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException e) {
            if (!isDead()) {
                throw e;
            }
        }
    }

    boolean hasTasks() {
        return tasks.stream().anyMatch(task -> !task.handle().isDone());
    }

    /** Stops all threads for a time, in which the clock advances. Zero ends a pause. */
    void pause(int millis) {
        pausedUntilNanos = world.nanos() + millis * 1_000_000L;
    }

    void crash() {
        dead = true;
    }

    boolean isDead() {
        return dead || (member != null && member.isDead());
    }

    boolean isRunning() {
        return !isDead() && world.nanos() >= pausedUntilNanos && (member == null || member.isUp());
    }
}
