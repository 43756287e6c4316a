/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.lease;

import dev.quorate.api.bytes.Bytes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** One lease. Guarded by the lock of the lessor. */
final class Lease {
    /** Expiry of all leases on followers, which do not know when a lease expires. */
    static final long NEVER = Long.MAX_VALUE;

    final long id;
    final long ttlSeconds;
    final Set<Bytes> keys = new HashSet<>(4);

    /** Remaining TTL at the last checkpoint, 0 for none. */
    long remainingTtlSeconds;

    /** When the lease expires; {@link #NEVER} unless the lessor is primary. */
    long expiry = NEVER;

    /**
     * Position in the expiry queue of the {@link Lessor}, not after {@link #expiry}; {@link #NEVER} if not in the
     * queue.
     */
    long queuedExpiry = NEVER;

    /** Position in the checkpoint queue; {@link #NEVER} if not in the queue. */
    long queuedCheckpoint = NEVER;

    /** Whether a renewal came after the expiry. Reset when the expiry changes. */
    boolean renewedTooLate;

    /** Whether it was ever renewed on this member. */
    boolean renewed;

    /** Callbacks for the revocation; mutable once the first one is added. */
    List<Runnable> callbacks = List.of();

    Lease(long id, long ttlSeconds, long remainingTtlSeconds) {
        this.id = id;
        this.ttlSeconds = ttlSeconds;
        this.remainingTtlSeconds = remainingTtlSeconds;
    }

    /** Returns the TTL that a new leader gives the lease. */
    long promotedTtlSeconds() {
        return remainingTtlSeconds > 0 ? remainingTtlSeconds : ttlSeconds;
    }

    List<Bytes> sortedKeys() {
        List<Bytes> sorted = new ArrayList<>(keys);
        sorted.sort(null);
        return sorted;
    }
}
