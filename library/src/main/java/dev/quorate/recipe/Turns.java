/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the requests that one client has in flight, so that any number of threads can call a store without overloading
 * it. Further requests wait in the order in which their calls began. Thread-safe.
 *
 * <p>A request is sent while fewer than 1,024 turns are taken. It takes one turn, and one more for each 4 KiB of its
 * values, because a member limits both the number and the size of pending writes. The smallest limits are 5,000 entries
 * and, on a small volume, 4 MiB.
 *
 * <p>Background work has 64 {@linkplain #read turns of its own}, so that it neither waits behind calls nor delays them.
 * Thousands of views or locks would otherwise send their reads at once after an outage, time out, and send them again.
 *
 * <p>This class has no lock, because a thread of a member would queue for it behind thousands of callers.
 */
@API(status = API.Status.INTERNAL)
public final class Turns {
    static final int TAKEN_MAX = 1024;
    static final int READS_MAX = 64;

    private static final int TURN_BYTES = 4096;
    private static final long NO_LIMIT = Long.MAX_VALUE;
    private static final String OVERDUE = "the request was not sent, because the call has waited too long for its turn"
            + " behind other calls of this client; make fewer calls at a time, or raise the time limit";
    private static final String CLOSED =
            "the request was not sent, because the store was closed while the call waited for its turn";

    /** Set while a thread runs a listener of any client. */
    private static final ThreadLocal<Boolean> EXEMPT = new ThreadLocal<>();

    final Scheduler scheduler;
    private final int takenMax;
    private final Turns reads;
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicInteger taken = new AtomicInteger();
    private final Set<Waiter> waiting = new ConcurrentSkipListSet<>();

    public Turns(Scheduler scheduler) {
        this(scheduler, TAKEN_MAX, new Turns(scheduler, READS_MAX, null));
    }

    private Turns(Scheduler scheduler, int takenMax, @Nullable Turns reads) {
        this.scheduler = scheduler;
        this.takenMax = takenMax;
        this.reads = reads == null ? this : reads;
    }

    /** Sets whether this thread's blocking requests, and the other calls that it begins, take turns without waiting. */
    public static void setExempt(boolean exempt) {
        if (exempt) {
            EXEMPT.set(true);
        } else {
            EXEMPT.remove();
        }
    }

    public static boolean isExempt() {
        return EXEMPT.get() != null;
    }

    /**
     * Like {@link CompletableFuture#get()}, but runs no other tasks of a {@link ForkJoinPool} meanwhile. On top of this
     * thread's stack, they could wait for a turn or a lock that the thread has, or is granted.
     */
    public static <T> T await(CompletableFuture<T> future) throws InterruptedException, ExecutionException {
        parkIfWorker(future, NO_LIMIT);
        return future.get();
    }

    /** Like {@link #await(CompletableFuture)}, with a timeout. */
    public static <T> T await(CompletableFuture<T> future, long nanos)
            throws InterruptedException, ExecutionException, TimeoutException {
        return future.get(parkIfWorker(future, nanos) ? 0 : nanos, TimeUnit.NANOSECONDS);
    }

    /** Returns whether it has waited. The pool may start another worker for that time. */
    private static boolean parkIfWorker(CompletableFuture<?> future, long nanos) throws InterruptedException {
        if (future.isDone() || !ForkJoinTask.inForkJoinPool()) {
            return false;
        }
        CountDownLatch done = new CountDownLatch(1);
        var _ = future.whenComplete((_, _) -> done.countDown());
        ForkJoinPool.ManagedBlocker blocker = new ForkJoinPool.ManagedBlocker() {
            @Override
            public boolean block() throws InterruptedException {
                var _ = done.await(nanos, TimeUnit.NANOSECONDS);
                return true;
            }

            @Override
            public boolean isReleasable() {
                return future.isDone();
            }
        };
        try {
            ForkJoinPool.managedBlock(blocker);
        } catch (RejectedExecutionException _) {
            blocker.block(); // the pool has no spare worker left
        }
        return true;
    }

    /** Returns the number of turns that a request takes. */
    public static int countOf(RequestOp request) {
        return 1 + (int) Math.min(bytesOf(request) / TURN_BYTES, TAKEN_MAX);
    }

    private static long bytesOf(RequestOp operation) {
        if (operation instanceof PutRequest put) {
            return (long) put.key().length() + put.value().length();
        }
        long bytes = 0;
        if (operation instanceof TxnRequest txn) {
            for (Compare compare : txn.compares()) {
                bytes += compare.value().length();
            }
            for (List<RequestOp> branch : List.of(txn.success(), txn.failure())) {
                for (RequestOp nested : branch) {
                    bytes += bytesOf(nested);
                }
            }
        }
        return bytes;
    }

    /** Returns whether a request has failed because it has waited too long for its turn. A call does not retry it. */
    public static boolean isOverdue(Throwable failure) {
        return EtcdException.causeOf(failure) instanceof EtcdException known
                && known.reason().equals(OVERDUE);
    }

    /** Returns the failure of a request that has waited too long for its turn. */
    public static EtcdException overdue() {
        return EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception().refused(OVERDUE);
    }

    /** Begins a call that cancels its own requests when its client closes. */
    public Place place() {
        return place(() -> false);
    }

    /** Begins a call, behind all earlier ones. Its requests do not wait once its owner is closed. */
    public Place place(BooleanSupplier closed) {
        return new Place(closed, isExempt());
    }

    /**
     * Sends one request of background work in its turn, without blocking. The wait has no timeout and no exemption.
     * Canceling the result ends the wait or the request.
     */
    public <T> CompletableFuture<T> read(Supplier<CompletableFuture<T>> request) {
        return reads.new Place(() -> false, false).send(1, request);
    }

    /** Fails the waiting requests whose owner is closed. */
    public void failClosed() {
        for (Waiter waiter : waiting) {
            waiter.failIfClosed();
        }
    }

    private boolean tryTake(int count) {
        for (int now = taken.get(); now < takenMax; now = taken.get()) {
            if (taken.compareAndSet(now, now + count)) {
                return true;
            }
        }
        return false;
    }

    /** Passes free turns to the first waiters. Several threads may do so at once. */
    private void dispatch() {
        while (!waiting.isEmpty()) {
            Iterator<Waiter> queue = waiting.iterator();
            Waiter first = queue.hasNext() ? queue.next() : null;
            if (first == null || !tryTake(first.count)) {
                return;
            }
            boolean removed = false;
            try {
                removed = waiting.remove(first);
                if (removed) {
                    first.granted.complete(true);
                }
            } finally { // if the heap is full, a callback may throw after the grant
                boolean granted = removed && !first.granted.isCompletedExceptionally() && first.granted.getNow(false);
                taken.addAndGet(granted ? 0 : -first.count);
            }
        }
    }

    /** The place of one call in the order, which all of its requests share. */
    public final class Place {
        private final long number = numbers.getAndIncrement();
        private final boolean beganExempt; // any thread may call send
        private final BooleanSupplier closed;
        private long waitedNanosMax = NO_LIMIT; // guarded by this, like the fields below
        private long waitedNanos;
        private long countedUntilNanos;
        private int waits;

        private Place(BooleanSupplier closed, boolean beganExempt) {
            this.closed = closed;
            this.beganExempt = beganExempt;
        }

        /** Like {@link Turns#read}, which ignores this place. */
        <T> CompletableFuture<T> read(Supplier<CompletableFuture<T>> request) {
            return Turns.this.read(request);
        }

        /** Takes turns if that needs no wait. If so, {@link #release} must follow. */
        public boolean tryTake(int count) {
            return tryTake(count, isExempt());
        }

        private boolean tryTake(int count, boolean exempt) {
            if (exempt) {
                taken.addAndGet(count);
                return true;
            }
            return waiting.isEmpty() && Turns.this.tryTake(count);
        }

        /**
         * Blocks until the call has its turns. If this returns, {@link #release} must follow.
         *
         * @throws EtcdException if the time has passed, or the owner is closed
         */
        public void take(int count, long nanos) throws InterruptedException {
            long start = scheduler.nanos();
            Waiter waiter = new Waiter(this, count);
            boolean kept = false;
            try {
                waiter.enqueue();
                await(waiter.granted, nanos);
                waiter.requireTimely(scheduler.nanos() - start < nanos);
                kept = true;
            } catch (TimeoutException _) {
                throw overdue();
            } catch (ExecutionException _) {
                throw Waiter.closedFailure();
            } finally {
                if (!kept) {
                    waiter.leave();
                }
            }
        }

        /** Gives turns back, once their request has ended. */
        public void release(int count) {
            taken.addAndGet(-count);
            dispatch();
        }

        /** Lets the later requests of {@link #send} wait for this long in total. At first there is no limit. */
        public synchronized void limitWaits(long nanos) {
            waitedNanosMax = waitedNanos + nanos;
        }

        synchronized void waitWithoutLimit() {
            waitedNanosMax = NO_LIMIT;
        }

        /** Returns how long the requests of {@link #send} have waited until now. */
        synchronized long waitedNanos() {
            return waitedNanos + (waits == 0 ? 0 : scheduler.nanos() - countedUntilNanos);
        }

        /** Notes the start or the end of a wait, and returns how much longer the call may wait. */
        private synchronized long addWaits(int change) {
            waitedNanos = waitedNanos();
            countedUntilNanos = scheduler.nanos();
            waits += change;
            return waitedNanosMax - waitedNanos;
        }

        /**
         * Sends a request in its turn, without blocking. Canceling the result ends the wait or the request.
         *
         * <p>The timer's thread sends a request that has waited. On the thread that frees the turn, requests that are
         * answered at once would nest without bound.
         */
        <T> CompletableFuture<T> send(int count, Supplier<CompletableFuture<T>> request) {
            Waiter waiter = new Waiter(this, count);
            if (tryTake(count, beganExempt)) {
                try {
                    waiter.granted.complete(true);
                    return waiter.leaveAfter(request.get());
                } catch (RuntimeException | Error e) {
                    waiter.leave();
                    throw e;
                }
            }
            CompletableFuture<T> result = waiter.leaveAfter(new CompletableFuture<>());
            Future<?> timer = scheduler.schedule(
                    () -> waiter.granted.completeExceptionally(overdue()), Math.min(addWaits(1), NO_LIMIT / 4));
            var _ = waiter.granted.whenComplete((_, _) -> timer.cancel(false));
            var _ = waiter.granted
                    .handleAsync(
                            (_, failure) -> {
                                boolean timely = addWaits(-1) > 0;
                                if (failure != null) {
                                    result.completeExceptionally(failure);
                                } else if (!result.isDone()) {
                                    waiter.requireTimely(timely);
                                    forward(request.get(), result);
                                }
                                return true;
                            },
                            task -> {
                                var _ = scheduler.schedule(task, 0);
                            })
                    .exceptionally(thrown -> result.completeExceptionally(EtcdException.causeOf(thrown)));
            waiter.enqueue();
            return result;
        }

        private static <T> void forward(CompletableFuture<T> response, CompletableFuture<T> result) {
            var _ = result.whenComplete((_, _) -> response.cancel(false));
            var _ = response.whenComplete((value, failure) -> {
                var _ = failure == null ? result.complete(value) : result.completeExceptionally(failure);
            });
        }
    }

    /** A request that waits, or does not block. Once it is granted its turns, it has them until it leaves. */
    private final class Waiter implements Comparable<Waiter> {
        final CompletableFuture<Boolean> granted = new CompletableFuture<>();
        final int count;
        private final Place place;
        private final AtomicBoolean released = new AtomicBoolean();
        private final long number = numbers.getAndIncrement();

        Waiter(Place place, int count) {
            this.place = place;
            this.count = count;
        }

        static EtcdException closedFailure() {
            return EtcdError.CONTEXT_CANCELED.exception().refused(CLOSED);
        }

        void enqueue() {
            waiting.add(this);
            failIfClosed(); // after the addition, so that a concurrent close either sees it or is seen here
            dispatch();
        }

        void failIfClosed() {
            if (place.closed.getAsBoolean()) {
                granted.completeExceptionally(closedFailure());
            }
        }

        /** Called before the request is sent, which on a busy machine can be long after the grant. */
        void requireTimely(boolean timely) {
            if (place.closed.getAsBoolean()) {
                throw closedFailure();
            } else if (!timely) {
                throw overdue();
            }
        }

        /** A {@link FullHeap} ends the request, because it may have dropped the response. */
        <T> CompletableFuture<T> leaveAfter(CompletableFuture<T> outcome) {
            CompletableFuture<Void> left = new CompletableFuture<>();
            Runnable end = () -> {
                if (!outcome.isDone()) {
                    outcome.completeExceptionally(FullHeap.failure());
                }
                leave();
                left.complete(null);
            };
            scheduler.afterFullHeap(end, left);
            var _ = outcome.whenComplete((_, _) -> end.run());
            return outcome;
        }

        /** Leaves the queue, or gives the turns back. A further call changes nothing. */
        void leave() {
            granted.complete(false);
            if (granted.isCompletedExceptionally() || !granted.join()) {
                waiting.remove(this);
            } else if (!released.getAndSet(true)) {
                place.release(count);
            }
        }

        @Override
        public int compareTo(Waiter other) {
            return place.number == other.place.number
                    ? Long.compare(number, other.number)
                    : Long.compare(place.number, other.place.number);
        }
    }
}
