/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/** Runs tasks that block. Each has a thread, but only one thread runs at a time, so a seed decides their order. */
final class Turns implements Executor, AutoCloseable {
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "archive-model");
        thread.setDaemon(true);
        return thread;
    });
    private final Semaphore yielded = new Semaphore(0);
    private final List<Turn> waiting = new ArrayList<>();
    private @Nullable Turn current;
    private @Nullable Throwable failure;

    private record Turn(long dueMillis, Runnable resumption) {}

    /** Ends the task of a process that no longer exists. */
    static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    @Override
    public void execute(Runnable task) {
        waiting.add(new Turn(0, () -> threads.execute(() -> run(task))));
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (Killed e) {
            // The model has ended its process.
        } catch (RuntimeException | AssertionError e) {
            failure = e;
        } finally {
            yielded.release();
        }
    }

    /** Blocks the calling task until a time of the model. */
    void pauseUntil(long millis) {
        Objects.requireNonNull(current, "only a worker may block");
        Semaphore resumed = new Semaphore(0);
        waiting.add(new Turn(millis, resumed::release));
        yielded.release();
        resumed.acquireUninterruptibly();
    }

    /** Runs each task that is due, until it ends or pauses. */
    void runDue(long millis) {
        for (int i = 0; i < waiting.size(); ) {
            if (waiting.get(i).dueMillis > millis) {
                i++;
                continue;
            }
            current = waiting.remove(i);
            current.resumption.run();
            yielded.acquireUninterruptibly();
            current = null;
        }
        if (failure != null) {
            throw new AssertionError("a task has failed", failure);
        }
    }

    boolean isIdle() {
        return waiting.isEmpty();
    }

    /** All processes must have been killed. */
    @Override
    public void close() {
        failure = null;
        runDue(Long.MAX_VALUE);
        threads.shutdown();
    }
}
