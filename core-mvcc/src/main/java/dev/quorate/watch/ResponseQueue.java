/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.WatchMemory;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.ResponseHeader;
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
 * <p>A batch that is added for several watchers of the stream in a row counts once. In the {@link WatchMemory}, a batch
 * counts once for all streams.
 *
 * <p><b>Joining.</b> While the consumer is behind, a batch joins the last pending response of its watcher, which then
 * gets the later header. The events thereby overtake those of other watchers, but no other kind of response: a client
 * that received a progress notification after later events would resume too early.
 */
final class ResponseQueue {
    /** Estimated overhead of a response in bytes, in addition to its events. */
    private static final int RESPONSE_BYTES = 128;

    /** Estimated overhead of a batch that joins a response. */
    private static final int JOIN_BYTES = 8;

    /** Estimated overhead of a batch in a queue. */
    private static final int PART_BYTES = 64;

    /** Limit for the events of a joined response. It stays small in terms of the memory budget. */
    private static final long JOINED_BYTES_MAX = MemoryShare.SMALL_BYTES / 2;

    private final WatchSettings settings;
    private final long joinedBytesMax;
    private final WatchMemory watchMemory;
    private final ArrayDeque<Entry> entries = new ArrayDeque<>();
    private final Pace pace = new Pace();
    private long bytes;
    private boolean closed;

    /** The batch that was added last, while a response contains it. */
    private @Nullable Part lastPart;

    /** Number of responses so far that events must not overtake. */
    private long barriers;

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

    private static final Taken NOTHING = new Taken(null, false);

    /** A batch, and the number of pending responses that contain it. */
    private static final class Part {
        final Batch batch;
        int responses;

        Part(Batch batch) {
            this.batch = batch;
        }
    }

    /** A pending response. Guarded by the lock of its queue. */
    static final class Entry {
        private final long watchId;
        private final long barriersBefore;
        private ResponseHeader header;
        private List<Part> parts = List.of();
        private long eventBytes;
        private int revisions;

        /** Null while batches may join, and after the entry has left the queue. */
        private @Nullable WatchResponse response;

        private Entry(long watchId, ResponseHeader header, long barriersBefore) {
            this.watchId = watchId;
            this.header = header;
            this.barriersBefore = barriersBefore;
        }

        private boolean isOpen() {
            return response == null && !parts.isEmpty();
        }

        private void add(Part part) {
            if (parts.isEmpty()) {
                parts = List.of(part);
            } else {
                parts = parts.size() == 1 ? new ArrayList<>(parts) : parts;
                parts.add(part);
            }
            eventBytes += part.batch.bytes();
            revisions += part.batch.revisions();
        }

        /** Returns the response. No batch can join it afterwards. */
        private WatchResponse seal() {
            if (response == null) {
                response = Fragments.response(header, watchId, false, events());
            }
            return response;
        }

        private Events events() {
            if (parts.size() == 1) {
                return parts.get(0).batch.events();
            }
            List<Bytes> joined = new ArrayList<>(parts.size());
            for (Part part : parts) {
                List<Bytes> events = part.batch.events().encoded();
                for (int i = 0; i < events.size(); i++) {
                    joined.add(events.get(i));
                }
            }
            return Events.ofEncoded(joined);
        }
    }

    ResponseQueue(WatchSettings settings, WatchMemory watchMemory) {
        this.settings = settings;
        this.joinedBytesMax = Math.min(JOINED_BYTES_MAX, settings.fragmentBytes() - Fragments.FRAME_BYTES_MAX);
        this.watchMemory = watchMemory;
    }

    /** Returns whether there is room for a response without events. If not, {@link #take} reports when there is. */
    boolean hasRoom() {
        return hasRoom(null);
    }

    /** Returns whether there is room for a batch. If not, {@link #take} reports when there is. */
    synchronized boolean hasRoom(@Nullable Batch batch) {
        boolean repeated = batch != null && isLast(batch);
        long own = repeated ? bytes - Objects.requireNonNull(batch).bytes() : bytes;
        long added = RESPONSE_BYTES + (batch == null || repeated ? 0 : batch.bytes());
        if (closed || (own < settings.queueBytesMax() && watchMemory.mayGrow(own, added))) {
            return true;
        }
        // Half empty, so that a watcher does not resume for a single response.
        resumeBytes = Math.min(bytes, settings.queueBytesMax()) / 2;
        return false;
    }

    /**
     * Adds a response that later events neither join nor overtake, even if the queue is full.
     *
     * @param batch contains the events of the response; null if it has none
     * @return whether the callback of the consumer is due
     */
    synchronized boolean add(WatchResponse response, @Nullable Batch batch) {
        if (closed) {
            return false;
        }
        Entry entry = new Entry(response.watchId(), response.header(), barriers++);
        entry.response = response;
        return append(entry, batch);
    }

    /**
     * Adds the events of a watcher, even if the queue is full. They join its last response, or start a new one.
     *
     * @return whether the callback of the consumer is due
     */
    synchronized boolean addEvents(Watcher watcher, Batch batch, ResponseHeader header) {
        if (closed) {
            return false;
        }
        Entry last = watcher.lastEntry;
        if (last != null && mayJoin(last, batch)) {
            last.header = header;
            count(last, batch, JOIN_BYTES);
            return false;
        }
        Entry entry = new Entry(watcher.id, header, barriers);
        watcher.lastEntry = entry;
        return append(entry, batch);
    }

    private boolean mayJoin(Entry entry, Batch batch) {
        return entries.size() >= settings.joinFromResponses()
                && entry.isOpen()
                && entry.barriersBefore == barriers
                && entry.eventBytes + batch.bytes() < joinedBytesMax
                && entry.revisions + batch.revisions() <= settings.batchRevisionsMax();
    }

    private boolean append(Entry entry, @Nullable Batch batch) {
        count(entry, batch, RESPONSE_BYTES);
        entries.add(entry);
        boolean callbackDue = consumerWaiting;
        consumerWaiting = false;
        return callbackDue;
    }

    /** Adds a batch to an entry, and counts the memory. */
    private void count(Entry entry, @Nullable Batch batch, int overheadBytes) {
        long taken = overheadBytes;
        bytes += overheadBytes;
        if (batch != null) {
            if (!isLast(batch)) {
                lastPart = new Part(batch);
                bytes += batch.bytes();
                taken += PART_BYTES + (batch.holders().getAndIncrement() == 0 ? batch.bytes() : 0);
            }
            Part part = Objects.requireNonNull(lastPart);
            part.responses++;
            entry.add(part);
        }
        watchMemory.take(taken);
    }

    /** Returns how long the consumer should wait, so that more batches join the pending responses. */
    synchronized long pauseNanos(long nowNanos) {
        return pace.pauseNanos(nowNanos, entries.size(), resumeBytes >= 0 || bytes > settings.queueBytesMax() / 2);
    }

    /** Returns the size of the first response, which no longer grows; 0 if there is none. */
    synchronized long nextBytes() {
        Entry first = entries.peek();
        return first == null ? 0 : WatchMessages.sizeMax(first.seal());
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
        WatchResponse response = entry.seal();
        pace.taken(entry.parts.size());
        long released = RESPONSE_BYTES + (long) JOIN_BYTES * Math.max(0, entry.parts.size() - 1);
        bytes -= released;
        for (Part part : entry.parts) {
            if (--part.responses == 0) {
                Batch batch = part.batch;
                bytes -= batch.bytes();
                released += PART_BYTES + (batch.holders().decrementAndGet() == 0 ? batch.bytes() : 0);
                lastPart = part.equals(lastPart) ? null : lastPart;
            }
        }
        watchMemory.release(released);
        // The watcher still refers to the entry, and must not keep the events in memory.
        entry.parts = List.of();
        entry.response = null;
        return response;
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
    private boolean isLast(Batch batch) {
        return lastPart != null && lastPart.batch == batch;
    }
}
