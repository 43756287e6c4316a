/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import org.apiguardian.api.API;

/**
 * Tracks the applied index and the requests that wait for an index to be applied. A request that waits longer than the
 * request timeout fails, so that a stuck apply thread does not block clients forever. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class AppliedWaits {
    /** Interval at which {@link #expire} must be called. */
    public static final long INTERVAL_MILLIS = 500;

    /** Pending request. Exactly one of the two methods is called, once. */
    interface Waiter {
        /** Called when the index is applied: on the thread of the caller or on the apply thread. */
        void applied();

        /** Called when the index was not applied within the request timeout. */
        void timedOut();
    }

    private record Wait(long index, long interval, Waiter waiter) {}

    private final PriorityQueue<Wait> waits = new PriorityQueue<>((a, b) -> Long.compare(a.index, b.index));
    private final long intervalsMax;
    private long interval; // number of calls of expire; saves reading the clock for each request
    private volatile long applied;

    public AppliedWaits(long timeoutMillis) {
        intervalsMax = (timeoutMillis + INTERVAL_MILLIS - 1) / INTERVAL_MILLIS;
    }

    /** Returns the applied index. Reads see the effects of all entries up to it. */
    public long applied() {
        return applied;
    }

    void whenApplied(long index, Waiter waiter) {
        whenApplied(index, waiter, true);
    }

    void whenApplied(long index, Waiter waiter, boolean expires) {
        if (applied < index) {
            synchronized (waits) {
                if (applied < index) {
                    waits.add(new Wait(index, expires ? interval : Long.MAX_VALUE, waiter));
                    return;
                }
            }
        }
        waiter.applied();
    }

    /** Advances the applied index and completes the requests that waited for it. */
    public void advance(long index) {
        List<Wait> due;
        synchronized (waits) {
            applied = index;
            if (waits.isEmpty()) {
                return;
            }
            due = new ArrayList<>();
            for (Wait first = waits.peek(); first != null && first.index <= index; first = waits.peek()) {
                due.add(waits.remove());
            }
        }
        due.forEach(wait -> wait.waiter.applied());
    }

    /** Fails the requests that exceeded the timeout. */
    public void expire() {
        List<Wait> overdue = new ArrayList<>();
        synchronized (waits) {
            interval++;
            waits.removeIf(wait -> interval - wait.interval > intervalsMax && overdue.add(wait));
        }
        overdue.forEach(wait -> wait.waiter.timedOut());
    }
}
