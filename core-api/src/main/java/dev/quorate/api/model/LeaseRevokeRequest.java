/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Request to revoke a lease and delete the keys attached to it. */
@API(status = API.Status.STABLE)
public record LeaseRevokeRequest(long id) {}
