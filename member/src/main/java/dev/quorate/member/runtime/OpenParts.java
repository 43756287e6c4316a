/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.logging.Logs;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Parts of a member that are open. Closes all of them in reverse order, whatever one throws. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class OpenParts implements AutoCloseable {
    private static final Logger LOG = Logs.of(OpenParts.class);
    private static final long HEAP_PAUSE_NANOS = 500_000_000;
    private static final int HEAP_PAUSES_MAX = 60;

    private final Deque<AutoCloseable> parts = new ArrayDeque<>();
    private final Function<String, RuntimeException> failure;
    private final List<Throwable> closeFailures = new ArrayList<>();
    private int heapPauses;
    private boolean closed;

    /** @param failure creates the exception for a part that comes too late, from its message */
    public OpenParts(Function<String, RuntimeException> failure) {
        this.failure = failure;
    }

    /** Takes ownership of a part. If the member was closed during its startup, closes the part and throws. */
    public <T extends AutoCloseable> T own(T part) {
        synchronized (this) {
            if (!closed) {
                parts.push(part);
                return part;
            }
        }
        close(part);
        throw failure.apply("the member was closed during start-up");
    }

    /** Runs a short task unless the parts are closed. No part is closed while it runs. */
    public synchronized void runIfOpen(Runnable task) {
        if (!closed) {
            task.run();
        }
    }

    public synchronized boolean isClosed() {
        return closed;
    }

    /** Returns what the parts have thrown while they closed. */
    public synchronized List<Throwable> closeFailures() {
        return List.copyOf(closeFailures);
    }

    @Override
    public void close() {
        for (AutoCloseable part = nextToClose(); part != null; part = nextToClose()) {
            close(part);
        }
    }

    private synchronized @Nullable AutoCloseable nextToClose() {
        closed = true;
        return parts.poll();
    }

    /** Retries a part that runs out of memory, because its threads may still use the parts that close after it. */
    private void close(AutoCloseable part) {
        while (true) {
            try {
                part.close();
                if (part instanceof OpenParts inner) {
                    inner.closeFailures().forEach(this::record);
                }
                return;
            } catch (Exception | Error e) {
                if (!(e instanceof OutOfMemoryError) || !mayPause()) {
                    report(e);
                    return;
                }
                LockSupport.parkNanos(HEAP_PAUSE_NANOS);
            }
        }
    }

    private synchronized boolean mayPause() {
        return heapPauses++ < HEAP_PAUSES_MAX;
    }

    private synchronized void record(Throwable thrown) {
        closeFailures.add(thrown);
    }

    private void report(Throwable thrown) {
        try {
            record(thrown);
            LOG.atWarn().setCause(thrown).log("failed to close a part of the member");
        } catch (OutOfMemoryError ignored) {
            // The other parts must close even without this report.
        }
    }
}
