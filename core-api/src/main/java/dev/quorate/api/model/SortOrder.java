/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Direction in which the keys of a range are sorted. */
@API(status = API.Status.STABLE)
public enum SortOrder {
    /** No sorting: key order. */
    NONE,
    /** Ascending. */
    ASCEND,
    /** Descending. */
    DESCEND,
    /** Unknown number on the wire; the server refuses it. */
    UNRECOGNIZED
}
