/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import dev.quorate.api.platform.Metrics;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Part of a {@link MemoryBudget}: a count of bytes with a limit. The code that takes bytes releases them on every way
 * out. Thread-safe, and never blocks.
 */
@API(status = API.Status.INTERNAL)
public final class MemoryShare {
    /** Size up to which a request or response counts as small. */
    public static final int SMALL_BYTES = 64 << 10;

    private final long limitBytes;
    private final AtomicLong usedBytes = new AtomicLong();
    private final LongAdder refusals = new LongAdder();
    private volatile Metrics.@Nullable Counter refusalMetric;

    /** Creates an unused share. */
    public MemoryShare(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Returns the size of the share. */
    public long limitBytes() {
        return limitBytes;
    }

    /** Returns the bytes that are taken. {@link #take} can raise them above the limit. */
    public long usedBytes() {
        return usedBytes.get();
    }

    /** Returns how often the share had no room. */
    public long refusals() {
        return refusals.sum();
    }

    /** Counts a refusal that was decided without {@link #tryTake}. */
    public void countRefusal() {
        refusals.increment();
        Metrics.Counter metric = refusalMetric;
        if (metric != null) {
            metric.add(1);
        }
    }

    void reportRefusalsTo(Metrics.Counter metric) {
        refusalMetric = metric;
    }

    /** Takes bytes if the whole share has room for them, and returns whether it has. */
    public boolean tryTake(long bytes) {
        return tryTake(bytes, limitBytes);
    }

    /**
     * Takes bytes unless more than {@code ceilingBytes} would then be in use, and returns whether it has. A ceiling
     * below the limit keeps the rest for other callers, so that large requests cannot lock out small ones.
     */
    public boolean tryTake(long bytes, long ceilingBytes) {
        long used;
        do {
            used = usedBytes.get();
            if (bytes > ceilingBytes - used) {
                countRefusal();
                return false;
            }
        } while (!usedBytes.compareAndSet(used, used + bytes));
        return true;
    }

    /** Takes bytes even beyond the limit, for memory that is already in use. */
    public void take(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    /** Returns bytes to the share. */
    public void release(long bytes) {
        usedBytes.addAndGet(-bytes);
    }

    public Reservation reservation() {
        return new Reservation();
    }

    /** Bytes of the share that one owner holds, who knows their total instead of each change. Thread-safe. */
    public final class Reservation {
        private final AtomicLong heldBytes = new AtomicLong();

        private Reservation() {}

        /** Takes or releases the difference to the previous size, even beyond the limit. */
        public void set(long bytes) {
            if (bytes != heldBytes.get()) {
                take(bytes - heldBytes.getAndSet(bytes));
            }
        }
    }
}
