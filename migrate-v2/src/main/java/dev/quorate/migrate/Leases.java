/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.api.model.V2Layout;
import dev.quorate.migrate.store.V2Node;
import dev.quorate.server.offline.ImportedStore;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Grants a lease for each node with a TTL, as in {@link V2Layout}.
 *
 * <p>The ids depend only on the data, so that they are equal on all members.
 */
final class Leases {
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private final ImportedStore target;
    private final Set<Long> ids;
    private final long nowNanos;
    private final Map<V2Node, Long> granted = new HashMap<>();

    /** The set has the ids of the existing leases, and receives the new ones. */
    Leases(ImportedStore target, Set<Long> ids, long nowNanos) {
        this.target = target;
        this.ids = ids;
        this.nowNanos = nowNanos;
    }

    /** Returns the node if it has a TTL, or else the closest directory above it with one; null if it never expires. */
    static @Nullable V2Node closestWithTtl(V2Node node) {
        V2Node closest = node;
        while (closest != null && closest.expiryNanos() == 0) {
            closest = closest.parent();
        }
        return closest;
    }

    /** Returns the id of the lease of a node; 0 if it does not expire. */
    long of(V2Node node) {
        V2Node owner = closestWithTtl(node);
        return owner == null ? 0 : granted.computeIfAbsent(owner, this::grant);
    }

    private long grant(V2Node node) {
        long id = V2Layout.migratedLease(node.isDirectory(), node.modifiedIndex());
        while (!ids.add(id)) { // a client of the v3 API has chosen this id
            id++;
        }
        long seconds = Math.floorDiv(node.expiryNanos() - nowNanos - 1, NANOS_PER_SECOND) + 1;
        target.grant(id, Math.max(1, seconds)); // the leader revokes an expired one through the log
        return id;
    }
}
