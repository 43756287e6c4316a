/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Kind of access that a {@link Permission} covers. */
@API(status = API.Status.STABLE)
public enum PermissionType {
    /** Ranges, compares and watches. */
    READ,
    /** Puts and deletions. */
    WRITE,
    /** Both. */
    READWRITE,
    /** Unknown number on the wire; covers no access. */
    UNRECOGNIZED
}
