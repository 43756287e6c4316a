/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/** The increase of a counter within a period. Keeps one sample per poll that has seen a change. Not thread-safe. */
final class RecentCount {
    private record Sample(long nanos, long before) {}

    private final Deque<Sample> changes = new ArrayDeque<>();
    private final long periodNanos;
    private long total;

    RecentCount(int minutes) {
        periodNanos = TimeUnit.MINUTES.toNanos(minutes);
    }

    /** Takes the present value of the counter, and returns its increase. */
    long update(long value, long nowNanos) {
        if (value != total) {
            changes.add(new Sample(nowNanos, total));
            total = value;
        }
        while (!changes.isEmpty() && nowNanos - changes.getFirst().nanos > periodNanos) {
            changes.removeFirst();
        }
        return changes.isEmpty() ? 0 : total - changes.getFirst().before;
    }

    void forget() {
        changes.clear();
    }

    /** Counts one event if it has happened, and returns the number of events. */
    long count(boolean happened, long nowNanos) {
        return update(total + (happened ? 1 : 0), nowNanos);
    }
}
