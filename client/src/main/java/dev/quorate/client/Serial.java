/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Runs tasks one at a time and in order, on the threads that submit them. A task holds no lock, so it may call a
 * channel or complete a future, and they may submit further tasks.
 */
abstract class Serial {
    private final Queue<Runnable> tasks = new ArrayDeque<>(4); // guarded by itself, like the next field
    private boolean running;

    /** Runs a task now, or after the running one. */
    final void execute(Runnable task) {
        synchronized (tasks) {
            tasks.add(task);
            if (running) {
                return;
            }
            running = true;
        }
        while (true) {
            Runnable next;
            synchronized (tasks) {
                next = tasks.poll();
                if (next == null) {
                    running = false;
                    return;
                }
            }
            try {
                next.run();
            } catch (RuntimeException | Error e) {
                try {
                    onCrash(e);
                } catch (RuntimeException | Error again) {
                    Thread.currentThread()
                            .getUncaughtExceptionHandler()
                            .uncaughtException(Thread.currentThread(), again);
                }
            }
        }
    }

    /** Called instead of the rest of a task that has thrown. */
    abstract void onCrash(Throwable cause);
}
