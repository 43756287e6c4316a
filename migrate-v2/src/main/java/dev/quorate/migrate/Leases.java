/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.migrate.store.V2Node;
import dev.quorate.server.offline.MemberImport;
import org.jspecify.annotations.Nullable;

/**
 * Grants a lease for each file with a TTL. A file also expires with a directory above it.
 *
 * <p>The ids depend only on the v2 data, so that they are equal on all members.
 */
final class Leases {
    private static final long FIRST_ID = 1L << 62; // etcd's ids are random numbers of 63 bits
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private final @Nullable MemberImport target; // null for a dry run
    private final long nowNanos;

    Leases(@Nullable MemberImport target, long nowNanos) {
        this.target = target;
        this.nowNanos = nowNanos;
    }

    /** Returns the id of the lease of a file; 0 if it does not expire. */
    long grant(V2Node file) {
        long expiry = 0;
        for (V2Node node = file; node != null; node = node.parent()) {
            if (node.expiryNanos() != 0 && (expiry == 0 || node.expiryNanos() < expiry)) {
                expiry = node.expiryNanos();
            }
        }
        if (expiry == 0) {
            return 0;
        }
        long id = FIRST_ID + file.modifiedIndex();
        long seconds = Math.floorDiv(expiry - nowNanos - 1, NANOS_PER_SECOND) + 1;
        if (target != null) {
            target.grant(id, Math.max(1, seconds)); // the leader revokes an expired one through the log
        }
        return id;
    }
}
