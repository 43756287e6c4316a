/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service.lease;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.platform.Clock;
import dev.quorate.lease.Lessor;
import dev.quorate.lease.Renewal;
import dev.quorate.logging.Logs;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.RetriedWork;
import dev.quorate.membership.Membership;
import dev.quorate.membership.ServerVersion;
import dev.quorate.membership.VersionDecision;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.schema.Command;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Replicates the remaining TTL of long leases, from which the next leader continues, and clears it before a renewal.
 * Thread-safe.
 *
 * <p>A lease must never expire early. So a renewal also clears a checkpoint that is still in flight, by a proposal that
 * follows it in the log. Nothing is proposed under the lock, since that may run callbacks which renew. A leader that
 * runs etcd clears none, unless it has the feature gate. Without that gate, checkpoints are therefore saved only while
 * all members confirm that they clear them, and are removed when one does not.
 *
 * <p>Below cluster version 3.6, etcd by default clears a checkpoint only in memory, and reads the stored one again at
 * each startup ({@code shouldPersistCheckpoints} in its {@code lessor.go}). Applying a checkpoint always stores it
 * here, because members compare their writes. So in such a cluster, and during a downgrade, the leader proposes only to
 * remove checkpoints, whatever the gate says.
 */
final class LeaseCheckpoints {
    static final long INTERVAL_SECONDS = 5;

    private static final Logger LOG = Logs.of(LeaseCheckpoints.class);
    private static final int BATCH_MAX = 1000;
    private static final ServerVersion STORES_CHECKPOINTS = new ServerVersion(3, 6, 0);

    /** Whether the other members clear a checkpoint at a renewal. The last that applies to any member counts. */
    enum Clearing {
        ALL,
        UNKNOWN,
        NOT_ALL
    }

    /** The cluster, as this member sees it. */
    interface Cluster {
        /** Returns the term in which this member manages the leases, or 0. */
        long primaryTerm();

        /** Returns the cluster version; empty until it is decided. */
        String version();

        boolean isDowngrading();

        /** Appends in the order of the calls, and only in the term. The result completes when it is applied. */
        CompletableFuture<?> propose(Command.LeaseCheckpoint command, long term);

        /** Never fails. */
        CompletableFuture<Clearing> askMembers();
    }

    private static final class Batch {
        final CompletableFuture<Void> proposed = new CompletableFuture<>();
    }

    final RetriedWork work = new RetriedWork(LOG, "checkpoint the remaining TTL of leases");
    private final Lessor lessor;
    private final Cluster cluster;
    private final Clock clock;
    private final boolean gate;
    private final AtomicBoolean ticking = new AtomicBoolean();
    private final Map<Long, Batch> unsettled = new HashMap<>(); // the last save of each lease; guarded by this
    private volatile boolean byDefault;
    private volatile boolean heldBack;

    /** @param gate whether the operator has enabled checkpoints, on all members */
    LeaseCheckpoints(Lessor lessor, Cluster cluster, Clock clock, boolean gate) {
        this.lessor = lessor;
        this.cluster = cluster;
        this.clock = clock;
        this.gate = gate;
    }

    /** Saves checkpoints also without the feature gate. */
    void saveByDefault() {
        byDefault = true;
    }

    void tick() {
        if (ticking.compareAndSet(false, true)) {
            var _ = update().whenComplete((done, failure) -> ticking.set(false));
        }
    }

    /** Saves all long leases, before this member stops. Never fails. */
    CompletableFuture<Void> saveAll() {
        if (gate || byDefault) {
            lessor.makeCheckpointsDue(clock.monotonicNanos());
        }
        return update();
    }

    private CompletableFuture<Void> update() {
        long term = cluster.primaryTerm();
        boolean due = (gate || byDefault) && lessor.isCheckpointDue(clock.monotonicNanos());
        if (term == 0 || !(due || lessor.hasCheckpoints())) {
            return CompletableFuture.completedFuture(null);
        }
        return clearing()
                .thenCompose(clearing -> {
                    report(clearing);
                    return clearing == Clearing.NOT_ALL
                            ? clearAll(term)
                            : clearing == Clearing.ALL && due ? saveDue(term) : CompletableFuture.completedFuture(null);
                })
                .handle((done, failure) -> {
                    work.report(failure);
                    return null;
                });
    }

    private CompletableFuture<Clearing> clearing() {
        ServerVersion version = ServerVersion.parse(cluster.version());
        if (version == null || version.equals(VersionDecision.MIN_CLUSTER_VERSION)) {
            return cluster.askMembers();
        } else if (cluster.isDowngrading() || version.compareTo(STORES_CHECKPOINTS) < 0) {
            return CompletableFuture.completedFuture(Clearing.NOT_ALL);
        }
        return gate ? CompletableFuture.completedFuture(Clearing.ALL) : cluster.askMembers();
    }

    private void report(Clearing clearing) {
        if (clearing != Clearing.ALL && !heldBack) {
            LOG.info("the remaining TTL of leases is not saved while a member is unreachable, or runs etcd or an"
                    + " earlier release, or while a downgrade is enabled");
        } else if (clearing == Clearing.ALL && heldBack) {
            LOG.info("the remaining TTL of long leases is saved again");
        }
        heldBack = clearing != Clearing.ALL;
    }

    private CompletableFuture<Void> saveDue(long term) {
        Batch batch = new Batch();
        List<Command.Checkpoint> due;
        synchronized (this) {
            unsettled.keySet().removeIf(id -> !lessor.exists(id));
            due = lessor.dueCheckpoints(clock.monotonicNanos(), BATCH_MAX).stream()
                    .map(lease -> new Command.Checkpoint(lease.id(), lease.remainingTtlSeconds()))
                    .toList();
            due.forEach(each -> unsettled.put(each.leaseId(), batch));
        }
        if (due.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        try {
            return cluster.propose(new Command.LeaseCheckpoint(due), term).thenCompose(applied -> {
                due.forEach(each -> settle(each.leaseId(), batch));
                return due.size() == BATCH_MAX ? saveDue(term) : CompletableFuture.completedFuture(null);
            });
        } finally {
            batch.proposed.complete(null);
        }
    }

    private synchronized void settle(long id, @Nullable Batch batch) {
        unsettled.remove(id, batch);
    }

    /** Also renews the leases, since a member that clears nothing may have renewed them as the leader. */
    private CompletableFuture<Void> clearAll(long term) {
        List<Long> ids = lessor.withCheckpoints(BATCH_MAX);
        ids.forEach(id -> lessor.renew(id, clock.monotonicNanos()));
        return ids.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : clear(ids, term).thenCompose(cleared -> clearAll(term));
    }

    private CompletableFuture<?> clear(List<Long> ids, long term) {
        List<Command.Checkpoint> none =
                ids.stream().map(id -> new Command.Checkpoint(id, 0)).toList();
        return cluster.propose(new Command.LeaseCheckpoint(none), term);
    }

    /** Like {@link Lessor#renew}, but clears a checkpoint first, so that is never the outcome. */
    CompletableFuture<Renewal> renew(long id) {
        Renewal renewal;
        Batch saving;
        synchronized (this) {
            renewal = lessor.renew(id, clock.monotonicNanos());
            saving = renewal.outcome() == Renewal.Outcome.RENEWED ? unsettled.get(id) : null;
        }
        if (saving == null && renewal.outcome() != Renewal.Outcome.CHECKPOINTED) {
            return CompletableFuture.completedFuture(renewal);
        }
        return (saving == null ? CompletableFuture.<Void>completedFuture(null) : saving.proposed)
                .thenCompose(proposed -> clear(List.of(id), cluster.primaryTerm()))
                .thenCompose(cleared -> {
                    settle(id, saving);
                    return renew(id);
                });
    }

    /** The log and the other members of a running member. */
    record Peers(Membership membership, Replication replication, MemberSettings settings) implements Cluster {
        /** Name of the call that a member answers if it clears a checkpoint at each renewal. It has no content. */
        static final String CALL = "clears-lease-checkpoints";

        @Override
        public long primaryTerm() {
            return replication.leaders().primaryTerm();
        }

        @Override
        public String version() {
            return membership.clusterVersion();
        }

        @Override
        public boolean isDowngrading() {
            return membership.downgrade().enabled();
        }

        @Override
        public CompletableFuture<?> propose(Command.LeaseCheckpoint command, long term) {
            return replication.proposals().proposeInTerm(command, term);
        }

        @Override
        public CompletableFuture<Clearing> askMembers() {
            CompletableFuture<Clearing> all = CompletableFuture.completedFuture(Clearing.ALL);
            for (var member : membership.members()) {
                if (member.id() != settings.memberId()) {
                    all = all.thenCombine(ask(member.id()), (some, next) -> some.compareTo(next) < 0 ? next : some);
                }
            }
            return all;
        }

        private CompletionStage<Clearing> ask(long id) {
            long nanos = TimeUnit.MILLISECONDS.toNanos(settings.electionMillis() / 2);
            return replication.calls().call(id, CALL, Bytes.EMPTY, nanos).handle((answer, failure) -> {
                if (failure == null) {
                    return Clearing.ALL;
                }
                boolean older = EtcdException.causeOf(failure) instanceof PeerCallException known
                        && known.reason() == PeerCallException.Reason.NOT_HANDLED;
                return older ? Clearing.NOT_ALL : Clearing.UNKNOWN;
            });
        }
    }
}
