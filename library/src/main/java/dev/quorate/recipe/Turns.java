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
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * Bounds the requests that one client has in flight, so that any number of threads can call a store without overloading
 * it. Further requests wait in the order in which their calls began. Thread-safe.
 *
 * <p>A request is sent while fewer than 1,024 turns are taken. It takes one turn, and one more for each 4 KiB of its
 * values, because a member limits both the number and the size of pending writes. The smallest limits are 5,000 entries
 * and, on a small volume, 4 MiB.
 *
 * <p>This class has no lock, because a thread of a member would queue for it behind thousands of callers.
 */
@API(status = API.Status.INTERNAL)
public final class Turns {
    static final int TAKEN_MAX = 1024;

    private static final int TURN_BYTES = 4096;
    private static final long NO_LIMIT = Long.MAX_VALUE;
    private static final String OVERDUE = "the request was not sent, because the call has waited too long for its turn"
            + " behind other calls of this client; make fewer calls at a time, or raise the time limit";
    private static final String CLOSED =
            "the request was not sent, because the store was closed while the call waited for its turn";

    /** Set while a thread runs a listener of any client. */
    private static final ThreadLocal<Boolean> EXEMPT = new ThreadLocal<>();

    private final Scheduler scheduler;
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicInteger taken = new AtomicInteger();
    private final Set<Waiter> waiting = new ConcurrentSkipListSet<>();

    public Turns(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Sets whether the calls that this thread begins take their turns without waiting. */
    public static void setExempt(boolean exempt) {
        if (exempt) {
            EXEMPT.set(true);
        } else {
            EXEMPT.remove();
        }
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

    private static EtcdException overdue() {
        return EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception().refused(OVERDUE);
    }

    /** Begins a call that cancels its own requests when its client closes. */
    public Place place() {
        return place(() -> false);
    }

    /** Begins a call, behind all earlier ones. Its requests do not wait once its owner is closed. */
    public Place place(BooleanSupplier closed) {
        return new Place(closed);
    }

    /** Fails the waiting requests whose owner is closed. */
    public void failClosed() {
        for (Waiter waiter : waiting) {
            waiter.failIfClosed();
        }
    }

    private boolean tryTake(int count) {
        for (int now = taken.get(); now < TAKEN_MAX; now = taken.get()) {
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
            boolean granted = false;
            try {
                granted = waiting.remove(first) && first.granted.complete(true);
            } finally {
                taken.addAndGet(granted ? 0 : -first.count);
            }
        }
    }

    /** The place of one call in the order, which all of its requests share. */
    public final class Place {
        private final long number = numbers.getAndIncrement();
        private final boolean exempt = EXEMPT.get() != null;
        private final BooleanSupplier closed;
        private long patienceNanos = NO_LIMIT; // guarded by this

        private Place(BooleanSupplier closed) {
            this.closed = closed;
        }

        /** Takes turns if that needs no wait. If so, {@link #release} must follow. */
        public boolean tryTake(int count) {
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
                waiter.granted.get(nanos, TimeUnit.NANOSECONDS);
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
            patienceNanos = nanos;
        }

        void waitWithoutLimit() {
            limitWaits(NO_LIMIT);
        }

        /** Returns how much longer the call may wait. */
        private synchronized long spend(long nanos) {
            patienceNanos -= patienceNanos == NO_LIMIT ? 0 : nanos;
            return patienceNanos;
        }

        /**
         * Sends a request in its turn, without blocking. Canceling the result ends the wait or the request.
         *
         * <p>The timer's thread sends a request that has waited. On the thread that frees the turn, requests that are
         * answered at once would nest without bound.
         */
        <T> CompletableFuture<T> send(int count, Supplier<CompletableFuture<T>> request) {
            if (tryTake(count)) {
                try {
                    CompletableFuture<T> response = request.get();
                    var _ = response.whenComplete((_, _) -> release(count));
                    return response;
                } catch (RuntimeException | Error e) {
                    release(count);
                    throw e;
                }
            }
            long start = scheduler.nanos();
            Waiter waiter = new Waiter(this, count);
            CompletableFuture<T> result = new CompletableFuture<>();
            Future<?> timer = scheduler.schedule(
                    () -> waiter.granted.completeExceptionally(overdue()), Math.min(spend(0), NO_LIMIT / 4));
            var _ = result.whenComplete((_, _) -> waiter.leave());
            var _ = waiter.granted.whenComplete((_, _) -> timer.cancel(false));
            var _ = waiter.granted
                    .handleAsync(
                            (_, failure) -> {
                                boolean timely = spend(scheduler.nanos() - start) > 0;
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

    /** A request that waits. Once it is granted its turns, it has them until it leaves. */
    private final class Waiter implements Comparable<Waiter> {
        final CompletableFuture<Boolean> granted = new CompletableFuture<>();
        final int count;
        private final Place place;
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

        /** Leaves the queue, or gives the turns back. Called at most once. */
        void leave() {
            if (granted.complete(false) || granted.isCompletedExceptionally()) {
                waiting.remove(this);
            } else {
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
