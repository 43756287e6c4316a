/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.guest;

import dev.quorate.recipe.FullHeap;
import dev.quorate.recipe.Retry;
import dev.quorate.recipe.WorkLog;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Runs the callbacks of one subscription on an executor, one at a time and in order. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class SerialCallbacks implements Executor {
    private final Executor executor;
    private final Consumer<Throwable> onFailure;
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final Retry resumption = new Retry(() -> execute(() -> {}));
    private boolean running;

    /** The consumer receives what a callback has thrown, after it was logged. */
    public SerialCallbacks(Executor executor, Consumer<Throwable> onFailure) {
        this.executor = executor;
        this.onFailure = onFailure;
    }

    @Override
    public void execute(Runnable task) {
        synchronized (this) {
            tasks.add(task);
            if (running) {
                return;
            }
            running = true;
        }
        try {
            executor.execute(this::drain);
        } catch (Error e) {
            pause(e);
            throw e;
        }
    }

    /** Leaves the waiting callbacks to the next call of {@link #execute}, which follows a full heap by itself. */
    private synchronized void pause(Error cause) {
        running = false;
        if (FullHeap.note(cause)) {
            resumption.postpone();
        }
    }

    /** Runs the first action of a subscription, and then the callbacks that it has caused, on the current thread. */
    void begin(Runnable subscribe) {
        synchronized (this) {
            running = true;
        }
        subscribe.run();
        drain();
    }

    synchronized int waiting() {
        return tasks.size();
    }

    private void drain() {
        try {
            runAll();
        } catch (Error e) { // while it has reported a failure
            pause(e);
            throw e;
        }
    }

    private void runAll() {
        for (Runnable task = next(); task != null; task = next()) {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                FullHeap.note(e);
                WorkLog.print(
                        GuestServices.class.getName(),
                        System.Logger.Level.ERROR,
                        "a callback has thrown an exception",
                        e);
                onFailure.accept(e);
                if (e instanceof Error error) {
                    executor.execute(() -> {
                        throw error; // in a task of its own, so that the remaining callbacks still run
                    });
                }
            }
        }
    }

    private synchronized @Nullable Runnable next() {
        running = !tasks.isEmpty();
        return tasks.poll();
    }
}
