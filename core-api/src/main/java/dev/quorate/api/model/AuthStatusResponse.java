/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Status of authentication.
 *
 * @param enabled whether requests need a user
 * @param authRevision auth revision, which grows with each change of users, roles and permissions
 */
@API(status = API.Status.STABLE)
public record AuthStatusResponse(ResponseHeader header, boolean enabled, long authRevision) {}
