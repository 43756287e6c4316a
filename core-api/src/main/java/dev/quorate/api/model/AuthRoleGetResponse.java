/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Permissions of a role.
 *
 * @param permissions the permissions, sorted by first key
 */
@API(status = API.Status.STABLE)
public record AuthRoleGetResponse(ResponseHeader header, List<Permission> permissions) {
    /** Copies the list. */
    public AuthRoleGetResponse {
        permissions = List.copyOf(permissions);
    }
}
