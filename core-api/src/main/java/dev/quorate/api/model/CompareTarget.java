/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Property that a {@link Compare} checks. */
@API(status = API.Status.STABLE)
public enum CompareTarget {
    /** Version of the key. */
    VERSION,
    /** Create revision. */
    CREATE,
    /** Mod revision. */
    MOD,
    /** Value, compared as unsigned bytes. */
    VALUE,
    /** Lease id. */
    LEASE,
    /** Unknown number on the wire; compares as equal, as in etcd. */
    UNRECOGNIZED
}
