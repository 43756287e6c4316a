/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import dev.quorate.logging.Logs;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes to a standard stream on a thread of its own, because a full pipe would block Raft's threads. The caller waits
 * for its line, which an exit would otherwise lose. Once a line has taken {@value #WAIT_MILLIS} ms, callers stop
 * waiting until the writer has caught up, and lines beyond {@value #PENDING_BYTES_MAX} bytes are dropped. Thread-safe.
 */
final class PipeAppender extends ConsoleAppender<ILoggingEvent> {
    static final int PENDING_BYTES_MAX = 1 << 20;
    private static final long WAIT_MILLIS = 500;

    private final AtomicLong pendingBytes = new AtomicLong();
    private final AtomicLong dropped = new AtomicLong();
    private final ExecutorService writer = Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "quorate-log");
        thread.setDaemon(true);
        return thread;
    });
    private volatile boolean stalled;

    @Override
    protected void subAppend(ILoggingEvent event) {
        if (stalled && pendingBytes.get() > PENDING_BYTES_MAX) {
            dropped.incrementAndGet();
            return;
        }
        byte[] line = getEncoder().encode(event);
        pendingBytes.addAndGet(line.length);
        try {
            var written = writer.submit(() -> write(line));
            if (!stalled) {
                written.get(WAIT_MILLIS, TimeUnit.MILLISECONDS);
            }
        } catch (TimeoutException | ExecutionException e) {
            stalled = true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void write(byte[] line) {
        try {
            getOutputStream().write(line);
            getOutputStream().flush();
        } catch (IOException e) {
            addError("cannot write the server log", e);
        }
        long remaining = pendingBytes.addAndGet(-line.length);
        if (remaining < PENDING_BYTES_MAX / 2 && dropped.get() > 0) { // still stalled, so it does not wait for itself
            Logs.of(PipeAppender.class)
                    .atWarn()
                    .addKeyValue("lines", dropped.getAndSet(0))
                    .log("lines of the server log were dropped");
        } else if (remaining == 0) {
            stalled = false;
        }
    }
}
