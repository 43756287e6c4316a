/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.measure;

import com.google.protobuf.ByteString;
import dev.quorate.tests.v3.Call;
import dev.quorate.tests.v3.Connection;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;

/**
 * Requests at a constant rate, whether or not earlier ones were answered. Latency counts from the time at which a
 * request is due, which avoids coordinated omission. Thread-safe.
 */
final class SteadyLoad {
    /** Bounds the memory of a server that cannot keep up. */
    private static final int IN_FLIGHT_MAX = 100_000;

    private final Semaphore inFlight = new Semaphore(IN_FLIGHT_MAX);
    private final AtomicInteger failed = new AtomicInteger();
    private final AtomicLong longestNanos = new AtomicLong();
    private final Thread thread;
    private volatile boolean stopped;

    /**
     * Starts the requests.
     *
     * @param connection connection to the server, used by these requests only
     * @param perSecond number of requests per second
     * @param request returns the request with the given number
     */
    SteadyLoad(Connection connection, int perSecond, IntFunction<Call> request) {
        thread = new Thread(() -> send(connection, perSecond, request), "steady-load");
        thread.start();
    }

    private void send(Connection connection, int perSecond, IntFunction<Call> request) {
        long start = System.nanoTime();
        for (int i = 0; !stopped; i++) {
            long due = start + i * TimeUnit.SECONDS.toNanos(1) / perSecond;
            while (System.nanoTime() < due) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            inFlight.acquireUninterruptibly();
            Call next = request.apply(i);
            ClientCall<ByteString, ByteString> call =
                    connection.start(next.method(), next.headers(), new Measured(due));
            next.messages().forEach(call::sendMessage);
            call.halfClose();
        }
    }

    private final class Measured extends Connection.Listener {
        private final long due;

        Measured(long due) {
            this.due = due;
        }

        @Override
        public void onMessage(ByteString message) {
            // only the time matters
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!status.isOk()) {
                failed.incrementAndGet();
            }
            longestNanos.accumulateAndGet(System.nanoTime() - due, Math::max);
            inFlight.release();
        }
    }

    /** Returns the longest time of a request since the last call, in milliseconds. */
    long takeLongestMillis() {
        return TimeUnit.NANOSECONDS.toMillis(longestNanos.getAndSet(0));
    }

    /** Returns the number of requests that were answered with an error. */
    int failed() {
        return failed.get();
    }

    /** Sends no more requests and waits for the pending responses. */
    void stop() throws InterruptedException {
        stopped = true;
        thread.join();
        inFlight.acquire(IN_FLIGHT_MAX);
    }
}
