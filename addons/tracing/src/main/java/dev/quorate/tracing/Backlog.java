/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tracing;

import io.opentelemetry.api.trace.Span;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Limits the spans that wait for the collector, and logs when losses begin and when they end. Thread-safe. */
final class Backlog {
    static final int SPANS_MAX = 4096;

    /** Time from one warning to the next, at least: a collector at its limit fails and recovers all the time. */
    static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Semaphore room = new Semaphore(SPANS_MAX);
    private final AtomicLong overflow = new AtomicLong();
    private final String address;
    private final Logger log;
    private final LongSupplier clock;
    private long nextWarningNanos; // guarded by this, like the fields below
    private long lost;
    private String cause = "";
    private boolean warned;

    Backlog(String address, Logger log, LongSupplier clock) {
        this.address = address;
        this.log = log;
        this.clock = clock;
        nextWarningNanos = clock.getAsLong();
    }

    /** Ends a span, which queues it, or drops it if there is no room. Never blocks. */
    void end(Span span) {
        if (room.tryAcquire()) {
            span.end();
        } else {
            overflow.incrementAndGet();
        }
    }

    /** Called after each export, with the cause of its failure if it has failed. */
    synchronized void exported(int spans, @Nullable String failure) {
        room.release(spans);
        long dropped = overflow.getAndSet(0) + (failure == null ? 0 : spans);
        lost += dropped;
        if (dropped > 0) {
            cause = failure == null ? "spans arise faster than the collector takes them" : failure;
        }
        if (!warned && lost > 0 && clock.getAsLong() - nextWarningNanos >= 0) {
            warned = true;
            nextWarningNanos = clock.getAsLong() + PAUSE_NANOS;
            log.atWarn()
                    .addKeyValue("address", address)
                    .addKeyValue("error", cause)
                    .log("dropping spans; check that the collector at --distributed-tracing-address runs and takes"
                            + " OTLP over gRPC without TLS, or sample fewer calls if it is too slow");
        } else if (warned && dropped == 0) {
            warned = false;
            log.atInfo().addKeyValue("dropped-spans", lost).log("the tracing collector receives all spans again");
            lost = 0;
        }
    }

    /** Logs the losses that no line has counted, which include the spans that still wait. */
    synchronized void close() {
        long unsent = lost + overflow.get() + SPANS_MAX - room.availablePermits();
        if (unsent > 0) {
            log.atWarn()
                    .addKeyValue("address", address)
                    .addKeyValue("dropped-spans", unsent)
                    .log("stopped tracing, and the collector has not received all spans");
        }
    }
}
