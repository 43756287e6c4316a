/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service.lease;

import dev.quorate.lease.LeaseTime;
import dev.quorate.member.runtime.Schedule;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** Renews and expires leases: on the leader of a Raft cluster, or through a shared log. Thread-safe. */
@API(status = API.Status.INTERNAL)
public interface LeaseKeeping {
    /** Renews a lease. Returns its TTL in seconds, or 0 if it does not exist. */
    CompletableFuture<Long> renew(long id);

    /** Returns the remaining TTL of a lease; empty if it does not exist. */
    CompletableFuture<Optional<LeaseTime>> timeToLive(long id, boolean keys);

    /** Waits until this member knows a lease's keys, which the permission check of a renewal needs. */
    CompletableFuture<Void> awaitKeys(long id);

    /** As {@link #renew}, for a call that a peer has forwarded. It is not forwarded again. */
    default CompletableFuture<Long> renewLocally(long id) {
        return renew(id);
    }

    /** As {@link #timeToLive}, for a call that a peer has forwarded. It is not forwarded again. */
    default CompletableFuture<Optional<LeaseTime>> timeToLiveLocally(long id, boolean keys) {
        return timeToLive(id, keys);
    }

    /** Returns how many renewals of one stream may be pending. */
    default int renewalsAtOnce() {
        return 1;
    }

    /** Starts the periodic work. */
    default void schedule(Schedule schedule) {}

    /** Called once per heartbeat interval. */
    default void heartbeat() {}

    /** Lets long leases continue from a saved remaining TTL after a leader change, also without the feature gate. */
    default void saveByDefault() {}

    /** Saves the remaining TTLs before this member stops. */
    default CompletableFuture<Void> saveAll() {
        return CompletableFuture.completedFuture(null);
    }
}
