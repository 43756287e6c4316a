/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The watchers of one client stream, and the queue of their responses. Created by {@link WatchHub#open}.
 *
 * <p>Thread-safe. {@link #create}, {@link #cancel}, {@link #reject}, {@link #requestProgress} and {@link #close} take
 * the lock of the hub, which is never held during I/O. {@link #poll} takes only the lock of the queue.
 */
@API(status = API.Status.INTERNAL)
public final class HubStream implements WatchStream {
    private final StreamOperations operations;

    final Runnable onAvailable;
    final ResponseQueue queue;
    final Caller caller;

    /** Position in the order in which the streams were opened. */
    final long number;

    // All other fields are guarded by the lock of the hub.

    /** Watchers by id, including those in state {@code COMPACTED}. */
    final Map<Long, Watcher> watchers = new LinkedHashMap<>();

    /** Watchers that wait for room in the queue. */
    final Set<Watcher> parked = new LinkedHashSet<>();

    /** Whether one of its watchers has been synced while its range changed. Such streams get memory first. */
    boolean live;

    private long nextId;

    /** Interval of progress notifications. */
    final long progressIntervalNanos;

    /** Time of the next progress notification; valid once {@link #progressDueSet}, from the first tick on. */
    long progressDueNanos;

    boolean progressDueSet;

    /** Number of progress requests that wait until the hub has delivered {@link #progressRevision}. */
    int progressRequests;

    long progressRevision;
    boolean closed;

    HubStream(
            StreamOperations operations,
            Runnable onAvailable,
            ResponseQueue queue,
            Caller caller,
            long number,
            long progressIntervalNanos) {
        this.caller = caller;
        this.number = number;
        this.operations = operations;
        this.onAvailable = onAvailable;
        this.queue = queue;
        this.progressIntervalNanos = progressIntervalNanos;
    }

    /** Returns an unused id, for a create request without one. */
    long takeId() {
        while (watchers.containsKey(nextId)) {
            nextId++;
        }
        return nextId++;
    }

    @Override
    public void create(WatchCreateRequest request) {
        operations.create(this, request);
    }

    /**
     * Sends the response to a create request that was refused before it reached the hub: watch id -1, created and
     * canceled.
     */
    public void reject(String cancelReason) {
        operations.reject(this, cancelReason);
    }

    @Override
    public void cancel(long watchId) {
        operations.cancel(this, watchId);
    }

    @Override
    public void requestProgress() {
        operations.requestProgress(this);
    }

    @Override
    public @Nullable WatchResponse poll() {
        ResponseQueue.Taken taken = queue.take();
        if (taken.response() != null) {
            operations.taken(this, taken.response(), taken.hasRoomAgain());
        }
        return taken.response();
    }

    @Override
    public long nextBytes() {
        return queue.nextBytes();
    }

    @Override
    public long pauseNanos(long nowNanos) {
        return queue.pauseNanos(nowNanos);
    }

    @Override
    public void close() {
        operations.close(this);
    }
}
