/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.measure;

import dev.quorate.tests.v3.PendingCall;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;

/** Clients that each send a request as soon as their previous one was answered. Thread-safe. */
final class ClosedLoop {
    private final int clients;
    private final IntFunction<PendingCall> request;
    private final AtomicInteger sent = new AtomicInteger();
    private final Queue<Long> nanos = new ConcurrentLinkedQueue<>();
    private long startNanos;
    private volatile boolean stopped;

    /**
     * Creates the clients.
     *
     * @param clients number of clients
     * @param request sends the request with the given number
     */
    ClosedLoop(int clients, IntFunction<PendingCall> request) {
        this.clients = clients;
        this.request = request;
    }

    /**
     * Outcome of a run.
     *
     * @param sortedNanos time of each request
     * @param seconds duration of the run
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Result(long[] sortedNanos, double seconds) {
        int count() {
            return sortedNanos.length;
        }

        double perSecond() {
            return count() / seconds;
        }

        double percentileMillis(int percent) {
            return count() == 0 ? Double.NaN : sortedNanos[(int) ((long) count() * percent / 100)] / 1e6;
        }
    }

    void start() {
        startNanos = System.nanoTime();
        for (int i = 0; i < clients; i++) {
            next();
        }
    }

    private void next() {
        long start = System.nanoTime();
        request.apply(sent.getAndIncrement()).result().thenRunAsync(() -> {
            if (!stopped) {
                nanos.add(System.nanoTime() - start);
                next();
            }
        });
    }

    Result stop() {
        stopped = true;
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        return new Result(nanos.stream().mapToLong(Long::longValue).sorted().toArray(), seconds);
    }
}
