/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Scheduler;
import dev.quorate.recipe.Turns;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets the threads of one client take turns at a key that they all update. Otherwise each write fails the comparisons
 * of all others, and each of those is a log entry. The turns only save work: the comparison still decides. Thread-safe.
 *
 * <p>A key has a FIFO queue from its first lost comparison until that queue is empty. A queue that has stored nothing
 * for a second is dissolved, so a function that blocks, or an outage, delays other calls by no more than that.
 */
final class UpdateTurns {
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Set while a thread holds a turn of any client. It then waits for no other, as its function may update any key.
     */
    private static final ThreadLocal<Boolean> HELD = new ThreadLocal<>();

    private final Map<Bytes, Queue> queues = new ConcurrentHashMap<>(); // changed only under this object's monitor
    private final Scheduler clock;

    private static final class Queue {
        final SequencedSet<Turn> calls = new LinkedHashSet<>(); // the first one has the turn
        volatile long storedNanos;
    }

    UpdateTurns(Scheduler clock) {
        this.clock = clock;
    }

    /** Begins a call, which first waits for its turn if the key has a queue. */
    Turn begin(Bytes storedKey) {
        Turn turn = new Turn(storedKey);
        if (queues.containsKey(storedKey)) {
            turn.await();
        }
        return turn;
    }

    /** The place of one call. Confined to the calling thread. */
    final class Turn implements AutoCloseable {
        private final Bytes key;
        private final Semaphore granted = new Semaphore(0);
        private @Nullable Queue joined;

        private Turn(Bytes key) {
            this.key = key;
        }

        /**
         * Waits until this call has the turn, the queue is dissolved or the thread is interrupted. An interrupt stays
         * set, so that the next read fails.
         *
         * @return whether the call has waited, so that its value may be outdated
         */
        boolean await() {
            if (joined != null && joined == queues.get(key)) {
                return false;
            }
            close(); // leaves a dissolved queue
            if (HELD.get() != null) {
                return false;
            }
            Queue queue;
            boolean waits;
            synchronized (UpdateTurns.this) {
                queue = queues.computeIfAbsent(key, first -> new Queue());
                waits = !queue.calls.isEmpty();
                if (!waits) {
                    queue.storedNanos = clock.nanos();
                }
                joined = queue;
                if (Turns.isExempt()) { // the calls in the queue may wait behind all others
                    waits = false;
                    queue.calls.addFirst(this);
                } else {
                    queue.calls.add(this);
                }
            }
            if (!waits || isGranted(queue)) {
                HELD.set(true);
            } else {
                close();
            }
            return waits;
        }

        private boolean isGranted(Queue queue) {
            try {
                for (long left; (left = queue.storedNanos + STALL_NANOS - clock.nanos()) > 0; ) {
                    if (granted.tryAcquire(left, TimeUnit.NANOSECONDS)) {
                        return true;
                    }
                }
                synchronized (UpdateTurns.this) {
                    queues.remove(key, queue);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            return false;
        }

        void stored() {
            if (joined != null && joined == queues.get(key)) {
                joined.storedNanos = clock.nanos();
            }
        }

        /** Leaves the queue, and passes the turn on. */
        @Override
        public void close() {
            Queue queue = joined;
            if (queue == null) {
                return;
            }
            joined = null;
            HELD.remove();
            synchronized (UpdateTurns.this) {
                boolean first = queue.calls.getFirst() == this;
                queue.calls.remove(this);
                granted.drainPermits();
                if (queue.calls.isEmpty()) {
                    queues.remove(key, queue);
                } else if (first) {
                    queue.calls.getFirst().granted.release();
                }
            }
        }
    }
}
