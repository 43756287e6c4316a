/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Property by which the keys of a range are sorted. */
@API(status = API.Status.STABLE)
public enum SortTarget {
    /** Key. */
    KEY,
    /** Version. */
    VERSION,
    /** Create revision. */
    CREATE,
    /** Mod revision. */
    MOD,
    /** Value, compared as unsigned bytes. */
    VALUE,
    /** Unknown number on the wire; the server refuses it. */
    UNRECOGNIZED
}
