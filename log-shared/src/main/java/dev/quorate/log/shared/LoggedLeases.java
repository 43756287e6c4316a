/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.platform.Clock;
import dev.quorate.lease.LeaseTime;
import dev.quorate.lease.Lessor;
import dev.quorate.log.shared.log.LogCommand;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.service.lease.LeaseKeeping;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Renews leases through the log. Every instance has their timers, so nothing is forwarded. */
record LoggedLeases(Lessor lessor, Replication replication, Clock clock) implements LeaseKeeping {
    /** A client has one stream for all its leases, and their renewals must share commits. */
    @Override
    public int renewalsAtOnce() {
        return 256;
    }

    @Override
    public CompletableFuture<Long> renew(long id) {
        return replication.proposals().propose(LogCommand.RENEW.of(id)).thenApply(applied -> {
            LeaseTime time = lessor.timeToLive(id, clock.monotonicNanos(), false);
            return time == null ? 0 : time.grantedTtlSeconds();
        });
    }

    @Override
    public CompletableFuture<Optional<LeaseTime>> timeToLive(long id, boolean keys) {
        return replication.reads().confirm().thenApply(current -> {
            LeaseTime time = lessor.timeToLive(id, clock.monotonicNanos(), keys);
            if (!lessor.isPrimary()) { // the store is being loaded again
                throw EtcdError.LEADER_CHANGED.exception();
            }
            return Optional.ofNullable(time);
        });
    }

    @Override
    public CompletableFuture<Void> awaitKeys(long id) {
        return replication.reads().confirm();
    }
}
