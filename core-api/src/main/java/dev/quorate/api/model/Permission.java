/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Permission of a role for a range of keys.
 *
 * @param type covered kind of access
 */
@API(status = API.Status.STABLE)
public record Permission(PermissionType type, KeyRange range) {
    /**
     * Returns whether this permission covers a kind of access.
     *
     * @param write true for a write, false for a read
     * @return true if it covers the access
     */
    public boolean permits(boolean write) {
        return type == PermissionType.READWRITE || type == (write ? PermissionType.WRITE : PermissionType.READ);
    }
}
