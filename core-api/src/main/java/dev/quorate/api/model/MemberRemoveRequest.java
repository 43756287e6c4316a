/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to remove a member from the cluster.
 *
 * @param id member id, unsigned
 */
@API(status = API.Status.STABLE)
public record MemberRemoveRequest(long id) {}
