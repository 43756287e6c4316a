/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.service;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.lease.Lessor;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.schema.Command;
import dev.quorate.server.replication.LeaderTracker;
import dev.quorate.server.replication.Proposals;
import dev.quorate.server.replication.Replication;
import dev.quorate.server.runtime.Environment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Revokes expired leases and checkpoints the remaining TTL of long ones. Both are proposals of the leader, since only
 * the leader tracks the expiry of leases.
 *
 * <p>Revocations are proposed in batches, each lease as an entry of its own. If more leases have expired, the next
 * batch follows as soon as the previous one is applied. So the writes of clients take turns with the batches.
 *
 * <p>A leader whose apply thread is more than one second behind revokes no lease. Renewals that other members forward
 * to it fail meanwhile ({@code ApplyCatchUp}), so it cannot know which leases their clients tried to renew. The same
 * holds if the timer was delayed for that long. After the leader has caught up, it extends each lease to its full TTL.
 *
 * <p>Confined to the timer thread. Source: etcd v3.7.1, {@code server/etcdserver/server.go},
 * {@code revokeExpiredLeases}.
 */
final class LeaseRevoker {
    /** Interval at which {@link #tick} must be called: half of the time that a renewal waits for the apply thread. */
    static final long INTERVAL_MILLIS = 500;

    private static final int REVOCATIONS_MAX = 500;
    private static final int KEYS_MAX = 2000;
    private static final int CHECKPOINTS_MAX = 1000;

    private final Lessor lessor;
    private final Consensus consensus;
    private final LeaderTracker leaders;
    private final Proposals proposals;
    private final PauseDetector pauseDetector;
    private final Clock clock;
    private final Metrics.Counter expired;
    private final FaultHandler faults;
    private final Executor timer;
    private volatile long batches; // written under the lock of this object

    // Confined to the timer thread.
    private long committedAtLastTick;
    private long committedTwoTicksAgo; // commit index at the tick before the last one
    private long lastTickNanos;
    private boolean behind;

    LeaseRevoker(Lessor lessor, Replication replication, PauseDetector pauseDetector, Environment environment) {
        this.lessor = lessor;
        this.consensus = replication.consensus();
        this.leaders = replication.leaders();
        this.proposals = replication.proposals();
        this.pauseDetector = pauseDetector;
        this.clock = environment.clock();
        this.faults = environment.faults();
        this.timer = environment.timer();
        this.lastTickNanos = clock.monotonicNanos();
        this.expired = environment
                .metrics()
                .counter("etcd_debugging_server_lease_expired_total", "The total number of expired leases.");
    }

    /** Revokes expired leases if this member is the primary lessor. */
    void tick() {
        boolean wasBehind = behind;
        behind = isBehind();
        if (wasBehind && !behind) {
            leaders.extendLeases();
        }
        revokeIfPrimary();
    }

    private void revokeIfPrimary() {
        long term = leaders.primaryTerm();
        if (term != 0 && !behind) {
            pauseDetector.confirmLeader().thenAccept(leads -> {
                if (leads) {
                    faults.guard(() -> revokeExpired(term)).run(); // the future would swallow an exception
                }
            });
        }
    }

    private boolean isBehind() {
        ConsensusStatus status = consensus.status();
        long committedASecondAgo = committedTwoTicksAgo;
        committedTwoTicksAgo = committedAtLastTick;
        committedAtLastTick = status.commitIndex();
        long now = clock.monotonicNanos();
        boolean late = isLate(now);
        lastTickNanos = now;
        return late || status.appliedIndex() < committedASecondAgo;
    }

    private boolean isLate(long now) {
        return now - lastTickNanos > 2 * TimeUnit.MILLISECONDS.toNanos(INTERVAL_MILLIS);
    }

    private synchronized void revokeExpired(long term) {
        long now = clock.monotonicNanos();
        Lessor.Expired leases = lessor.expired(now, REVOCATIONS_MAX, KEYS_MAX);
        CompletableFuture<?>[] batch =
                leases.ids().stream().map(id -> revoke(id, term)).toArray(CompletableFuture<?>[]::new);
        long number = ++batches;
        if (leases.more()) {
            CompletableFuture.allOf(batch).thenRun(() -> timer.execute(() -> continueAfter(number)));
        }
        List<Command.Checkpoint> due = lessor.dueCheckpoints(now, CHECKPOINTS_MAX).stream()
                .map(lease -> new Command.Checkpoint(lease.id(), lease.remainingTtlSeconds()))
                .toList();
        if (!due.isEmpty()) {
            proposals.proposeInTerm(new Command.LeaseCheckpoint(due), term);
        }
    }

    /** Fails unless the lease is gone, which its client may have caused too. */
    private CompletableFuture<?> revoke(long id, long term) {
        return proposals
                .proposeInTerm(new Command.LeaseRevoke(id), term)
                .thenRun(() -> expired.add(1))
                .exceptionallyCompose(failure -> EtcdException.causeOf(failure) instanceof EtcdException known
                                && known.is(EtcdError.LEASE_NOT_FOUND)
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(failure));
    }

    /** Called when a full batch is applied. If a tick has proposed another one meanwhile, that one continues. */
    private void continueAfter(long number) {
        if (number == batches && !isLate(clock.monotonicNanos())) {
            revokeIfPrimary();
        }
    }
}
