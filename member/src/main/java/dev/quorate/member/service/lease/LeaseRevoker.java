/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service.lease;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.lease.Lessor;
import dev.quorate.logging.Logs;
import dev.quorate.member.replication.LeaderTracker;
import dev.quorate.member.replication.Proposals;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.RetriedWork;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.schema.Command;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/**
 * Revokes expired leases. These are proposals of the leader, since only the leader tracks the expiry of leases.
 *
 * <p>Revocations are proposed in batches, each lease as an entry of its own. If more leases have expired, the next
 * batch follows as soon as the previous one is applied. So the writes of clients take turns with the batches.
 *
 * <p>A leader whose apply thread is more than one second behind revokes no lease. Renewals that other members forward
 * to it fail meanwhile ({@code ApplyCatchUp}), so it cannot know which leases their clients tried to renew. After the
 * leader has caught up, or after a tick that was delayed for that long, it extends each lease by the time of the stall.
 * A larger extension would keep abandoned leases alive as long as short stalls recur.
 *
 * <p>Confined to the timer thread. Source: etcd v3.7.1, {@code server/etcdserver/server.go},
 * {@code revokeExpiredLeases}.
 */
final class LeaseRevoker {
    /** Interval at which {@link #tick} must be called: half of the time that a renewal waits for the apply thread. */
    static final long INTERVAL_MILLIS = 500;

    private static final Logger LOG = Logs.of(LeaseRevoker.class);
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(INTERVAL_MILLIS);
    private static final int REVOCATIONS_MAX = 500;
    private static final int KEYS_MAX = 2000;

    private final Lessor lessor;
    private final Consensus consensus;
    private final LeaderTracker leaders;
    private final Proposals proposals;
    private final PauseDetector pauseDetector;
    private final Clock clock;
    private final Metrics.Counter expired;
    private final FaultHandler faults;
    private final Executor timer;
    private final RetriedWork revocations = new RetriedWork(LOG, "revoke expired leases");
    private volatile long batches; // written under the lock of this object

    // Confined to the timer thread.
    private long committedAtLastTick;
    private long committedTwoTicksAgo; // commit index at the tick before the last one
    private long lastTickNanos;
    private long stalledNanos; // time without renewals that was not added to the leases yet
    private long extendedNanos; // time of the last extension; no time before it is added again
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
        revocations.listWhileLeading(environment, replication::leadingTerm);
        this.lastTickNanos = clock.monotonicNanos();
        this.extendedNanos = lastTickNanos;
        this.expired = environment
                .metrics()
                .counter("etcd_debugging_server_lease_expired_total", "The total number of expired leases.");
    }

    /** Revokes expired leases if this member is the primary lessor. */
    void tick() {
        long now = clock.monotonicNanos();
        boolean wasBehind = behind;
        behind = isBehind();
        if (behind || wasBehind) {
            // The lag shows two ticks after the commit.
            stalledNanos += now - lastTickNanos + (wasBehind ? 0 : 2 * INTERVAL_NANOS);
        } else if (isLate(now)) {
            stalledNanos = now - lastTickNanos - INTERVAL_NANOS;
        }
        lastTickNanos = now;
        if (behind && !wasBehind && leaders.primaryTerm() != 0 && lessor.size() > 0) {
            LOG.warn("leases do not expire until the leader has applied the committed entries");
        } else if (!behind && stalledNanos > 0) {
            extendLeases(now);
        }
        revokeIfPrimary();
    }

    private void extendLeases(long now) {
        long nanos = Math.min(stalledNanos, now - extendedNanos);
        stalledNanos = 0;
        extendedNanos = now;
        if (lessor.extend(now, nanos) > 0) {
            LOG.atWarn()
                    .addKeyValue("stall", DurationText.format(nanos))
                    .log("extended leases by the time in which the leader was paused or behind");
        }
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
        return status.appliedIndex() < committedASecondAgo;
    }

    private boolean isLate(long now) {
        return now - lastTickNanos > 2 * INTERVAL_NANOS;
    }

    private synchronized void revokeExpired(long term) {
        long now = clock.monotonicNanos();
        Lessor.Expired leases = lessor.expired(now, REVOCATIONS_MAX, KEYS_MAX);
        CompletableFuture<?>[] batch =
                leases.ids().stream().map(id -> revoke(id, term)).toArray(CompletableFuture<?>[]::new);
        long number = ++batches;
        if (batch.length > 0) {
            CompletableFuture.allOf(batch).whenComplete((done, failure) -> {
                revocations.report(failure);
                if (failure == null && leases.more()) {
                    timer.execute(() -> continueAfter(number));
                }
            });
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
