/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.log.Logs;
import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;

/** Parts of a member that are open. Closes them in reverse order. Thread-safe. */
final class OpenParts implements AutoCloseable {
    private static final Logger LOG = Logs.of(OpenParts.class);

    private final Deque<AutoCloseable> parts = new ArrayDeque<>();
    private boolean closed;

    /**
     * Takes ownership of a part.
     *
     * @throws BootException if the member was closed during its start; the part is closed then
     */
    <T extends AutoCloseable> T own(T part) {
        synchronized (this) {
            if (!closed) {
                parts.push(part);
                return part;
            }
        }
        close(part);
        throw new BootException("the member was closed during start-up");
    }

    synchronized boolean isClosed() {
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
