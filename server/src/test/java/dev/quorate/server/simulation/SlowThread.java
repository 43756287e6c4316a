/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Thread of a {@link SlowClient}, whose work takes simulated time. Like an event loop, it alternates tasks and input.
 */
final class SlowThread {
    private record Work(long costNanos, Runnable action) {}

    private final ServerWorld world;
    private final Queue<Work> tasks = new ArrayDeque<>();
    private final Queue<Work> input = new ArrayDeque<>();
    private boolean reads;
    private long busyUntilNanos;
    private long proceededNanos;

    SlowThread(ServerWorld world) {
        this.world = world;
        proceededNanos = world.nanos();
    }

    void execute(long costNanos, Runnable task) {
        tasks.add(new Work(costNanos, task));
    }

    void receive(long costNanos, Runnable arrival) {
        input.add(new Work(costNanos, arrival));
    }

    /** Does the work that fits into the time since the last call. */
    void proceed() {
        busyUntilNanos = Math.max(busyUntilNanos, proceededNanos);
        proceededNanos = world.nanos();
        while (busyUntilNanos < proceededNanos && backlog() > 0) {
            reads = tasks.isEmpty() || (!input.isEmpty() && !reads);
            Work work = (reads ? input : tasks).remove();
            busyUntilNanos += work.costNanos();
            work.action().run();
        }
    }

    int backlog() {
        return tasks.size() + input.size();
    }
}
