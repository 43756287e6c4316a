/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import org.apiguardian.api.API;

/**
 * Handling of leases. Immutable.
 *
 * @param checkpoint whether the remaining TTL of leases is replicated, so that a new leader does not reset it
 * @param fastKeepAlive whether the leader renews a lease that it knows before it has applied all committed entries
 * @param priorityRevoke whether leases can still be revoked while a member is too far behind for other writes
 */
@API(status = API.Status.STABLE)
public record LeaseConfig(boolean checkpoint, boolean fastKeepAlive, boolean priorityRevoke) {
    /** Defaults of etcd. */
    public static final LeaseConfig DEFAULTS = new LeaseConfig(false, true, false);

    /**
     * Returns a copy with another value of {@link #checkpoint}.
     *
     * @param value whether the remaining TTL of leases is replicated, so that a new leader does not reset it
     */
    public LeaseConfig withCheckpoint(boolean value) {
        return new LeaseConfig(value, fastKeepAlive, priorityRevoke);
    }

    /**
     * Returns a copy with another value of {@link #fastKeepAlive}.
     *
     * @param value whether the leader renews a lease that it knows before it has applied all committed entries
     */
    public LeaseConfig withFastKeepAlive(boolean value) {
        return new LeaseConfig(checkpoint, value, priorityRevoke);
    }

    /**
     * Returns a copy with another value of {@link #priorityRevoke}.
     *
     * @param value whether leases can still be revoked while a member is too far behind for other writes
     */
    public LeaseConfig withPriorityRevoke(boolean value) {
        return new LeaseConfig(checkpoint, fastKeepAlive, value);
    }
}
