/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;

/**
 * Keeps the native store open while threads use it. A call into released native memory would crash the process.
 *
 * <p>The count of threads is striped over several counters, to avoid contention between readers. Thread-safe.
 */
final class NativeGate {
    private static final int STRIPES = 16;
    private static final int SPREAD = 16; // distance between two counters, in ints: a cache line

    private final AtomicIntegerArray inside = new AtomicIntegerArray(STRIPES * SPREAD);
    private final AtomicInteger closing = new AtomicInteger();

    private static int place() {
        return (int) (Thread.currentThread().threadId() % STRIPES) * SPREAD;
    }

    void enter() {
        int place = place();
        inside.incrementAndGet(place);
        if (closing.get() != 0) {
            inside.decrementAndGet(place);
            throw new IllegalStateException("the store is closed");
        }
    }

    /**
     * Leaves the store. This may happen on another thread than the entry, because only the sum of the counters matters.
     */
    void leave() {
        inside.decrementAndGet(place());
    }

    void check() {
        if (isClosed()) {
            throw new IllegalStateException("the store is closed");
        }
    }

    boolean isClosed() {
        return closing.get() != 0;
    }

    /** Refuses new entries and waits until all threads have left. */
    void close() {
        closing.set(1);
        while (sum() != 0) {
            LockSupport.parkNanos(100_000);
        }
    }

    private int sum() {
        int sum = 0;
        for (int i = 0; i < STRIPES; i++) {
            sum += inside.get(i * SPREAD);
        }
        return sum;
    }
}
