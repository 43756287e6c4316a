/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to transfer leadership.
 *
 * @param targetId id of the member that becomes leader, unsigned
 */
@API(status = API.Status.STABLE)
public record MoveLeaderRequest(long targetId) {}
