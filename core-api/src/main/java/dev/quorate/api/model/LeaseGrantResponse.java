/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Response to a granted lease.
 *
 * @param ttlSeconds granted TTL, at least the minimum of the server
 */
@API(status = API.Status.STABLE)
public record LeaseGrantResponse(ResponseHeader header, long id, long ttlSeconds) {}
