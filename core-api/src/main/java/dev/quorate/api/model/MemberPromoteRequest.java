/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to promote a learner to a voting member.
 *
 * @param id member id, unsigned
 */
@API(status = API.Status.STABLE)
public record MemberPromoteRequest(long id) {}
