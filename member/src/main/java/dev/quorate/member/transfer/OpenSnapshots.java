/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.platform.Clock;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Tracks the snapshots that are being read, and whose space the engine therefore cannot free. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class OpenSnapshots {
    private final Queue<Entry> open = new ConcurrentLinkedQueue<>();
    private final AtomicLong ids = new AtomicLong();
    private final Clock clock;

    /** An open snapshot. Its ID is positive. */
    public record Entry(long id, String reader, long openedNanos) {}

    public OpenSnapshots(Clock clock) {
        this.clock = clock;
    }

    /** Adds a snapshot for a reader such as "a follower". The caller runs the result after closing the snapshot. */
    public Runnable add(String reader) {
        Entry entry = new Entry(ids.incrementAndGet(), reader, clock.monotonicNanos());
        open.add(entry);
        return () -> open.remove(entry);
    }

    public int count() {
        return open.size();
    }

    public @Nullable Entry oldest() {
        return open.peek();
    }
}
