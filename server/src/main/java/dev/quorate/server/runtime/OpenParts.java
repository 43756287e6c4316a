/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.runtime;

import dev.quorate.log.Logs;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/** Parts of a member that are open. Closes them in reverse order. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class OpenParts implements AutoCloseable {
    private static final Logger LOG = Logs.of(OpenParts.class);

    private final Deque<AutoCloseable> parts = new ArrayDeque<>();
    private final Function<String, RuntimeException> failure;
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

    @Override
    public void close() {
        Deque<AutoCloseable> open;
        synchronized (this) {
            closed = true;
            open = new ArrayDeque<>(parts);
            parts.clear();
        }
        open.forEach(OpenParts::close);
    }

    private static void close(AutoCloseable part) {
        try {
            part.close();
        } catch (Exception e) {
            LOG.atWarn().setCause(e).log("failed to close a part of the member");
        }
    }
}
