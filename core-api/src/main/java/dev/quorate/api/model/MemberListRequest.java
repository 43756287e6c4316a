/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request for the member list.
 *
 * @param linearizable whether the list must be linearizable; if false, the member answers from its own state
 */
@API(status = API.Status.STABLE)
public record MemberListRequest(boolean linearizable) {}
