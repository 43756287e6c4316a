/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.migrate.store.V2Node;
import dev.quorate.server.offline.ImportedStore;
import java.util.Set;

/**
 * Grants a lease for each file with a TTL. A file also expires with a directory above it.
 *
 * <p>The ids depend only on the data, so that they are equal on all members.
 */
final class Leases {
    private static final long FIRST_ID = 1L << 62; // etcd's ids are random numbers of 63 bits
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private final ImportedStore target;
    private final Set<Long> ids;
    private final long nowNanos;

    /** The set has the ids of the existing leases, and receives the new ones. */
    Leases(ImportedStore target, Set<Long> ids, long nowNanos) {
        this.target = target;
        this.ids = ids;
        this.nowNanos = nowNanos;
    }

    /** Returns the time at which a file expires, in nanoseconds; 0 if it does not. */
    static long expiry(V2Node file) {
        long expiry = 0;
        for (V2Node node = file; node != null; node = node.parent()) {
            if (node.expiryNanos() != 0 && (expiry == 0 || node.expiryNanos() < expiry)) {
                expiry = node.expiryNanos();
            }
        }
        return expiry;
    }

    /** Returns the id of the lease of a file; 0 if it does not expire. */
    long grant(V2Node file) {
        long expiry = expiry(file);
        if (expiry == 0) {
            return 0;
        }
        long id = FIRST_ID + file.modifiedIndex();
        while (!ids.add(id)) { // a client of the v3 API has chosen this id
            id++;
        }
        long seconds = Math.floorDiv(expiry - nowNanos - 1, NANOS_PER_SECOND) + 1;
        target.grant(id, Math.max(1, seconds)); // the leader revokes an expired one through the log
        return id;
    }
}
