/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.WatchMemory;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * Memory of the watch responses that are arriving from the members. gRPC cannot pause within a message, so a stream
 * whose response does not fit is closed. It is opened again when it has a <em>turn</em>, with which it receives one
 * response of any size. Thread-safe.
 */
final class UpstreamWatchMemory {
    static final int TURNS = 4;

    /** Streams that read history leave the other turns to live ones. */
    static final int HISTORY_TURNS = 2;

    /** Ticks without a byte after which a turn ends, so that a member that hangs does not keep it. */
    static final int SILENT_TICKS_MAX = 5;

    /** Stream of a watcher at a member. */
    interface Stream {
        /** Returns whether it has reached the revision that was current at its start. */
        boolean isLive();

        /** Replaces the call with a new one, which begins with the first missing event. */
        void open();
    }

    private final MemoryShare share;
    private final Executor executor;
    private final Map<Stream, Long> arriving = new HashMap<>(); // guarded by this, like the fields below
    private final Map<Stream, Integer> turns = new HashMap<>(); // with the ticks since the last byte
    private final Set<Stream> waitingLive = new LinkedHashSet<>();
    private final Set<Stream> waitingHistory = new LinkedHashSet<>();
    private long arrivingBytes;

    /**
     * Starts without responses.
     *
     * @param executor opens streams again, outside all locks
     */
    UpstreamWatchMemory(MemoryShare share, Executor executor) {
        this.share = share;
        this.executor = executor;
    }

    /** Counts a further part of a response. If it returns false, the stream must close its call and wait. */
    synchronized boolean admit(Stream stream, long bytes) {
        long responseBytes = arriving.merge(stream, bytes, Long::sum);
        arrivingBytes += bytes;
        share.take(bytes);
        long ceilingBytes = share.limitBytes() / (responseBytes > MemoryShare.SMALL_BYTES ? 8 : 4);
        boolean fits = responseBytes <= WatchMemory.TINY_BYTES || arrivingBytes <= ceilingBytes;
        if (turns.containsKey(stream) || (!fits && hasTurnFor(stream.isLive()))) {
            turns.put(stream, 0);
        } else if (!fits) {
            share.countRefusal();
            discard(stream);
            enqueue(stream);
            return false;
        }
        return true;
    }

    /** Releases the bytes of the current response of a stream, which keeps its turn. */
    synchronized void discard(Stream stream) {
        Long bytes = arriving.remove(stream);
        if (bytes != null) {
            arrivingBytes -= bytes;
            share.release(bytes);
        }
    }

    /** Releases the bytes, the turn and the place in the queue of a stream. */
    synchronized void release(Stream stream) {
        discard(stream);
        waitingLive.remove(stream);
        waitingHistory.remove(stream);
        if (turns.remove(stream) != null) {
            giveTurns();
        }
    }

    /** Ends the turns that have been silent for too long. Their streams need a new one if their response goes on. */
    synchronized void tick() {
        turns.replaceAll((stream, ticks) -> ticks + 1);
        turns.values().removeIf(ticks -> ticks > SILENT_TICKS_MAX);
        giveTurns();
    }

    private boolean hasTurnFor(boolean live) {
        return turns.size() < (live ? TURNS : HISTORY_TURNS);
    }

    private void enqueue(Stream stream) {
        (stream.isLive() ? waitingLive : waitingHistory).add(stream);
    }

    private void giveTurns() {
        for (boolean live : List.of(true, false)) {
            Set<Stream> waiting = live ? waitingLive : waitingHistory;
            while (!waiting.isEmpty() && hasTurnFor(live)) {
                Stream next = waiting.iterator().next();
                waiting.remove(next);
                turns.put(next, 0);
                executor.execute(next::open);
            }
        }
    }
}
