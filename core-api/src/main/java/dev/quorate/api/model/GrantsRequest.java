/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Request for several leases, whose ids the member chooses. */
@API(status = API.Status.INTERNAL)
public record GrantsRequest(long ttlSeconds, long count) {}
