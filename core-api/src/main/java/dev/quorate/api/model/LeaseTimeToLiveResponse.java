/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Remaining TTL of a lease.
 *
 * @param ttlSeconds remaining TTL, rounded down; -1 if the lease does not exist
 * @param keys attached keys; empty unless requested
 */
@API(status = API.Status.STABLE)
public record LeaseTimeToLiveResponse(
        ResponseHeader header, long id, long ttlSeconds, long grantedTtlSeconds, List<Bytes> keys) {
    /** Copies the list. */
    public LeaseTimeToLiveResponse {
        keys = List.copyOf(keys);
    }
}
