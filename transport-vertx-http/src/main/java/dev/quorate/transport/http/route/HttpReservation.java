/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.memory.RequestMemory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.apiguardian.api.API;

/**
 * Reservation in the share for requests, for the head, the body or one message of an HTTP request. Not thread-safe, but
 * may be passed between threads.
 */
@API(status = API.Status.INTERNAL)
public final class HttpReservation extends RequestMemory.Reservation {
    private final Executor loop;
    private final Runnable onDisplaced;
    private final CompletableFuture<Void> granted = new CompletableFuture<>();
    private long heldBytes;

    /**
     * Creates an empty reservation.
     *
     * @param memory memory of all requests
     * @param loop runs the callbacks
     * @param onDisplaced ends the request, after it has lost its reservation to another one
     */
    public HttpReservation(RequestMemory memory, Executor loop, Runnable onDisplaced) {
        super(memory);
        this.loop = loop;
        this.onDisplaced = onDisplaced;
    }

    /** Returns the failure of a request that has no room. */
    public static EtcdException refusal() {
        return new EtcdException(StatusCode.RESOURCE_EXHAUSTED, "etcdserver: too many requests");
    }

    /**
     * Queues for the memory that a large body will need. Called at most once.
     *
     * @return completes when the body may be read, and never if the reservation is closed before
     */
    public CompletableFuture<Void> expect(long totalBytes) {
        if (totalBytes <= Math.max(heldBytes, RequestMemory.MEDIUM_BYTES)) {
            return CompletableFuture.completedFuture(null);
        }
        long more = totalBytes - heldBytes;
        heldBytes = totalBytes;
        await(more);
        return granted;
    }

    /** Grows to at least a size, and returns whether there is room. */
    public boolean cover(long totalBytes) {
        if (totalBytes > heldBytes && !grow(totalBytes - heldBytes)) {
            return false;
        }
        heldBytes = Math.max(heldBytes, totalBytes);
        return true;
    }

    /** Grows or shrinks to a size, and returns whether there is room. */
    public boolean resize(long totalBytes) {
        if (totalBytes < heldBytes) {
            shrink(heldBytes - totalBytes);
            heldBytes = totalBytes;
        }
        return cover(totalBytes);
    }

    @Override
    protected void admitted() {
        schedule(() -> granted.complete(null));
    }

    @Override
    protected void displaced() {
        schedule(onDisplaced);
    }

    private void schedule(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            // the request has ended with its event loop
        }
    }
}
