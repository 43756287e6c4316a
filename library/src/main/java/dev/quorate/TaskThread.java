/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.model.Compare;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.recipe.Scheduler;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedByInterruptException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The thread of a task that works under a hold, and its orderly stop. Thread-safe.
 *
 * <p>A stop interrupts the task, but has a grace period for its last writes. In that period, a write with the task's
 * own guard runs with the thread's flag cleared. The flag is set when the write or the period ends.
 */
final class TaskThread {
    private static final ScopedValue<TaskThread> CURRENT = ScopedValue.newInstance();
    private static final int CAUSES_MAX = 20;

    final Thread thread;
    final CompletableFuture<Void> returned = new CompletableFuture<>();
    private final Compare guard;
    private boolean stopping; // guarded by this, like the fields below
    private boolean graceOver;
    private boolean writing;
    private boolean deferred;

    /** Creates a daemon thread that inherits nothing from this one, which belongs to a member or a connection. */
    TaskThread(String name, @Nullable ClassLoader loader, Compare guard, Runnable task) {
        this.guard = guard;
        thread = new Thread(null, () -> run(task), name, 0, false);
        thread.setDaemon(true);
        thread.setContextClassLoader(loader);
    }

    private void run(Runnable task) {
        try {
            ScopedValue.where(CURRENT, this).run(task);
        } finally {
            returned.complete(null);
        }
    }

    /** Interrupts tasks, and waits for some time until they have returned. The first half is the grace period. */
    static void stop(List<TaskThread> tasks, Scheduler clock, long waitNanos) {
        long startNanos = clock.nanos();
        CompletableFuture<Void> all = CompletableFuture.allOf(
                tasks.stream().map(task -> task.returned).toArray(CompletableFuture<?>[]::new));
        tasks.forEach(TaskThread::beginStop);
        boolean waits = ClaimScope.await(all, waitNanos / 2);
        tasks.forEach(TaskThread::endGrace);
        if (waits) {
            ClaimScope.await(all, waitNanos - (clock.nanos() - startNanos));
        }
    }

    /** Like {@link #stop}, but does not wait. */
    void stopSoon(Scheduler scheduler, long graceNanos) {
        beginStop();
        Future<?> grace = scheduler.schedule(this::endGrace, graceNanos);
        var _ = returned.thenRun(() -> grace.cancel(false));
    }

    private synchronized void beginStop() {
        if (!stopping) {
            stopping = true;
            deferred = true;
            interruptIfDue();
        }
    }

    private synchronized void endGrace() {
        graceOver = true;
        interruptIfDue();
    }

    private void interruptIfDue() {
        if (deferred && (!writing || graceOver)) {
            deferred = false;
            thread.interrupt();
        }
    }

    /** Makes a call that writes a transaction. If that has the guard of this thread's task, a stop spares the call. */
    static <T> T write(TxnRequest txn, Supplier<T> call) {
        TaskThread task = CURRENT.isBound() ? CURRENT.get() : null;
        if (task == null || task.isWriting() || !task.isGuarded(txn)) {
            return call.get();
        }
        task.setWriting(true);
        try {
            return call.get();
        } finally {
            task.setWriting(false);
        }
    }

    private boolean isGuarded(RequestOp operation) {
        return operation instanceof TxnRequest txn
                && (txn.compares().contains(guard)
                        || Stream.concat(txn.success().stream(), txn.failure().stream())
                                .anyMatch(this::isGuarded));
    }

    private synchronized boolean isWriting() {
        return writing;
    }

    private synchronized void setWriting(boolean now) {
        writing = now;
        deferred |= now && stopping && Thread.interrupted();
        interruptIfDue();
    }

    /** Returns whether an exception reports only the interrupt of a wait, or of a call that was in progress. */
    static boolean isInterrupt(Throwable thrown) {
        return isInterrupt(thrown, CAUSES_MAX);
    }

    private static boolean isInterrupt(@Nullable Throwable thrown, int depth) {
        return thrown != null
                && depth > 0
                && Stream.of(thrown.getSuppressed()).allMatch(each -> isInterrupt(each, depth - 1))
                && switch (thrown) {
                    case Context.EarlierInterrupt _, SocketTimeoutException _ -> false;
                    case InterruptedException _, InterruptedIOException _, ClosedByInterruptException _ -> true;
                    default -> isInterrupt(thrown.getCause(), depth - 1);
                };
    }
}
