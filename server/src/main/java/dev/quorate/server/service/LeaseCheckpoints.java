/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.service;

import dev.quorate.api.platform.Clock;
import dev.quorate.lease.Lessor;
import dev.quorate.lease.Renewal;
import dev.quorate.log.Logs;
import dev.quorate.schema.Command;
import dev.quorate.server.runtime.RetriedWork;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;

/**
 * Replicates the remaining TTL of long leases, from which the next leader continues, and clears it before a renewal.
 * Thread-safe.
 *
 * <p>A lease must never expire early. So checkpoints are proposed under one lock, in the order of their decisions, and
 * a renewal also clears one that is still in flight. A leader that runs etcd or an earlier release clears none, unless
 * it has the feature gate. Without that gate, checkpoints are therefore saved only while all members confirm that they
 * clear them, and are removed when one does not.
 */
final class LeaseCheckpoints {
    static final long INTERVAL_SECONDS = 5;

    private static final Logger LOG = Logs.of(LeaseCheckpoints.class);
    private static final int BATCH_MAX = 1000;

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

        /** Appends in the order of the calls, and only in the term. The result completes when it is applied. */
        CompletableFuture<?> propose(Command.LeaseCheckpoint command, long term);

        /** Never fails. */
        CompletableFuture<Clearing> askMembers();
    }

    final RetriedWork work = new RetriedWork(LOG, "checkpoint the remaining TTL of leases");
    private final Lessor lessor;
    private final Cluster cluster;
    private final Clock clock;
    private final boolean gate;
    private final AtomicBoolean ticking = new AtomicBoolean();
    private final Map<Long, Long> unsettled = new HashMap<>(); // last batch by lease; guarded by this, like the next
    private long batches;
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
            var unused = update().whenComplete((done, failure) -> ticking.set(false));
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
        if (term == 0 || !(due || (!gate && lessor.hasCheckpoints()))) {
            return CompletableFuture.completedFuture(null);
        }
        return (gate ? CompletableFuture.completedFuture(Clearing.ALL) : cluster.askMembers())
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

    private void report(Clearing clearing) {
        if (clearing != Clearing.ALL && !heldBack) {
            LOG.info(
                    "a leader change resets leases to their TTL while a member is unreachable, or runs etcd or an earlier release");
        } else if (clearing == Clearing.ALL && heldBack) {
            LOG.info("the remaining TTL of long leases survives a leader change again");
        }
        heldBack = clearing != Clearing.ALL;
    }

    private synchronized CompletableFuture<Void> saveDue(long term) {
        unsettled.keySet().removeIf(id -> !lessor.exists(id));
        List<Command.Checkpoint> due = lessor.dueCheckpoints(clock.monotonicNanos(), BATCH_MAX).stream()
                .map(lease -> new Command.Checkpoint(lease.id(), lease.remainingTtlSeconds()))
                .toList();
        if (due.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        long batch = ++batches;
        due.forEach(each -> unsettled.put(each.leaseId(), batch));
        return cluster.propose(new Command.LeaseCheckpoint(due), term).thenCompose(applied -> {
            due.forEach(each -> settle(each.leaseId(), batch));
            return due.size() == BATCH_MAX ? saveDue(term) : CompletableFuture.completedFuture(null);
        });
    }

    private synchronized void settle(long id, long batch) {
        unsettled.remove(id, batch);
    }

    private CompletableFuture<Void> clearAll(long term) {
        List<Long> ids = lessor.withCheckpoints(BATCH_MAX);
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
        long term = cluster.primaryTerm();
        long batch;
        synchronized (this) {
            batch = unsettled.getOrDefault(id, 0L);
            if (term == 0) {
                return CompletableFuture.completedFuture(new Renewal(Renewal.Outcome.NOT_PRIMARY, 0));
            } else if (batch == 0) {
                Renewal renewal = lessor.renew(id, clock.monotonicNanos());
                if (renewal.outcome() != Renewal.Outcome.CHECKPOINTED) {
                    return CompletableFuture.completedFuture(renewal);
                }
            }
        }
        return clear(List.of(id), term).thenCompose(cleared -> {
            settle(id, batch);
            return renew(id);
        });
    }
}
