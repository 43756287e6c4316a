/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.logging.Logs;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/** Threads that send and receive snapshots, one for each transfer. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class SnapshotThreads {
    private static final Logger LOG = Logs.of(SnapshotThreads.class);
    private static final long STOP_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final InboundMessageFilter filter;
    private final Set<Thread> running = new HashSet<>();
    private boolean closed;

    SnapshotThreads(InboundMessageFilter filter) {
        this.filter = filter;
    }

    /**
     * Starts a thread. An exception of the task is reported as a failure of one connection.
     *
     * @param task the transfer
     * @return false if the transport was closed; the task does not run then
     */
    public synchronized boolean start(String name, Runnable task) {
        if (closed) {
            return false;
        }
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException | Error e) {
                        LOG.error("snapshot transfer failed unexpectedly", e);
                        filter.receiver().connectionFailed(e);
                    } finally {
                        remove(Thread.currentThread());
                    }
                },
                name);
        thread.setDaemon(true);
        running.add(thread);
        thread.start();
        return true;
    }

    private synchronized void remove(Thread thread) {
        running.remove(thread);
        notifyAll();
    }

    /** Rejects new tasks. */
    synchronized void close() {
        closed = true;
    }

    /** Waits until all threads but the calling one have ended, for at most five seconds. */
    public synchronized void awaitEnd() {
        long startNanos = Nanos.now();
        while (running.stream().anyMatch(thread -> thread != Thread.currentThread())) {
            long leftMillis = TimeUnit.NANOSECONDS.toMillis(STOP_NANOS_MAX - Nanos.since(startNanos));
            if (leftMillis <= 0) {
                LOG.warn("a snapshot transfer is still running after the peer transport was closed");
                return;
            }
            try {
                wait(leftMillis);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }
}
