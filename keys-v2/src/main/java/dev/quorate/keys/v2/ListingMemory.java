/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.error.EtcdError;
import java.util.concurrent.atomic.AtomicLong;

/** Part of one request in the memory that all listings of a member share. Thread-safe. */
final class ListingMemory {
    /** Listings up to this size are served even if large ones have taken all memory. */
    private static final int SMALL_BYTES = 256 << 10;

    private final AtomicLong shared;
    private final long sharedMax;
    private final AtomicLong own = new AtomicLong();

    ListingMemory(AtomicLong shared, long sharedMax) {
        this.shared = shared;
        this.sharedMax = sharedMax;
    }

    /** Reserves memory. Throws if the listing is too large, alone or together with concurrent ones. */
    void reserve(long bytes) {
        long total = shared.addAndGet(bytes);
        long reserved = own.addAndGet(bytes);
        if (reserved > sharedMax) {
            throw new KeyException(
                    KeyError.BEYOND_LIMIT,
                    "the directory is too large to list: read its subdirectories, or give the server a larger heap",
                    0);
        }
        if (total > sharedMax && reserved > SMALL_BYTES) {
            throw EtcdError.REQUEST_TOO_MANY_REQUESTS.exception();
        }
    }

    void release() {
        shared.addAndGet(-own.getAndSet(0));
    }
}
