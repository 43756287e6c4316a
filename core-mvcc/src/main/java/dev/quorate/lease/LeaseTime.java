/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.lease;

import dev.quorate.api.bytes.Bytes;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Remaining time of a lease.
 *
 * @param ttlSeconds remaining TTL, rounded towards zero; negative between expiry and revocation
 * @param grantedTtlSeconds TTL that was granted
 * @param keys keys attached to the lease, sorted; empty if not requested
 */
@API(status = API.Status.INTERNAL)
public record LeaseTime(long ttlSeconds, long grantedTtlSeconds, List<Bytes> keys) {}
