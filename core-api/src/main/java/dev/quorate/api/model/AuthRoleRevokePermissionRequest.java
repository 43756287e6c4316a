/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to revoke a permission from a role.
 *
 * @param role name of the role
 * @param range the range, exactly as it was granted
 */
@API(status = API.Status.STABLE)
public record AuthRoleRevokePermissionRequest(String role, KeyRange range) {}
