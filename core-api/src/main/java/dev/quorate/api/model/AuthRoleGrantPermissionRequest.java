/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Request to grant a permission to a role.
 *
 * @param role name of the role
 * @param permission the permission; null if the message has none
 */
@API(status = API.Status.STABLE)
public record AuthRoleGrantPermissionRequest(
        String role, @Nullable Permission permission) {}
