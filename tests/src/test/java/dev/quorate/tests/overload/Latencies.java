/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import java.util.ArrayList;
import java.util.List;

/** Durations of requests. Thread-safe. */
final class Latencies {
    private final List<Long> nanos = new ArrayList<>();

    synchronized void add(long duration) {
        nanos.add(duration);
    }

    synchronized boolean isEmpty() {
        return nanos.isEmpty();
    }

    @Override
    public synchronized String toString() {
        if (nanos.isEmpty()) {
            return "no requests";
        }
        List<Long> sorted = nanos.stream().sorted().toList();
        int last = sorted.size() - 1;
        return "p50 %.1f ms, p99 %.1f ms, max %.1f ms of %d requests"
                .formatted(
                        sorted.get(last / 2) / 1e6,
                        sorted.get((int) Math.ceil(last * 0.99)) / 1e6,
                        sorted.get(last) / 1e6,
                        sorted.size());
    }
}
