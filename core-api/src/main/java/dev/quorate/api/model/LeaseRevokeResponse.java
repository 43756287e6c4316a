/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Response to a revoked lease. */
@API(status = API.Status.STABLE)
public record LeaseRevokeResponse(ResponseHeader header) {}
