/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import org.apiguardian.api.API;

/** Treatment of nodes that have a TTL. */
@API(status = API.Status.STABLE)
public enum TtlMode {
    /** The keys are kept without a TTL, as {@code etcdctl migrate} does. */
    KEEP,
    /** The keys get leases with the time that is left. */
    LEASE,
    /** The keys are omitted. */
    DROP
}
