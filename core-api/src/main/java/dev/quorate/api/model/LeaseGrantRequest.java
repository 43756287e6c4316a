/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to grant a lease.
 *
 * @param ttlSeconds requested TTL
 * @param id requested lease id; 0 lets the server choose one
 */
@API(status = API.Status.STABLE)
public record LeaseGrantRequest(long ttlSeconds, long id) {}
