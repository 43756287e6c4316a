/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to grant a role to a user, or to revoke it.
 *
 * @param user name of the user
 * @param role name of the role
 */
@API(status = API.Status.STABLE)
public record AuthUserRoleRequest(String user, String role) {}
