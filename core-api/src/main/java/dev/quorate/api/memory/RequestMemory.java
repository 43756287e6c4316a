/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Divides the share for requests among the requests of all transports. Thread-safe.
 *
 * <p>Large requests may fill three eighths of the share, and wait in a queue for that room. Medium requests and those
 * that are unfinished may fill a half. So there is always room for short requests that have arrived completely.
 *
 * <p>Clients that stop sending cannot keep the room: an unfinished request is displaced when another one needs its
 * room. The oldest goes first, and a large one only after it has stalled. Short ones go only if they fill much of the
 * half: each frees little, and may be a lease renewal that waits behind the previous one, or a request whose rest waits
 * for a busy event loop.
 */
@API(status = API.Status.INTERNAL)
public final class RequestMemory {
    /** Reservations above this size are large. A small message with its headers stays below it. */
    public static final int MEDIUM_BYTES = 2 * MemoryShare.SMALL_BYTES;

    private static final int SHORT_BYTES = 4 << 10;

    /** Unfinished reservations up to this size, which suffices for a frame of HTTP/2, may exceed their half. */
    private static final int FRAME_BYTES = 20 << 10;

    /** Least size with which a short reservation counts when it is spared, which bounds the search for a larger one. */
    private static final int SPARED_BYTES_MIN = 1 << 10;

    private static final int SPARED_BYTES_MAX = 8 << 20;

    /** A large request has stalled if fewer than {@link #MEDIUM_BYTES} have arrived during this many ticks. */
    private static final int STALL_TICKS = 3;

    private final MemoryShare share;
    private final Pool medium;
    private final Pool large;
    private final Deque<Reservation> waiting = new ArrayDeque<>();

    /** Whether the queue has admitted a request that stalled. Its older entries are then likely to stall too. */
    private boolean newestFirst;

    /** Divides a share. */
    public RequestMemory(MemoryShare share) {
        this.share = share;
        medium = new Pool(share.limitBytes() / 2);
        large = new Pool(share.limitBytes() / 8 * 3);
    }

    /** Returns whether so little room is left that clients with many open requests should get none of it. */
    public boolean isNearlyFull() {
        return share.usedBytes() > nearlyFullBytes();
    }

    /** Returns whether a request can take these bytes at once, without passing or displacing another one. */
    public synchronized boolean hasAmpleRoom(long bytes) {
        return waiting.isEmpty() && share.usedBytes() + bytes <= share.limitBytes() / 4;
    }

    private long nearlyFullBytes() {
        return share.limitBytes() / 16 * 15;
    }

    /** Called twice a second, by the transport that owns the sockets. */
    public synchronized void tick() {
        large.unfinished.forEach(
                reservation -> reservation.idleTicks = Math.min(STALL_TICKS + 1, reservation.idleTicks + 1));
        admitWaiting();
    }

    private void admitWaiting() {
        while (!waiting.isEmpty()) {
            Reservation next = newestFirst ? waiting.getLast() : waiting.getFirst();
            if (large.hasRoom(next, next.bytes + next.wantedBytes)
                    && next.resize(next.bytes + next.wantedBytes, large)) {
                next.stopWaiting();
                next.admitted();
            } else if (!displaceStalled(next)) {
                return;
            }
        }
        newestFirst = false;
    }

    private boolean displaceStalled(Reservation needy) {
        for (Reservation reservation : large.unfinished) {
            if (!reservation.equals(needy) && reservation.idleTicks > STALL_TICKS) {
                newestFirst = true;
                reservation.displace();
                return true;
            }
        }
        return false;
    }

    private boolean displaceOldest(Reservation needy) {
        Reservation oldest = null;
        long sparedBytes = 0;
        for (Reservation reservation : medium.unfinished) {
            if (reservation.equals(needy)) {
                continue;
            }
            oldest = oldest == null ? reservation : oldest;
            sparedBytes += Math.max(SPARED_BYTES_MIN, reservation.bytes);
            if (reservation.bytes > SHORT_BYTES || sparedBytes > Math.min(SPARED_BYTES_MAX, medium.limitBytes / 2)) {
                (reservation.bytes > SHORT_BYTES ? reservation : oldest).displace();
                return true;
            }
        }
        return false;
    }

    /** Part of the share. */
    private static final class Pool {
        private final long limitBytes;
        private final Set<Reservation> unfinished = new LinkedHashSet<>();
        private long usedBytes;

        Pool(long limitBytes) {
            this.limitBytes = limitBytes;
        }

        /** A reservation that exceeds the pool counts as the whole pool, so that a small heap serves it alone. */
        long charge(long bytes) {
            return Math.min(bytes, limitBytes);
        }

        boolean hasRoom(Reservation reservation, long bytes) {
            return usedBytes - (reservation.pool == this ? reservation.chargedBytes : 0) + charge(bytes) <= limitBytes;
        }
    }

    /**
     * Memory of one request. Its owner calls it from one thread at a time. A short reservation that is never unfinished
     * takes no lock.
     */
    public abstract static class Reservation {
        private final RequestMemory memory;

        /** Whether other threads may know the reservation, so that the fields below need the lock. */
        private boolean shared;

        private long bytes;
        private long chargedBytes;
        private long wantedBytes;
        private long arrivedBytes;
        private int idleTicks;
        private @Nullable Pool pool;
        private boolean unfinished;
        private boolean closed;

        /** Creates an empty reservation. */
        protected Reservation(RequestMemory memory) {
            this.memory = memory;
        }

        /**
         * Called when the reservation has been closed in favour of another one. The owner must end its request. Called
         * on any thread and under a lock, so it may only schedule that.
         */
        protected abstract void displaced();

        /** Called when the bytes of {@link #await} have been added; on any thread and under a lock. */
        protected void admitted() {}

        /** Adds bytes if there is room or room can be made, and returns whether it has. */
        public final boolean grow(long more) {
            if (!shared && !closed && bytes + more <= SHORT_BYTES && memory.share.tryTake(more)) {
                bytes += more;
                chargedBytes = bytes;
                return true;
            }
            shared = true;
            synchronized (memory) {
                return !closed && growTo(bytes + more);
            }
        }

        private boolean growTo(long total) {
            boolean isLarge = total > MEDIUM_BYTES || pool == memory.large;
            Pool target = isLarge ? memory.large : total > SHORT_BYTES || unfinished ? memory.medium : null;
            while (!resize(total, target)) {
                boolean displaced = (isLarge && !memory.large.hasRoom(this, total))
                        ? memory.displaceStalled(this)
                        : memory.displaceOldest(this);
                if (!displaced) {
                    // A short request may fill the whole pool, as it could if its message had arrived with its headers.
                    long ceilingBytes = total <= SHORT_BYTES ? memory.share.limitBytes() : memory.nearlyFullBytes();
                    return unfinished && total <= FRAME_BYTES && move(total, target, ceilingBytes);
                }
            }
            return true;
        }

        private boolean resize(long total, @Nullable Pool target) {
            if (target == null) {
                return move(total, null, memory.share.limitBytes());
            }
            return move(total, target, target.hasRoom(this, total) ? memory.nearlyFullBytes() : 0);
        }

        private boolean move(long total, @Nullable Pool target, long ceilingBytes) {
            long charge = target == null ? total : target.charge(total);
            if (charge <= chargedBytes && (target == pool || target != memory.large || ceilingBytes > 0)) {
                memory.share.release(chargedBytes - charge);
            } else if (!memory.share.tryTake(charge - chargedBytes, ceilingBytes)) {
                return false;
            }
            if (pool != null) {
                pool.usedBytes -= chargedBytes;
                if (pool != target) {
                    pool.unfinished.remove(this);
                }
            }
            if (target != null) {
                target.usedBytes += charge;
                if (unfinished) {
                    target.unfinished.add(this);
                }
            }
            pool = target;
            bytes = total;
            chargedBytes = charge;
            return true;
        }

        /**
         * Waits in the queue of large requests for more bytes, without blocking. {@link #admitted} is called when they
         * have been added, and never if the reservation is closed before.
         */
        public final void await(long more) {
            shared = true;
            synchronized (memory) {
                if (!closed) {
                    if (wantedBytes == 0) {
                        memory.waiting.add(this);
                    }
                    wantedBytes += more;
                    memory.admitWaiting();
                }
            }
        }

        private void stopWaiting() {
            if (wantedBytes > 0) {
                wantedBytes = 0;
                memory.waiting.remove(this);
            }
        }

        /** Returns some of the bytes. */
        public final void shrink(long fewer) {
            if (!shared) {
                long released = Math.min(fewer, bytes);
                bytes -= released;
                chargedBytes = bytes;
                memory.share.release(released);
                return;
            }
            synchronized (memory) {
                long total = Math.max(0, bytes - fewer);
                boolean isShort = total <= SHORT_BYTES && !unfinished;
                move(total, isShort ? null : total <= FRAME_BYTES ? memory.medium : pool, Long.MAX_VALUE);
                memory.admitWaiting();
            }
        }

        /**
         * Sets whether only the client can end the need for these bytes, as while a request arrives. Such a reservation
         * can be displaced. Setting it again makes it the newest.
         */
        public final void unfinished(boolean now) {
            if (!shared && !now) {
                return;
            }
            shared = true;
            synchronized (memory) {
                unfinished = now && !closed;
                idleTicks = 0;
                if (pool != null) {
                    pool.unfinished.remove(this);
                }
                if (unfinished && pool == null) {
                    boolean displacing = true;
                    while (displacing && !memory.medium.hasRoom(this, bytes)) {
                        displacing = memory.displaceOldest(this);
                    }
                    move(bytes, memory.medium, Long.MAX_VALUE);
                } else if (unfinished && pool != null) {
                    pool.unfinished.add(this);
                }
            }
        }

        /** Records that the client is still sending. */
        public final void arrived(long count) {
            arrivedBytes += count;
            if (arrivedBytes >= MEDIUM_BYTES) {
                arrivedBytes = 0;
                synchronized (memory) {
                    idleTicks = 0;
                }
            }
        }

        private void displace() {
            memory.share.countRefusal();
            end();
            displaced();
        }

        private void end() {
            closed = true;
            unfinished = false;
            stopWaiting();
            move(0, null, 0);
        }

        /** Returns all bytes. Further calls have no effect, and the reservation cannot grow again. */
        public final void close() {
            if (!shared) {
                end();
                return;
            }
            synchronized (memory) {
                end();
                memory.admitWaiting();
            }
        }
    }
}
