/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.memory.WatchMemory;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Builds responses and adds them to the queues of streams. Guarded by the lock of the hub.
 *
 * <p>Callbacks of streams must not run under that lock. They are collected here until the hub has released it.
 */
final class ResponseSender {
    /** Watch id of responses that concern no watcher, or all watchers of a stream. */
    private static final long NO_WATCHER = -1;

    private final LongFunction<ResponseHeader> headers;
    private final long fragmentBytes;
    private final WatchMetrics metrics;
    private final WatchMemory watchMemory;

    /** Streams with a callback that is due when the lock is released. */
    private List<HubStream> available = List.of();

    ResponseSender(
            LongFunction<ResponseHeader> headers,
            WatchSettings settings,
            WatchMetrics metrics,
            WatchMemory watchMemory) {
        this.watchMemory = watchMemory;
        this.headers = headers;
        this.fragmentBytes = settings.fragmentBytes();
        this.metrics = metrics;
    }

    ResponseHeader header(long revision) {
        return headers.apply(revision);
    }

    /** Result of {@link #sendEvents}. */
    enum Outcome {
        SENT,
        /** The queue of the stream is full. */
        QUEUE_FULL,
        /** The memory for all queues is used up. */
        NO_MEMORY
    }

    /** Sends events to a watcher if there is room for them. */
    Outcome sendEvents(Watcher watcher, EventBatches.Batch batch, ResponseHeader header) {
        HubStream stream = watcher.stream;
        if (!stream.queue.hasRoom(batch)) {
            return Outcome.QUEUE_FULL;
        }
        if (batch.holders().get() == 0 && !watchMemory.admits(batch.bytes(), stream.live)) {
            return Outcome.NO_MEMORY;
        }
        if (watcher.fragment && Fragments.FRAME_BYTES_MAX + batch.bytes() >= fragmentBytes) {
            Fragments.split(header, watcher.id, batch, fragmentBytes).forEach(part -> add(stream, part, batch));
        } else if (stream.queue.addEvents(watcher, batch, header)) {
            addAvailable(stream);
        }
        watcher.idle = false;
        metrics.pendingEvents.add(batch.events().size());
        return Outcome.SENT;
    }

    void sendCreated(HubStream stream, long watchId, long revision) {
        add(stream, control(revision, watchId, true, false, ""));
    }

    void sendCanceled(HubStream stream, long watchId, long revision, String reason) {
        add(stream, control(revision, watchId, false, true, reason));
    }

    /** Sends the response to a create request that failed. */
    void sendRejected(HubStream stream, long revision, String cancelReason) {
        add(stream, control(revision, NO_WATCHER, true, true, cancelReason));
    }

    /**
     * Cancels a watcher because the events that it still needs are compacted. The header has no revision, as in etcd.
     */
    void sendCompacted(Watcher watcher, long compactRevision, String reason) {
        add(
                watcher.stream,
                new WatchResponse(
                        headers.apply(0), watcher.id, false, true, compactRevision, reason, false, Events.EMPTY));
    }

    /** Sends a progress notification to one watcher. */
    void sendProgress(Watcher watcher, long revision) {
        add(watcher.stream, Fragments.response(headers.apply(revision), watcher.id, false, Events.EMPTY));
    }

    /** Sends a progress notification that is valid for all watchers of a stream. */
    void sendProgress(HubStream stream, long revision) {
        add(stream, Fragments.response(headers.apply(revision), NO_WATCHER, false, Events.EMPTY));
    }

    private WatchResponse control(long revision, long id, boolean created, boolean canceled, String reason) {
        return new WatchResponse(headers.apply(revision), id, created, canceled, 0, reason, false, Events.EMPTY);
    }

    private void add(HubStream stream, WatchResponse response) {
        add(stream, response, null);
    }

    private void add(HubStream stream, WatchResponse response, EventBatches.@Nullable Batch batch) {
        if (stream.queue.add(response, batch)) {
            addAvailable(stream);
        }
    }

    private void addAvailable(HubStream stream) {
        if (available.isEmpty()) {
            available = new ArrayList<>();
        }
        available.add(stream);
    }

    /** Returns and clears the list of streams with a due callback. */
    List<HubStream> takeAvailable() {
        List<HubStream> taken = available;
        available = List.of();
        return taken;
    }
}
