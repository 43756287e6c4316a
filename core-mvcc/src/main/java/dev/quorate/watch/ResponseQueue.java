/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.model.Events;
import dev.quorate.api.model.WatchResponse;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Pending responses of a stream, bounded in bytes. Thread-safe. Lock order: the lock of the hub before this one.
 *
 * <p>Consecutive responses with the same events, for several watchers of the stream, share one object, which counts
 * once.
 */
final class ResponseQueue {
    /** Estimated overhead of a response in bytes, in addition to its events. */
    private static final int RESPONSE_BYTES = 128;

    private final long bytesMax;
    private final ArrayDeque<WatchResponse> responses = new ArrayDeque<>();
    private long bytes;
    private Events lastAdded = Events.EMPTY;
    private Events lastTaken = Events.EMPTY;
    private boolean closed;

    /** The consumer has found the queue empty, so the next response triggers its callback. */
    private boolean consumerWaiting = true;

    /** A producer has found the queue full, so {@link #take} reports when there is room again. */
    private boolean producerWaiting;

    /**
     * Result of {@link #take}.
     *
     * @param response the response; null if the queue is empty
     * @param hasRoomAgain whether the queue was full and has room now
     */
    record Taken(@Nullable WatchResponse response, boolean hasRoomAgain) {}

    private static final Taken NOTHING = new Taken(null, false);

    ResponseQueue(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Returns whether there is room. If not, {@link #take} reports when there is. */
    synchronized boolean hasRoom() {
        if (bytes < bytesMax || closed) {
            return true;
        }
        producerWaiting = true;
        return false;
    }

    /** Adds a response, even if the queue is full. Returns whether the callback of the consumer is due. */
    synchronized boolean add(WatchResponse response) {
        if (closed) {
            return false;
        }
        responses.add(response);
        bytes += cost(response, lastAdded);
        lastAdded = response.events();
        boolean callbackDue = consumerWaiting;
        consumerWaiting = false;
        return callbackDue;
    }

    /** Takes the first response. */
    synchronized Taken take() {
        WatchResponse response = responses.poll();
        if (response == null) {
            consumerWaiting = true;
            return NOTHING;
        }
        bytes -= cost(response, lastTaken);
        lastTaken = response.events();
        if (responses.isEmpty()) {
            lastTaken = Events.EMPTY;
            lastAdded = Events.EMPTY;
        }
        // Half empty, so that a watcher does not resume for a single response.
        boolean hasRoomAgain = producerWaiting && bytes <= bytesMax / 2;
        if (hasRoomAgain) {
            producerWaiting = false;
        }
        return new Taken(response, hasRoomAgain);
    }

    /** Closes the queue and returns the responses that were in it. */
    synchronized List<WatchResponse> close() {
        closed = true;
        List<WatchResponse> left = List.copyOf(responses);
        responses.clear();
        bytes = 0;
        return left;
    }

    @SuppressWarnings("ReferenceEquality") // compared by identity, because comparing the events would be too slow
    private static long cost(WatchResponse response, Events previous) {
        long cost = RESPONSE_BYTES;
        if (response.events() != previous) {
            for (var event : response.events().encoded()) {
                cost += event.length();
            }
        }
        return cost;
    }
}
