/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.WatchMemory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;

/** Counters and clock that all {@link KeySpace} objects of a member share. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class KeySpaceState {
    private final LongSupplier wallMillis;
    /** Memory of the listings that are being read or sent. */
    final MemoryShare listings;

    /** Memory of the changes that watches have found. */
    final WatchMemory watchRoom;

    final AtomicInteger leaseCounter = new AtomicInteger();

    /** Number of pending {@link CreateInOrder} requests, each of which will take a revision. */
    final AtomicInteger pendingInOrder = new AtomicInteger();

    /** Greatest number of a {@link CreateInOrder} request that was ahead of its revision. */
    final AtomicLong lastInOrder = new AtomicLong();

    /** Greatest number that a {@link CreateInOrder} request has tried after a conflict. */
    final AtomicLong lastRetry = new AtomicLong();

    /**
     * Creates the state.
     *
     * @param wallMillis returns the time in milliseconds since 1970-01-01 UTC
     * @param memory counts listings and the changes of watches
     */
    public KeySpaceState(LongSupplier wallMillis, MemoryBudget memory) {
        this(wallMillis, memory.share(MemoryBudget.Use.RESPONSES), new WatchMemory(memory));
    }

    /** Creates the state with a share for listings, and a budget of its own for watches. */
    public KeySpaceState(LongSupplier wallMillis, MemoryShare listings) {
        this(wallMillis, listings, new WatchMemory(MemoryBudget.ofJvm()));
    }

    private KeySpaceState(LongSupplier wallMillis, MemoryShare listings, WatchMemory watchRoom) {
        this.watchRoom = watchRoom;
        this.wallMillis = wallMillis;
        this.listings = listings;
    }

    /**
     * Returns the clock.
     *
     * @return the clock that was given
     */
    public LongSupplier wallMillis() {
        return wallMillis;
    }
}
