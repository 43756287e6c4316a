/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service.lease;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.platform.Clock;
import dev.quorate.lease.LeaseTime;
import dev.quorate.lease.Lessor;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.digest.Quarantine;
import dev.quorate.member.replication.ApplyCatchUp;
import dev.quorate.member.replication.LeaderCalls;
import dev.quorate.member.replication.LinearizableReads;
import dev.quorate.member.replication.PeerErrorMessages;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.Schedule;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.server.config.FeatureGate;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/** Keeps leases as etcd does: only the leader knows when they expire, so other members forward calls to it. */
@API(status = API.Status.INTERNAL)
public final class LeaderLeases implements LeaseKeeping {
    /** The peer call by which a leader learns that a member clears checkpoints. */
    public static final String CHECKPOINTS_CALL = LeaseCheckpoints.Peers.CALL;

    private final Lessor lessor;
    private final LeaderCalls leader;
    private final ApplyCatchUp catchUp;
    private final LinearizableReads reads;
    private final PauseDetector pauseDetector;
    private final LeaseRevoker revoker;
    private final LeaseCheckpoints checkpoints;
    private final Quarantine quarantine;
    private final Clock clock;
    /** Whether the leader renews a lease that it knows before it has applied all committed entries. */
    private final boolean fastKeepAlive;

    public LeaderLeases(MemberState state, Replication replication, MemberSettings settings, Environment environment) {
        lessor = state.lessor();
        clock = environment.clock();
        catchUp = replication.catchUp();
        reads = replication.reads();
        quarantine = replication.quarantine();
        fastKeepAlive = settings.config().isEnabled(FeatureGate.FAST_LEASE_KEEP_ALIVE);
        leader =
                new LeaderCalls(state.membership(), replication, new AsyncDelays(environment.timer()), clock, settings);
        pauseDetector = new PauseDetector(
                clock, reads::confirm, () -> replication.consensus().status().isLeader(), settings.heartbeatMillis());
        revoker = new LeaseRevoker(lessor, replication, pauseDetector, environment);
        checkpoints = new LeaseCheckpoints(
                lessor,
                new LeaseCheckpoints.Peers(state.membership(), replication, settings),
                clock,
                settings.config().isEnabled(FeatureGate.LEASE_CHECKPOINT));
        checkpoints.work.listWhileLeading(environment, replication::leadingTerm);
    }

    @Override
    public CompletableFuture<Long> renew(long id) {
        return leader.run(new LeaderCalls.Task<>(
                () -> renewLocally(id),
                PeerCallNames.KEEP_ALIVE,
                PeerMessages.encodeKeepAliveRequest(id),
                PeerMessages::decodeKeepAliveResponse,
                text -> text.contains(PeerErrorMessages.LEASE_NOT_FOUND)
                        ? Optional.of(CompletableFuture.completedFuture(0L))
                        : Optional.empty(),
                true));
    }

    /**
     * Renews a lease if this member is the primary lessor. Returns the TTL in seconds, or 0 if the lease does not
     * exist. Fails with {@code NOT_PRIMARY_LESSOR} on other members.
     */
    @Override
    public CompletableFuture<Long> renewLocally(long id) {
        return pauseDetector.confirmLeader().thenCompose(leads -> {
            if (!leads) {
                return CompletableFuture.failedFuture(EtcdError.NOT_PRIMARY_LESSOR.exception());
            }
            // The grant of an unknown lease may be committed but not applied yet.
            return fastKeepAlive && lessor.exists(id)
                    ? renewHere(id)
                    : catchUp.await().thenCompose(reached -> lessor.exists(id) ? renewHere(id) : renewUnknown(id));
        });
    }

    /** A successor that this member does not know of yet may have granted the lease. */
    private CompletableFuture<Long> renewUnknown(long id) {
        return reads.confirm().thenCompose(confirmed -> renewHere(id));
    }

    private CompletableFuture<Long> renewHere(long id) {
        return checkpoints.renew(id).thenCompose(renewal -> switch (renewal.outcome()) {
            case RENEWED -> CompletableFuture.completedFuture(renewal.ttlSeconds());
            case NOT_FOUND -> CompletableFuture.completedFuture(0L);
            case NOT_PRIMARY -> CompletableFuture.failedFuture(EtcdError.NOT_PRIMARY_LESSOR.exception());
            case EXPIRED -> {
                CompletableFuture<Void> ended = new CompletableFuture<>();
                lessor.whenRevoked(id, () -> ended.complete(null));
                yield ended.thenCompose(over -> renewHere(id));
            }
            case CHECKPOINTED -> throw new IllegalStateException("the checkpoint of a lease was not cleared");
        });
    }

    @Override
    public CompletableFuture<Optional<LeaseTime>> timeToLive(long id, boolean keys) {
        return leader.run(new LeaderCalls.Task<>(
                () -> timeToLiveLocally(id, keys),
                PeerCallNames.TIME_TO_LIVE,
                PeerMessages.encodeTimeToLiveRequest(id, keys),
                answer -> Optional.of(PeerMessages.decodeTimeToLiveResponse(answer)),
                text -> text.contains(PeerErrorMessages.LEASE_NOT_FOUND)
                        ? Optional.of(CompletableFuture.completedFuture(Optional.empty()))
                        : Optional.empty(),
                true));
    }

    /**
     * Returns the remaining TTL of a lease if this member is the primary lessor. Fails with {@code LEADER_CHANGED} if
     * it is demoted meanwhile, or is outvoted, so that the caller asks its successor. An outvoted leader still renews
     * leases, because it would otherwise expire them.
     */
    @Override
    public CompletableFuture<Optional<LeaseTime>> timeToLiveLocally(long id, boolean keys) {
        if (quarantine.isOutvotedAlone()) {
            return CompletableFuture.failedFuture(EtcdError.LEADER_CHANGED.exception());
        }
        return reads.confirm().thenApply(confirmed -> {
            boolean before = lessor.isPrimary();
            LeaseTime time = lessor.timeToLive(id, clock.monotonicNanos(), keys);
            if (time != null && !(before && lessor.isPrimary())) {
                throw EtcdError.LEADER_CHANGED.exception();
            }
            return Optional.ofNullable(time);
        });
    }

    /** The grant of an unknown lease, and the puts of its keys, may be committed but not applied yet. */
    @Override
    public CompletableFuture<Void> awaitKeys(long id) {
        return lessor.exists(id) ? CompletableFuture.completedFuture(null) : catchUp.await();
    }

    @Override
    public void schedule(Schedule schedule) {
        schedule.every(LeaseRevoker.INTERVAL_MILLIS, TimeUnit.MILLISECONDS, revoker::tick);
        schedule.every(LeaseCheckpoints.INTERVAL_SECONDS, TimeUnit.SECONDS, checkpoints::tick);
    }

    @Override
    public void heartbeat() {
        pauseDetector.beat();
    }

    @Override
    public void saveByDefault() {
        checkpoints.saveByDefault();
    }

    @Override
    public CompletableFuture<Void> saveAll() {
        return checkpoints.saveAll();
    }
}
