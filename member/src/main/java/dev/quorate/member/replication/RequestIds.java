/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.raft.spi.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.apiguardian.api.API;

/**
 * Generates the IDs of requests and leases. Each process counts from its own 61 random bits.
 *
 * <p>etcd counts from 16 bits of the member ID and the start time. Two members can share both, and their equal requests
 * would then have equal entries. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class RequestIds {
    /** Keeps the IDs positive, of one length, and below those of the leases of v2 keys. */
    private static final long FIRST = 1L << 62;

    private final AtomicLong last;

    public RequestIds(Random random) {
        last = new AtomicLong(FIRST | (long) random.nextInt(1 << 30) << 31 | random.nextInt(Integer.MAX_VALUE));
    }

    long next() {
        return last.incrementAndGet();
    }
}
