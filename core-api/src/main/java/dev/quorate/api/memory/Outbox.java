/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.apiguardian.api.API;

/**
 * Count of the bytes of one stream that are encoded and not yet written to the socket. Confined to the event loop of
 * the stream; {@link Outboxes} reads the volatile fields.
 */
@API(status = API.Status.INTERNAL)
public final class Outbox implements AutoCloseable {
    /** Estimated overhead of a message in the queues of a connection. */
    private static final int MESSAGE_BYTES = 256;

    /** A client gets one more period of grace for each part of this size. */
    private static final int GRACE_BYTES = 4 << 20;

    private final Outboxes all;
    private final Executor loop;
    private final AtomicLong writes = new AtomicLong();
    private Runnable onRoom = () -> {};
    private Runnable onStuck = () -> {};
    private long addedBytes;
    private boolean closed;
    private boolean blocked;
    private boolean waiting;
    private boolean largeUnsent;
    private volatile long unsentBytes;
    private volatile long progressTick;
    private volatile boolean readsLarge;

    Outbox(Outboxes all, Executor loop) {
        this.all = all;
        this.loop = loop;
    }

    /** Sets the action for the time when {@link #tryAdd} should be called again. It runs on the event loop. */
    public void onRoom(Runnable action) {
        onRoom = action;
    }

    /** Sets the action that ends the stream and discards its unsent bytes. It runs on the event loop. */
    public void onStuck(Runnable action) {
        onStuck = action;
    }

    /** Returns whether the client has read enough for a further message. If not, {@link #onRoom} runs later. */
    public boolean hasRoom() {
        long unsent = unsentBytes;
        blocked = unsent > 0 && (unsent >= MemoryShare.SMALL_BYTES || !all.hasRoom(false));
        return !blocked && !closed;
    }

    /** Counts a message that is about to be encoded, and returns true, unless the stream has to wait. */
    public boolean tryAdd(long bytes) {
        if (!hasRoom()) {
            return false;
        }
        boolean large = bytes > MemoryShare.SMALL_BYTES;
        if (bytes > WatchMemory.TINY_BYTES && !all.hasRoom(!large || readsLarge)) {
            waiting = true;
            all.addWaiting(this, !large || readsLarge);
            return false;
        }
        stopWaiting();
        largeUnsent |= large;
        add(bytes);
        return true;
    }

    /** Repeats {@link #tryAdd} until it succeeds, and then completes on the event loop. Thread-safe. */
    public CompletableFuture<Void> whenAdded(long bytes) {
        CompletableFuture<Void> added = new CompletableFuture<>();
        loop.execute(() -> {
            onRoom = () -> {
                if (tryAdd(bytes)) {
                    onRoom = () -> {};
                    added.complete(null);
                }
            };
            onRoom.run();
        });
        return added;
    }

    /** Counts a message that exists already. */
    public void add(long bytes) {
        if (!closed) {
            if (unsentBytes == 0) {
                progressTick = all.ticks();
            }
            addedBytes += MESSAGE_BYTES + bytes;
            setUnsent(unsentBytes + MESSAGE_BYTES + bytes);
        }
    }

    /** Returns the position after the last message, for {@link #written}. */
    public long position() {
        return addedBytes;
    }

    /** Called when all messages up to a position are written to the socket. */
    public void written(long position) {
        long left = addedBytes - position;
        if (closed || left >= unsentBytes) {
            return;
        }
        progressTick = all.ticks();
        writes.incrementAndGet();
        if (largeUnsent && left <= MemoryShare.SMALL_BYTES) {
            largeUnsent = false;
            readsLarge = true;
        }
        setUnsent(left);
        if (blocked) {
            blocked = false;
            onRoom.run();
        }
    }

    private void setUnsent(long bytes) {
        long change = bytes - unsentBytes;
        unsentBytes = bytes;
        all.change(change);
    }

    private void stopWaiting() {
        if (waiting) {
            waiting = false;
            all.removeWaiting(this);
        }
    }

    long writes() {
        return writes.get();
    }

    boolean isStuck(long tick) {
        long unsent = unsentBytes;
        return unsent > 0 && tick - progressTick > Outboxes.GRACE_TICKS * (1 + unsent / GRACE_BYTES);
    }

    /** Lets the stream try again, and then the next waiting one. */
    void resume(Runnable then) {
        loop.execute(() -> {
            try {
                if (!closed) {
                    onRoom.run();
                }
            } finally {
                then.run();
            }
        });
    }

    /** Ends the stream, unless it has written something since it had a number of writes. */
    void end(long writesSeen) {
        loop.execute(() -> {
            if (!closed && writes.get() == writesSeen) {
                close();
                onStuck.run();
            }
        });
    }

    /** Releases all bytes. Called when the connection has written or discarded them. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            stopWaiting();
            all.remove(this);
            setUnsent(0);
        }
    }
}
