/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import java.util.concurrent.atomic.AtomicLong;
import org.apiguardian.api.API;

/**
 * Memory of the queues of all watch streams of a member or proxy. The fuller it is, the fewer kinds of events it
 * admits, so that streams that are not read leave room for readers. Each limit can be exceeded by one response.
 * Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class WatchMemory {
    /** Size up to which a response always fits into an empty queue or {@link Outbox}. */
    public static final int TINY_BYTES = 2 << 10;

    /** Estimated size of a watcher without its keys. */
    public static final int WATCHER_BYTES = 512;

    /** Number of watchers of a stream that may use the whole share for connections. */
    private static final int FIRST_WATCHERS = 8;

    private final MemoryShare share;
    private final MemoryShare connections;
    private final long eighthBytes;
    private final AtomicLong heldBytes = new AtomicLong();

    /** Uses the shares of a budget for watches and for connections. */
    public WatchMemory(MemoryBudget budget) {
        share = budget.share(MemoryBudget.Use.WATCHES);
        connections = budget.share(MemoryBudget.Use.CONNECTIONS);
        eighthBytes = share.limitBytes() / 8;
    }

    /** Returns whether a queue that already has a size may grow. If not, its own reader has to make room. */
    public boolean mayGrow(long queuedBytes, long bytes) {
        long held = heldBytes.get();
        return queuedBytes == 0
                || held + bytes <= eighthBytes
                || (queuedBytes < MemoryShare.SMALL_BYTES && held < 2 * eighthBytes)
                || queuedBytes + bytes <= TINY_BYTES;
    }

    /**
     * Returns whether there is room for further events, and counts a refusal if not.
     *
     * @param bytes size of the events
     * @param preferred whether their stream is known to keep up
     */
    public boolean admits(long bytes, boolean preferred) {
        if (bytes <= TINY_BYTES
                || (bytes <= MemoryShare.SMALL_BYTES ? heldBytes.get() < 5 * eighthBytes : hasRoom(preferred))) {
            return true;
        }
        share.countRefusal();
        return false;
    }

    /** Returns whether there is room for events of any size. */
    public boolean hasRoom(boolean preferred) {
        return heldBytes.get() < (preferred ? 4 : 2) * eighthBytes;
    }

    /** Counts bytes that were added to a queue. */
    public void take(long bytes) {
        heldBytes.addAndGet(bytes);
        share.take(bytes);
    }

    /** Counts bytes that have left a queue. */
    public void release(long bytes) {
        take(-bytes);
    }

    /**
     * Takes memory for the state of a watcher. A stream with many watchers or long keys gets only half of the share.
     *
     * @param keyBytes size of the keys of its range
     * @param others number of other watchers of its stream
     * @return the bytes to pass to {@link #removeWatcher}; 0 if there is no room
     */
    public long tryAddWatcher(long keyBytes, int others) {
        long bytes = WATCHER_BYTES + keyBytes + (others == 0 ? TINY_BYTES : 0);
        boolean modest = others < FIRST_WATCHERS && keyBytes <= TINY_BYTES;
        return connections.tryTake(bytes, connections.limitBytes() / (modest ? 1 : 2)) ? bytes : 0;
    }

    /** Releases the memory of a watcher. */
    public void removeWatcher(long bytes) {
        connections.release(bytes);
    }
}
