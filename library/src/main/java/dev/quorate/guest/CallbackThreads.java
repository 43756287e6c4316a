/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.guest;

import dev.quorate.recipe.Retry;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Daemon threads for callbacks. No task waits for another one, so tasks may block. Only one thread is woken at a time,
 * so a burst of short tasks does not start a thread for each. Thread-safe.
 */
final class CallbackThreads implements Executor {
    private final ExecutorService pool = Executors.newCachedThreadPool(CallbackThreads::daemon);
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean waking = new AtomicBoolean();
    private final Retry wakeUp = new Retry(this::wake);

    private static Thread daemon(Runnable work) {
        Thread thread = new Thread(work, "quorate-callback");
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        wakeUp.run();
    }

    /** Makes sure that a thread takes the waiting tasks. */
    private void wake() {
        if (!tasks.isEmpty() && waking.compareAndSet(false, true)) {
            try {
                startWorker();
            } catch (Error e) {
                waking.set(false);
                throw e;
            }
        }
    }

    private void startWorker() {
        try {
            pool.execute(this::work);
        } catch (RejectedExecutionException released) {
            daemon(this::work).start();
        }
    }

    private void work() {
        waking.set(false);
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            wakeUp.run();
            Thread.interrupted(); // the previous task may have left the flag set
            task.run();
        }
    }

    /** Ends the idle threads. Later tasks still run, on threads that end with them. */
    void release() {
        pool.shutdown();
    }
}
