/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Number of readers of a version, spread over several counters so that threads rarely change the same one. A reader
 * must decrement the counter that it has incremented.
 */
final class Pins {
    private static final int COUNTERS = 8;
    private static final int DISTANCE = 16; // puts each counter on a cache line of its own

    private final AtomicIntegerArray counters = new AtomicIntegerArray(COUNTERS * DISTANCE);

    /** Returns the counter that the current thread should use. */
    static int counter() {
        return (int) (Thread.currentThread().threadId() % COUNTERS) * DISTANCE;
    }

    void add(int counter) {
        counters.getAndIncrement(counter);
    }

    void remove(int counter) {
        counters.getAndDecrement(counter);
    }

    /**
     * Returns whether there is no reader. The answer is final once no new reader can start, because no counter
     * increases then.
     */
    boolean isEmpty() {
        for (int i = 0; i < COUNTERS; i++) {
            if (counters.get(i * DISTANCE) != 0) {
                return false;
            }
        }
        return true;
    }
}
