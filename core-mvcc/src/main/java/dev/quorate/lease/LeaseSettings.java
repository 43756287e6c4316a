/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.lease;

import org.apiguardian.api.API;

/**
 * Settings of a {@link Lessor}.
 *
 * @param minTtlSeconds minimum TTL; used for leases that request less
 * @param checkpointIntervalNanos interval at which the remaining TTL of a long lease is replicated; 0 to disable
 * @param retryNanos time until an expired lease is returned again if its revocation was not applied
 * @param expiriesPerSecondMax a new leader spreads the expiries so that at most this many fall into one second
 */
@API(status = API.Status.INTERNAL)
public record LeaseSettings(
        long minTtlSeconds, long checkpointIntervalNanos, long retryNanos, int expiriesPerSecondMax) {
    private static final long SECOND = 1_000_000_000L;

    /**
     * Returns the defaults of etcd.
     *
     * @param minTtlSeconds minimum TTL, which depends on the election timeout
     */
    public static LeaseSettings of(long minTtlSeconds) {
        return new LeaseSettings(minTtlSeconds, 300 * SECOND, 3 * SECOND, 1000);
    }

    /** Returns the minimum TTL of etcd for an election timeout: 1.5 times the timeout, rounded up to seconds. */
    public static long minTtlSeconds(long electionTimeoutMillis) {
        return (3 * electionTimeoutMillis + 1999) / 2000;
    }
}
