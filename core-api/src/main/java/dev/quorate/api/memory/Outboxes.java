/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apiguardian.api.API;

/**
 * Unsent bytes of all long-lived streams of a transport. Streams wait while there are too many. Once something has been
 * refused for lack of room in the share, the streams whose clients do not read are ended. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Outboxes {
    /** Interval of ticks, which measure how long a client has not read. */
    public static final int TICK_MILLIS = 100;

    static final int GRACE_TICKS = 10;

    /** Number of waiting streams that are never ended. */
    private static final int WAITING_KEPT = 8;

    private final MemoryShare share;
    private final Executor nextTick;
    private final long eighthBytes;
    private final Set<Outbox> open = ConcurrentHashMap.newKeySet();
    private final AtomicLong unsentBytes = new AtomicLong();
    private final AtomicLong ticks = new AtomicLong();
    private final AtomicBoolean ticking = new AtomicBoolean();
    private volatile boolean anyWaiting;

    // Guarded by this object.
    private final Map<Outbox, Turn> turns = new HashMap<>();
    private final NavigableSet<Turn> order = new TreeSet<>(Comparator.comparing((Turn turn) -> !turn.preferred)
            .thenComparingLong(turn -> turn.preferred ? 0 : -turn.writes)
            .thenComparingLong(Turn::number));
    private long turnsGiven;
    private boolean resuming;
    private long refusalsSeen;

    /** Place of a waiting stream. Preferred ones come first, then those whose clients have read most often. */
    private record Turn(Outbox outbox, boolean preferred, long writes, long number, long tick) {}

    /**
     * Creates an empty set.
     *
     * @param share counts the bytes
     * @param nextTick runs a task after {@link #TICK_MILLIS}; used only while there are unsent bytes
     */
    public Outboxes(MemoryShare share, Executor nextTick) {
        this.share = share;
        this.nextTick = nextTick;
        this.eighthBytes = share.limitBytes() / 8;
    }

    /** Returns the outbox for a new stream that runs on an event loop. The caller must close it. */
    public Outbox open(Executor loop) {
        Outbox outbox = new Outbox(this, loop);
        open.add(outbox);
        return outbox;
    }

    void remove(Outbox outbox) {
        open.remove(outbox);
    }

    long ticks() {
        return ticks.get();
    }

    boolean hasRoom(boolean preferred) {
        return unsentBytes.get() < (preferred ? 3 : 1) * eighthBytes;
    }

    void change(long bytes) {
        unsentBytes.addAndGet(bytes);
        share.take(bytes);
        if (bytes > 0) {
            startTicks();
        } else if (anyWaiting) {
            resumeNext();
        }
    }

    private void startTicks() {
        if (!ticking.get() && ticking.compareAndSet(false, true)) {
            nextTick.execute(this::tick);
        }
    }

    void addWaiting(Outbox outbox, boolean preferred) {
        share.countRefusal();
        synchronized (this) {
            turns.computeIfAbsent(outbox, first -> {
                Turn turn = new Turn(outbox, preferred, outbox.writes(), turnsGiven++, ticks());
                order.add(turn);
                return turn;
            });
            anyWaiting = true;
        }
        resumeNext(); // another thread may have made room meanwhile
    }

    synchronized void removeWaiting(Outbox outbox) {
        Turn turn = turns.remove(outbox);
        if (turn != null) {
            order.remove(turn);
        }
        anyWaiting = !order.isEmpty();
    }

    /** Resumes one stream at a time, because each may use up the room. */
    private void resumeNext() {
        Outbox next;
        synchronized (this) {
            if (resuming || order.isEmpty() || !hasRoom(order.first().preferred)) {
                return;
            }
            resuming = true;
            next = order.first().outbox;
            removeWaiting(next);
        }
        next.resume(() -> {
            synchronized (this) {
                resuming = false;
            }
            resumeNext();
        });
    }

    private void tick() {
        long tick = ticks.incrementAndGet();
        ticking.set(false);
        if (unsentBytes.get() > 0) {
            startTicks();
        }
        if (isShort() && endStuck(tick)) {
            endWaiting(tick);
        }
    }

    /** Returns whether there was a refusal since the share was last nearly empty. */
    private synchronized boolean isShort() {
        long refusals = share.refusals();
        if (share.usedBytes() < eighthBytes) {
            refusalsSeen = refusals;
        }
        return refusals != refusalsSeen;
    }

    private boolean endStuck(long tick) {
        boolean any = false;
        for (Outbox outbox : open) {
            long writes = outbox.writes();
            if (outbox.isStuck(tick)) {
                outbox.end(writes);
                any = true;
            }
        }
        return any;
    }

    /**
     * Ends the streams that wait far behind stuck ones. If they are not read either, each would block the room for a
     * period of grace, and keep its queue until then.
     */
    private void endWaiting(long tick) {
        Turn[] waiting;
        synchronized (this) {
            waiting = order.toArray(Turn[]::new);
        }
        for (int i = WAITING_KEPT; i < waiting.length; i++) {
            if (tick - waiting[i].tick >= GRACE_TICKS) {
                waiting[i].outbox.end(waiting[i].writes);
            }
        }
    }
}
