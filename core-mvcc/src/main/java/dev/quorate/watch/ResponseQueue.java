/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.memory.QueueRoom;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.watch.EventBatches.Batch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Pending responses of a stream, bounded in bytes. Thread-safe. Lock order: the lock of the hub before this one.
 *
 * <p>Consecutive responses with the same events, for several watchers of the stream, share one batch, which counts
 * once. In the {@link QueueRoom}, a batch counts once for all streams.
 */
final class ResponseQueue {
    /** Estimated overhead of a response in bytes, in addition to its events. */
    private static final int RESPONSE_BYTES = 128;

    private final long bytesMax;
    private final QueueRoom room;
    private final ArrayDeque<Entry> entries = new ArrayDeque<>();
    private long bytes;
    private boolean closed;

    /** The consumer has found the queue empty, so the next response triggers its callback. */
    private boolean consumerWaiting = true;

    /** Size at which {@link #take} reports that there is room again; -1 unless a producer has found the queue full. */
    private long resumeBytes = -1;

    /**
     * Result of {@link #take}.
     *
     * @param response the response; null if the queue is empty
     * @param hasRoomAgain whether the queue was full and has room now
     */
    record Taken(@Nullable WatchResponse response, boolean hasRoomAgain) {}

    private record Entry(WatchResponse response, @Nullable Batch batch) {}

    private static final Taken NOTHING = new Taken(null, false);

    ResponseQueue(long bytesMax, QueueRoom room) {
        this.bytesMax = bytesMax;
        this.room = room;
    }

    /** Returns whether there is room for a response without events. If not, {@link #take} reports when there is. */
    boolean hasRoom() {
        return hasRoom(null);
    }

    /** Returns whether there is room for a batch. If not, {@link #take} reports when there is. */
    synchronized boolean hasRoom(@Nullable Batch batch) {
        boolean repeated = batch != null && isIn(entries.peekLast(), batch);
        long own = repeated ? bytes - Objects.requireNonNull(batch).bytes() : bytes;
        long added = RESPONSE_BYTES + (batch == null || repeated ? 0 : batch.bytes());
        if (closed || (own < bytesMax && room.mayGrow(own, added))) {
            return true;
        }
        // Half empty, so that a watcher does not resume for a single response.
        resumeBytes = Math.min(bytes, bytesMax) / 2;
        return false;
    }

    /**
     * Adds a response, even if the queue is full.
     *
     * @param batch contains the events of the response; null if it has none
     * @return whether the callback of the consumer is due
     */
    synchronized boolean add(WatchResponse response, @Nullable Batch batch) {
        if (closed) {
            return false;
        }
        long taken = RESPONSE_BYTES;
        bytes += RESPONSE_BYTES;
        if (batch != null && !isIn(entries.peekLast(), batch)) {
            bytes += batch.bytes();
            taken += batch.holders().getAndIncrement() == 0 ? batch.bytes() : 0;
        }
        room.take(taken);
        entries.add(new Entry(response, batch));
        boolean callbackDue = consumerWaiting;
        consumerWaiting = false;
        return callbackDue;
    }

    /** Returns the size of the first response; 0 if there is none. */
    synchronized long nextBytes() {
        Entry first = entries.peek();
        return first == null ? 0 : WatchMessages.sizeMax(first.response);
    }

    /** Takes the first response. */
    synchronized Taken take() {
        if (entries.isEmpty()) {
            consumerWaiting = true;
            return NOTHING;
        }
        WatchResponse response = removeFirst();
        boolean hasRoomAgain = bytes <= resumeBytes;
        if (hasRoomAgain) {
            resumeBytes = -1;
        }
        return new Taken(response, hasRoomAgain);
    }

    private WatchResponse removeFirst() {
        Entry entry = entries.remove();
        Batch batch = entry.batch;
        long released = RESPONSE_BYTES;
        bytes -= RESPONSE_BYTES;
        if (batch != null && !isIn(entries.peek(), batch)) {
            bytes -= batch.bytes();
            released += batch.holders().decrementAndGet() == 0 ? batch.bytes() : 0;
        }
        room.release(released);
        return entry.response;
    }

    /** Closes the queue and returns the responses that were in it. */
    synchronized List<WatchResponse> close() {
        closed = true;
        List<WatchResponse> left = new ArrayList<>();
        while (!entries.isEmpty()) {
            left.add(removeFirst());
        }
        return left;
    }

    @SuppressWarnings("ReferenceEquality") // compared by identity, because comparing the events would be too slow
    private static boolean isIn(@Nullable Entry entry, Batch batch) {
        return entry != null && entry.batch == batch;
    }
}
