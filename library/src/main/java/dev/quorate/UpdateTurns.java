/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Scheduler;
import dev.quorate.recipe.Turns;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the threads of one client take turns at a key that they all update. Otherwise each write fails the comparisons
 * of all others, and each of those is a log entry. The turns only save work: the comparison still decides. Thread-safe.
 *
 * <p>Calls take turns after a lost comparison, or if there are more than 64, until none waits. A call whose function
 * runs for a second loses its turn to the next call, because that function may block. It gets twice the time in its
 * next turn, so a slow function does not starve. Waiting for the store never costs a turn.
 */
final class UpdateTurns {
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int UNORDERED_CALLS_MAX = 64;
    private static final Comparator<Turn> ORDER =
            Comparator.comparing((Turn turn) -> !turn.listener).thenComparingLong(turn -> turn.number);

    /** Bound while a function runs in a turn of any client. It may update any key, so it waits for no other turn. */
    private static final ScopedValue<Boolean> IN_TURN = ScopedValue.newInstance();

    private final Map<Bytes, Queue> queues = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private final Scheduler clock;
    private final long limitNanos;

    /** The calls of one key. Its monitor guards its fields and those of its calls. */
    private static final class Queue {
        final NavigableSet<Turn> waiting = new TreeSet<>(ORDER);

        @Nullable
        Turn holder;

        int calls;
        long progressNanos;

        /** Only the first waiter watches the holder. */
        void wakeFirst() {
            if (!waiting.isEmpty()) {
                waiting.getFirst().signal.release();
            }
        }
    }

    UpdateTurns(Scheduler clock, long limitNanos) {
        this.clock = clock;
        this.limitNanos = limitNanos;
    }

    Turn begin(Bytes storedKey) {
        while (true) {
            Queue queue = queues.computeIfAbsent(storedKey, _ -> new Queue());
            synchronized (queue) {
                if (queues.get(storedKey) == queue) { // or its last call has just removed it
                    Turn turn = new Turn(storedKey, queue);
                    if (queue.calls++ == 0) {
                        queue.progressNanos = turn.startNanos;
                    }
                    return turn;
                }
            }
        }
    }

    /** The place of one call. Its methods are confined to the calling thread. */
    final class Turn implements AutoCloseable {
        private final Bytes key;
        private final Queue queue;
        private final long number = numbers.getAndIncrement();
        private final long startNanos = clock.nanos();
        private final boolean listener = Turns.isExempt();
        private final Semaphore signal = new Semaphore(0);
        private boolean hasLost;
        private boolean computing;
        private long computingSinceNanos;
        private long patienceNanos = STALL_NANOS;

        private Turn(Bytes key, Queue queue) {
            this.key = key;
            this.queue = queue;
        }

        /**
         * Waits for the turn if the key is contended.
         *
         * @return whether the call has waited, so that its value may be outdated
         */
        boolean await() throws InterruptedException, TimeoutException {
            synchronized (queue) {
                boolean contended = hasLost
                        || queue.holder != null
                        || !queue.waiting.isEmpty()
                        || queue.calls > UNORDERED_CALLS_MAX;
                if (!contended || queue.holder == this || IN_TURN.isBound()) {
                    return false;
                }
                queue.waiting.add(this);
            }
            boolean waited = false;
            for (long nanos; (nanos = tryTake()) > 0; waited = true) {
                var _ = signal.tryAcquire(nanos, TimeUnit.NANOSECONDS);
            }
            return waited;
        }

        /** Takes the turn and returns 0, or returns the time until the next attempt. */
        private long tryTake() throws TimeoutException {
            synchronized (queue) {
                Turn holder = queue.holder;
                if (queue.waiting.getFirst() != this) {
                    return nanosLeft();
                } else if (holder != null && (!listener || holder.listener)) { // others may wait behind all requests
                    long left =
                            holder.patienceNanos - (holder.computing ? clock.nanos() - holder.computingSinceNanos : 0);
                    if (left > 0) {
                        return Math.min(left, nanosLeft());
                    }
                    holder.patienceNanos *= 2;
                }
                queue.holder = queue.waiting.removeFirst();
                queue.wakeFirst();
                return 0;
            }
        }

        private long nanosLeft() throws TimeoutException {
            long now = clock.nanos();
            long left = limitNanos - Math.min(now - startNanos, now - queue.progressNanos);
            if (left <= 0) {
                throw new TimeoutException();
            }
            return left;
        }

        /** Runs the user's function. If that throws, the call has ended as its caller wants, which is progress too. */
        Bytes compute(Supplier<Bytes> function) {
            boolean holds;
            synchronized (queue) {
                holds = queue.holder == this;
                computing = true;
                computingSinceNanos = clock.nanos();
            }
            try {
                return holds ? ScopedValue.where(IN_TURN, true).call(function::get) : function.get();
            } catch (RuntimeException e) {
                succeeded();
                throw e;
            } finally {
                synchronized (queue) {
                    computing = false;
                }
            }
        }

        /** Called after a lost comparison. Throws if no update of the key has succeeded for the timeout. */
        void lost() throws TimeoutException {
            synchronized (queue) {
                hasLost = true;
                var _ = nanosLeft();
            }
        }

        void succeeded() {
            synchronized (queue) {
                queue.progressNanos = clock.nanos();
            }
        }

        /** Leaves the queue, and passes the turn on. */
        @Override
        public void close() {
            synchronized (queue) {
                queue.waiting.remove(this);
                if (queue.holder == this) {
                    queue.holder = null;
                }
                if (--queue.calls == 0) {
                    queues.remove(key);
                }
                queue.wakeFirst();
            }
        }
    }
}
