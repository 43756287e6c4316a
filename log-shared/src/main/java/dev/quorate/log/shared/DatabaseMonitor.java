/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.log.shared.log.SharedConsensus.Contact;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Condition;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The metrics of an instance's database, and those of its problems that stop no request. */
@API(status = API.Status.INTERNAL)
public final class DatabaseMonitor {
    private static final Logger LOG = Logs.of(DatabaseMonitor.class);
    private static final long PROBE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int LAG_SECONDS_MAX = 10;

    /** The tables hold up to three snapshots and the log between them, and as much again until a vacuum. */
    private static final int COPIES_MAX = 10;

    private static final long SPARE_BYTES = 1L << 30;

    private final SharedLog log;
    private final Supplier<Contact> contact;
    private final LongSupplier storeBytes;
    private final Clock clock;
    private final Metrics.Counter losses;
    private volatile @Nullable Condition condition; // null while it is unknown
    private boolean loggedTimeline;
    private long countedLosses;
    private long dueNanos;

    public DatabaseMonitor(
            SharedLog log, Supplier<Contact> contact, LongSupplier storeBytes, Clock clock, Metrics metrics) {
        this.log = log;
        this.contact = contact;
        this.storeBytes = storeBytes;
        this.clock = clock;
        dueNanos = clock.monotonicNanos();
        losses = metrics.counter(
                "quorate_database_losses_total",
                "Times that the database has lost writes which this instance had applied.");
        metrics.gauge(
                "quorate_database_up",
                "1 if the database accepts this instance's calls.",
                () -> contact.get().up() ? 1 : 0);
        metrics.gauge(
                "quorate_database_lag_seconds", "Time since this instance last had the whole log.", this::lagSeconds);
        metrics.gauge(
                "quorate_database_size_bytes",
                "Size of the store's tables; NaN if unknown.",
                () -> probed(known -> (double) known.sizeBytes()));
        metrics.gauge(
                "quorate_database_fsync",
                "1 if the database flushes its commits; NaN if unknown.",
                () -> probed(known -> known.fsync() ? 1 : 0));
        metrics.gauge(
                "quorate_database_synchronous_standby",
                "1 if commits wait for a standby; NaN if unknown.",
                () -> probed(known -> known.synchronousStandby() ? 1 : 0));
        metrics.gauge(
                "quorate_database_format",
                "Format of the store's tables; 0 if unknown.",
                () -> contact.get().up() ? SharedLog.FORMAT : 0);
    }

    private double probed(ToDoubleFunction<Condition> figure) {
        Condition known = condition;
        return known == null ? Double.NaN : figure.applyAsDouble(known);
    }

    private double lagSeconds() {
        long current = contact.get().currentNanos();
        return (clock.monotonicNanos() - current) / 1e9;
    }

    /**
     * Returns the problems, and probes the database if that is due. Called by one thread at a time.
     *
     * @param started whether the instance has caught up once
     */
    public List<Problem> poll(boolean started) {
        Contact now = contact.get();
        losses.add((double) (now.losses() - countedLosses));
        countedLosses = now.losses();
        if (!now.up()) { // another server may answer next
            condition = null;
            dueNanos = clock.monotonicNanos();
        } else if (clock.monotonicNanos() - dueNanos >= 0) {
            dueNanos = clock.monotonicNanos() + PROBE_NANOS;
            var _ = log.inspect().whenComplete((result, failure) -> condition = result);
        }
        List<Problem> found = new ArrayList<>();
        if (started && now.up() && lagSeconds() > LAG_SECONDS_MAX) {
            found.add(ProblemCode.DATABASE_LAG.of(
                    "it has been behind the log in the database for " + Math.round(lagSeconds()) + " s"));
        }
        Condition known = condition;
        if (known != null && !known.fsync()) {
            found.add(ProblemCode.DATABASE_UNSAFE.of(
                    "the database runs with fsync=off, so a crash of its host can lose or corrupt the store"));
        }
        if (known != null && !known.wraparound().isEmpty()) {
            found.add(ProblemCode.DATABASE_WRAPAROUND.of(
                    "the database server will reject all writes when it runs out of transaction IDs: "
                            + known.wraparound()));
        }
        if (known != null && known.hidesTimeline() && !loggedTimeline) {
            loggedTimeline = true;
            LOG.warn(
                    "the database hides its timeline, so this instance cannot reject a restarted former primary; if possible, let its role call pg_control_system(), pg_current_wal_lsn() and pg_walfile_name()");
        }
        if (started && known != null && known.sizeBytes() > SPARE_BYTES + COPIES_MAX * storeBytes.getAsLong()) {
            found.add(ProblemCode.DATABASE_SIZE.of("the tables take " + (known.sizeBytes() >> 20) + " MiB, over "
                    + COPIES_MAX + " times the size of the store"));
        }
        return found;
    }
}
