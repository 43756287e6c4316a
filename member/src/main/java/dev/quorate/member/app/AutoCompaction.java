/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.platform.Clock;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.RetriedWork;
import dev.quorate.mvcc.Gaps;
import dev.quorate.server.config.MemberConfig;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Compacts old revisions automatically while this member is the leader. Retains a number of revisions or a period of
 * time.
 *
 * <p>Revision mode checks every five minutes. Periodic mode records the current revision ten times per period, at least
 * every six minutes, and compacts up to the revision that is one period old. The first compaction runs after one whole
 * period, the next ones once per period, at least every hour. A failed compaction is retried at the next {@link #tick}.
 *
 * <p>Thread-safe. Source: etcd v3.7.1, {@code server/etcdserver/api/v3compactor}, {@code periodic.go} and
 * {@code revision.go}.
 */
final class AutoCompaction {
    private static final Logger LOG = Logs.of(AutoCompaction.class);
    private static final long REVISION_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);
    private static final long PERIOD_NANOS_MAX = TimeUnit.HOURS.toNanos(1);
    private static final int TICKS_PER_PERIOD = 10;

    final RetriedWork attempts = new RetriedWork(LOG, "compact automatically");
    private final MemberConfig.Retention retention;
    private final LongSupplier revision;
    private final Supplier<Gaps> gaps;
    private final BooleanSupplier isLeader;
    private final LongFunction<? extends CompletableFuture<?>> compaction;
    private final Clock clock;

    // Guarded by this. In periodic mode, the first revision is one period old.
    private final ArrayDeque<Long> recordedRevisions = new ArrayDeque<>();
    private long minIntervalNanos; // between the last successful compaction and the next one
    private long succeededNanos;
    private long compacted;
    private boolean running;

    /**
     * Creates the automatic compaction.
     *
     * @param retention revisions or period to retain
     * @param revision returns the current revision
     * @param isLeader returns whether this member is the leader
     * @param compaction compacts up to a revision
     */
    AutoCompaction(
            MemberConfig.Retention retention,
            LongSupplier revision,
            Supplier<Gaps> gaps,
            BooleanSupplier isLeader,
            LongFunction<? extends CompletableFuture<?>> compaction,
            Clock clock) {
        this.retention = retention;
        this.revision = revision;
        this.gaps = gaps;
        this.isLeader = isLeader;
        this.compaction = compaction;
        this.clock = clock;
        this.minIntervalNanos = retention.amount();
        this.succeededNanos = clock.monotonicNanos();
        recordedRevisions.add(revision.getAsLong());
    }

    /** Returns the interval at which {@link #tick} must be called. The first call is due after one interval. */
    long intervalNanos() {
        return retention.byTime()
                ? Math.max(1, Math.min(retention.amount(), PERIOD_NANOS_MAX) / TICKS_PER_PERIOD)
                : REVISION_INTERVAL_NANOS;
    }

    /** Starts a compaction if one is due. */
    void tick() {
        long target;
        synchronized (this) {
            long current = revision.getAsLong();
            target = retention.byTime()
                    ? beforeJumps(recordRevision())
                    : gaps.get().back(current, retention.amount());
            if (running || target <= 0 || target == compacted || !isLeader.getAsBoolean()) {
                return;
            }
            minIntervalNanos = Math.min(retention.amount(), PERIOD_NANOS_MAX);
            running = true;
        }
        LOG.atInfo().addKeyValue("revision", target).log("starting auto " + mode() + " compaction");
        compaction.apply(target).whenComplete((done, failure) -> finished(target, failure));
    }

    /**
     * Records the current revision. Returns the revision that is one period old, or 0 if the next compaction is not
     * due.
     */
    private long recordRevision() {
        long oldest = recordedRevisions.element();
        recordedRevisions.add(revision.getAsLong());
        if (recordedRevisions.size() > retention.amount() / intervalNanos() + 1) {
            recordedRevisions.remove();
        }
        return clock.monotonicNanos() - succeededNanos < minIntervalNanos ? 0 : oldest;
    }

    /** Moves a compaction target from the end of a jump to its start, so that idle clients can resume watches. */
    private long beforeJumps(long recorded) {
        Gaps known = gaps.get();
        long target = recorded;
        while (known.endOf(target - 1) != 0) {
            target = known.back(target, 1);
        }
        return target;
    }

    private String mode() {
        return retention.byTime() ? "periodic" : "revision";
    }

    private synchronized void finished(long target, @Nullable Throwable failure) {
        running = false;
        boolean done = failure == null
                || (EtcdException.causeOf(failure) instanceof EtcdException known && known.is(EtcdError.COMPACTED));
        attempts.report(done ? null : failure);
        if (done) {
            compacted = target;
            succeededNanos = clock.monotonicNanos();
            LOG.atInfo().addKeyValue("revision", target).log("completed auto " + mode() + " compaction");
        }
    }
}
