/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Response to a lease renewal.
 *
 * @param ttlSeconds new TTL; 0 if the lease does not exist
 */
@API(status = API.Status.STABLE)
public record LeaseKeepAliveResponse(ResponseHeader header, long id, long ttlSeconds) {}
