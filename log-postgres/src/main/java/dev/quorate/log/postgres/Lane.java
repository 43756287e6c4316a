/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Runs calls in order, on one thread with one connection. Both are created on demand. Thread-safe. */
final class Lane {
    /** The number of calls of {@link #tick} per network timeout. */
    static final int TICKS_PER_TIMEOUT = 10;

    /**
     * The network timeout covers only reads. This limit covers writes, logins and the queue too. Time in which
     * {@link MovingSockets} sees traffic does not count.
     */
    private static final int TICKS_MAX = 15;

    /** Less traffic within a tick is no transfer, but short statements or the steps of a login. */
    private static final int PROGRESS_BYTES_MIN = 8 << 10;

    /** A thread that hangs in spite of an abort is replaced, but such threads must not pile up. */
    private static final int THREADS_MAX = 2;

    private final String name;
    private final Connector connector;
    private final int timeoutMillis;
    private final Deque<Call<?>> queue = new ArrayDeque<>();
    private final List<Call<?>> unanswered = new ArrayList<>(); // also those that a lack of heap made a thread drop
    private @Nullable Worker worker;
    private int threads;
    private boolean closed;

    interface Work<T> {
        T run(Session session) throws SQLException;
    }

    private static final class Call<T> {
        final CompletableFuture<T> result = new CompletableFuture<>();
        final Work<T> work;
        int ticks;

        Call(Work<T> work) {
            this.work = work;
        }
    }

    Lane(String name, Connector connector, int timeoutMillis) {
        this.name = name;
        this.connector = connector;
        this.timeoutMillis = timeoutMillis;
    }

    static Thread thread(String name, Runnable body) {
        Thread thread = new Thread(body, "quorate-database-" + name);
        thread.setDaemon(true);
        return thread;
    }

    synchronized <T> CompletableFuture<T> submit(Work<T> work) {
        if (closed) {
            return CompletableFuture.failedFuture(closedFailure());
        }
        Call<T> call = new Call<>(work);
        unanswered.removeIf(earlier -> earlier.result.isDone());
        unanswered.add(call);
        queue.add(call);
        wake();
        return call.result;
    }

    private synchronized void wake() {
        if (worker == null && threads < THREADS_MAX && !queue.isEmpty()) {
            Worker next = new Worker();
            next.thread.start();
            worker = next;
            threads++;
        }
        notifyAll();
    }

    /** Closes the connection after the running call. */
    synchronized void reconnect() {
        if (worker != null) {
            worker.stale = true;
            notifyAll();
        }
    }

    /** Fails overdue calls. */
    void tick() {
        List<Call<?>> overdue = new ArrayList<>();
        synchronized (this) {
            unanswered.removeIf(call -> call.result.isDone());
            if (worker != null && worker.delivers) {
                return;
            }
            Call<?> running = worker == null ? null : worker.running;
            if (worker != null && worker.moved.getAndSet(0) >= PROGRESS_BYTES_MIN) {
                unanswered.forEach(call -> call.ticks = 0);
            }
            for (Call<?> call : unanswered) {
                if (!call.equals(running) && ++call.ticks > TICKS_MAX) {
                    overdue.add(call);
                }
            }
            queue.removeAll(overdue);
            if (running != null && ++running.ticks > TICKS_MAX) {
                dismiss(overdue);
            }
        }
        for (Call<?> call : overdue) {
            call.result.completeExceptionally(new SharedLogException(
                    Kind.UNAVAILABLE,
                    "the database has not answered within " + timeoutMillis * TICKS_MAX / TICKS_PER_TIMEOUT + " ms",
                    Failures.REACH));
        }
    }

    /** Fails all calls, and closes the connection at once. */
    void abort(boolean forGood) {
        List<Call<?>> pending;
        synchronized (this) {
            closed |= forGood;
            pending = new ArrayList<>(queue);
            queue.clear();
            dismiss(pending);
        }
        pending.forEach(call -> call.result.completeExceptionally(closedFailure()));
    }

    private synchronized void dismiss(List<Call<?>> failed) {
        Worker former = worker;
        worker = null;
        if (former != null && former.running != null) {
            failed.add(former.running);
            Session session = former.session;
            if (session == null) {
                former.thread.interrupt(); // it may wait for a pool
            } else {
                thread("abort", session::abort).start();
            }
        }
        wake();
    }

    private static SharedLogException closedFailure() {
        return new SharedLogException(
                Kind.UNAVAILABLE, "the connection to the database was closed", "start the instance again");
    }

    private final class Worker {
        final AtomicLong moved = new AtomicLong(); // bytes since the last tick
        final Thread thread = thread(name, () -> MovingSockets.count(moved, this::run));
        volatile @Nullable Session session;

        @Nullable
        Call<?> running;

        boolean stale;
        boolean delivers;

        private void run() {
            try {
                while (isCurrent()) {
                    Call<?> call = next();
                    if (call == null) {
                        disconnect();
                    } else {
                        perform(call);
                    }
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } finally {
                end();
            }
        }

        private void end() {
            try {
                disconnect();
            } finally {
                synchronized (Lane.this) {
                    worker = isCurrent() ? null : worker;
                    threads--;
                    wake();
                }
            }
        }

        private boolean isCurrent() {
            synchronized (Lane.this) {
                return equals(worker);
            }
        }

        /** Returns null if the connection has to be closed. */
        private @Nullable Call<?> next() throws InterruptedException {
            synchronized (Lane.this) {
                running = null;
                delivers = false;
                while (isCurrent() && !stale && queue.isEmpty()) {
                    Lane.this.wait();
                }
                if (isCurrent() && !stale) {
                    running = queue.remove();
                    running.ticks = 0;
                }
                stale = false;
                return running;
            }
        }

        private <T> void perform(Call<T> call) {
            try {
                Session open = session;
                if (open == null) {
                    open = new Session(connector.open());
                    session = open;
                    open.prepare(timeoutMillis);
                }
                if (!call.result.isDone()) {
                    deliver(call, call.work.run(open));
                }
            } catch (SQLException | RuntimeException | LinkageError | VirtualMachineError | AssertionError e) {
                call.result.completeExceptionally(Failures.of(e));
                disconnect(); // the address may lead to a better server by now
            }
        }

        /** Completes a call. Its callback may apply rows on this thread, so it is neither timed out nor interrupted. */
        private <T> void deliver(Call<T> call, T result) {
            synchronized (Lane.this) {
                if (!isCurrent()) { // the thread that has replaced this worker fails the call
                    return;
                }
                running = null;
                delivers = true;
            }
            call.result.complete(result);
        }

        private void disconnect() {
            Session open = session;
            if (open != null) {
                open.close();
                session = null;
            }
        }
    }
}
