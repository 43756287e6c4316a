/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.RangeResponse;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Values of the keys that one session has claimed. Thread-safe.
 *
 * <p>A key is reserved before its claim is requested, and gets its value only if it was not dropped in between.
 * Therefore a late response cannot add the value of a claim that was already released.
 */
final class ClaimCache {
    /** After a conflict a key is not claimed for this time, so that the writer can finish. As in etcd. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Size of an entry without key and value. Generous, because each claim also is a key in the cluster. */
    private static final int ENTRY_BYTES = 1024;

    /** State of one key: reserved, claimed (with a value), or paused. Compared by identity. */
    static final class Slot {
        private final Bytes key;
        private @Nullable RangeResponse value;
        private boolean paused;
        private long pausedAtNanos;

        private Slot(Bytes key) {
            this.key = key.compact();
        }

        private long sizeBytes() {
            return (long) ENTRY_BYTES
                    + key.length()
                    + (value == null ? 0 : value.kvs().packed().length());
        }
    }

    private final Map<Bytes, Slot> slots = new LinkedHashMap<>(16, 0.75f, true); // least recently used first
    private final LongSupplier nanos;
    private final long bytesMax;
    private final MemoryShare.Reservation reservation;
    private long bytes;

    /** Creates an empty cache, which takes over the reservation from the cache of the previous session. */
    ClaimCache(LongSupplier nanos, long bytesMax, MemoryShare.Reservation reservation) {
        this.reservation = reservation;
        reservation.set(0);
        this.nanos = nanos;
        this.bytesMax = bytesMax;
    }

    /** Returns the value of a claimed key; null for other keys. */
    synchronized @Nullable RangeResponse get(Bytes key) {
        Slot slot = slots.get(key);
        return slot == null ? null : slot.value;
    }

    /** Reserves a key. Returns null if it is reserved, claimed or paused. */
    synchronized @Nullable Slot reserve(Bytes key) {
        Slot known = slots.get(key);
        boolean free = known == null || (known.paused && nanos.getAsLong() - known.pausedAtNanos >= PAUSE_NANOS);
        return free ? replace(key) : null;
    }

    /**
     * Stores the value of a reserved key, whose header has the revision of the claim. Returns false if it was dropped.
     */
    synchronized boolean fill(Slot slot, RangeResponse value) {
        if (!slot.equals(slots.get(slot.key))) {
            return false;
        }
        bytes -= slot.sizeBytes();
        slot.value = value;
        bytes += slot.sizeBytes();
        return true;
    }

    /** Drops the value or the reservation of a key, and pauses the key. */
    synchronized void drop(Bytes key) {
        if (slots.containsKey(key)) {
            Slot slot = replace(key);
            slot.paused = true;
            slot.pausedAtNanos = nanos.getAsLong();
        }
    }

    private Slot replace(Bytes key) {
        Slot slot = new Slot(key);
        Slot before = slots.put(slot.key, slot);
        bytes += slot.sizeBytes() - (before == null ? 0 : before.sizeBytes());
        return slot;
    }

    /** Evicts keys until the cache is within its limit. Returns the revisions of their claims, by key. */
    synchronized Map<Bytes, Long> evict() {
        Map<Bytes, Long> claims = new LinkedHashMap<>();
        Iterator<Slot> oldest = slots.values().iterator();
        while (bytes > bytesMax) {
            Slot slot = oldest.next();
            oldest.remove();
            bytes -= slot.sizeBytes();
            if (slot.value != null) {
                claims.put(slot.key, slot.value.header().revision());
            }
        }
        reservation.set(bytes);
        return claims;
    }
}
