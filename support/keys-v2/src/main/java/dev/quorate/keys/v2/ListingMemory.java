/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.MemoryShare;
import java.util.concurrent.atomic.AtomicLong;

/** Part of one request in the share for responses. Thread-safe. */
final class ListingMemory {
    private static final int SMALL_BYTES = 256 << 10;

    private final MemoryShare shared;
    private final AtomicLong own = new AtomicLong();

    ListingMemory(MemoryShare shared) {
        this.shared = shared;
    }

    /** Reserves memory. Throws if the listing is too large, alone or together with concurrent ones. */
    void reserve(long bytes) {
        long reserved = own.get() + bytes;
        if (reserved > shared.limitBytes()) {
            throw new KeyException(
                    KeyError.BEYOND_LIMIT,
                    "the directory is too large to list: read its subdirectories, or give the server a larger heap",
                    0);
        }
        // Small listings may exceed the share by an eighth, so that large responses cannot lock them out.
        if (!shared.tryTake(bytes, shared.limitBytes() + (reserved > SMALL_BYTES ? 0 : shared.limitBytes() / 8))) {
            throw EtcdError.REQUEST_TOO_MANY_REQUESTS.exception();
        }
        own.addAndGet(bytes);
    }

    void release() {
        shared.release(own.getAndSet(0));
    }
}
