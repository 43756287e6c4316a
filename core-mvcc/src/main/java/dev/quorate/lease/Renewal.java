/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.lease;

import org.apiguardian.api.API;

/**
 * Result of a lease renewal.
 *
 * @param ttlSeconds the new TTL if the lease was renewed, else 0
 */
@API(status = API.Status.INTERNAL)
public record Renewal(Outcome outcome, long ttlSeconds) {
    /** Outcome of a renewal. */
    public enum Outcome {
        /** The lease has its full TTL again. */
        RENEWED,
        /** The lease does not exist. */
        NOT_FOUND,
        /**
         * The lease has expired and will be revoked. The caller should wait for the revocation
         * ({@link Lessor#whenRevoked}) and retry.
         */
        EXPIRED,
        /**
         * The lease has a checkpoint with a shorter TTL, which a new leader would use. The caller should replicate a
         * checkpoint of 0 seconds first, and retry.
         */
        CHECKPOINTED,
        /** This member is not the leader. */
        NOT_PRIMARY
    }
}
