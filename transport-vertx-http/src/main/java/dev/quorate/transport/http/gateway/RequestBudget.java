/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import java.time.Duration;

/**
 * Limits of the JSON values that have begun to arrive and are not decoded yet, shared by all connections. A part is
 * reserved for short values, and a part for users, so that neither can be locked out by long or anonymous requests.
 * Thread-safe.
 */
final class RequestBudget {
    /** Longest value that counts as short, and the limit for callers without a user. */
    static final int SHORT_BYTES = 64 << 10;

    /** A byte takes up to four in memory: two in a growing array, and two as a character in the parser. */
    private static final int HEAP_DIVISOR = 16;

    private static final Duration TIME_MAX = Duration.ofSeconds(30);

    private final long bytesMax;
    private final Duration timeMax;
    private long usedBytes;

    RequestBudget(long bytesMax, Duration timeMax) {
        this.bytesMax = bytesMax;
        this.timeMax = timeMax;
    }

    /** Returns the budget for the heap of this JVM. It has room for at least one value of the largest size. */
    static RequestBudget ofHeap(int valueBytesMax) {
        return new RequestBudget(
                Math.max(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR, 3L * valueBytesMax / 2), TIME_MAX);
    }

    /** Returns the longest time from the first to the last byte of a value. */
    Duration timeMax() {
        return timeMax;
    }

    /**
     * Increases the share of a value.
     *
     * @param heldBytes its share so far, which it keeps after a refusal
     * @param neededBytes its new share
     * @param anonymous whether authentication is enabled and the caller has no user
     * @throws EtcdException {@code RESOURCE_EXHAUSTED} if there is no room
     */
    synchronized void grow(long heldBytes, long neededBytes, boolean anonymous) {
        int quarters = anonymous ? 1 : neededBytes > SHORT_BYTES ? 3 : 4;
        long total = usedBytes - heldBytes + neededBytes;
        if (total > bytesMax / 4 * quarters) {
            throw new EtcdException(StatusCode.RESOURCE_EXHAUSTED, "etcdserver: too many requests");
        }
        usedBytes = total;
    }

    synchronized void release(long heldBytes) {
        usedBytes -= heldBytes;
    }
}
