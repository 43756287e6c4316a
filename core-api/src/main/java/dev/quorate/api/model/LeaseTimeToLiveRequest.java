/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request for the remaining TTL of a lease.
 *
 * @param keys whether to return the keys attached to the lease
 */
@API(status = API.Status.STABLE)
public record LeaseTimeToLiveRequest(long id, boolean keys) {}
