/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.replication;

import java.util.concurrent.atomic.AtomicLong;
import org.apiguardian.api.API;

/**
 * Generates request ids that are unique in the cluster and across restarts: 16 bits of the member id, 40 bits of the
 * start time in milliseconds, and an 8 bit counter that overflows into the time. Thread-safe. Source: etcd v3.7.1,
 * {@code pkg/idutil/id.go}.
 */
@API(status = API.Status.INTERNAL)
public final class RequestIds {
    private static final long TIME_MASK = (1L << 40) - 1;

    private final AtomicLong next;

    public RequestIds(long memberId, long startWallMillis) {
        next = new AtomicLong((memberId & 0xFFFF) << 48 | (startWallMillis & TIME_MASK) << 8);
    }

    long next() {
        return next.incrementAndGet();
    }
}
