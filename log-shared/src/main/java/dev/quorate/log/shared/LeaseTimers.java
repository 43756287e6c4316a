/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.DurationText;
import dev.quorate.lease.Lessor;
import dev.quorate.log.shared.log.LogCommand;
import dev.quorate.logging.Logs;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;

/**
 * Times the leases on the clock of this instance, and makes the leader's commands for them. Confined to the log's
 * steps.
 *
 * <p>A timer starts when a grant or a renewal is applied, and so after its client has sent it. An overdue lease is
 * expired only after a later append has succeeded at once, which shows that a renewal would have succeeded too.
 */
final class LeaseTimers {
    private static final Logger LOG = Logs.of(LeaseTimers.class);
    private static final long ELAPSE_MILLIS = 1000;
    private static final long LONG_OUTAGE_MILLIS = 10_000;
    private static final int EXPIRIES_MAX = 500;
    private static final int KEYS_MAX = 2000;

    private final Lessor lessor;
    private final Clock clock;
    private final LongSupplier appliedIndex;
    private final List<Bytes> overdue = new ArrayList<>();
    private final List<Bytes> probed = new ArrayList<>(); // expiries that await the success of the open batch
    private final List<Bytes> due = new ArrayList<>();
    private LeaseAges ages = new LeaseAges();
    private long markIndex; // the applied index at markNanos, from which the next ELAPSE counts
    private long markNanos;
    private long caughtUpNanos; // the timers already exclude the stalls before this time
    private boolean wasLeaderAtLastAppend; // reveals a takeover

    LeaseTimers(Lessor lessor, Clock clock, LongSupplier appliedIndex) {
        this.lessor = lessor;
        this.clock = clock;
        this.appliedIndex = appliedIndex;
        caughtUpNanos = clock.monotonicNanos();
    }

    LeaseAges ages() {
        return ages;
    }

    /** Called when a snapshot has replaced the leases. They have no timers until {@link #start}. */
    void restore(LeaseAges restored) {
        ages = restored;
        discard();
    }

    void start() {
        lessor.prolong(clock.monotonicNanos(), ages::remainingMillis);
        mark(appliedIndex.getAsLong());
    }

    private void mark(long index) {
        markIndex = index;
        markNanos = clock.monotonicNanos();
    }

    private void discard() {
        overdue.clear();
        probed.clear();
        due.clear();
    }

    void renew(long id, long index) {
        if (lessor.restart(id, clock.monotonicNanos())) {
            ages.touch(id, index);
        }
    }

    void elapse(long since, long millis, long index) {
        ages.elapse(since, millis, index);
        mark(index);
    }

    void outage(long index) {
        ages.outage(index);
        mark(index);
        giveGrace();
    }

    void stalled(long millis, long index) {
        interrupted(millis > LONG_OUTAGE_MILLIS, index);
        if (lessor.isPrimary() && lessor.size() > 0) {
            warn(TimeUnit.MILLISECONDS.toNanos(millis));
        }
    }

    /**
     * Applies a logged stall or outage. It extends the timers to the remaining TTLs of {@link LeaseAges}, which exclude
     * stalled time. So a stall extends a lease once, however many instances have seen or logged it.
     *
     * @param severe whether all leases get a grace period, even those that have had one since their last renewal
     */
    void interrupted(boolean severe, long index) {
        if (severe) {
            ages.outage(index);
        } else {
            ages.stall(index);
        }
        mark(index);
        caughtUpNanos = markNanos;
        discard();
        if (lessor.isPrimary()) {
            lessor.prolong(clock.monotonicNanos(), ages::remainingMillis);
        }
    }

    private void giveGrace() {
        discard();
        if (lessor.isPrimary()) {
            lessor.prolong(clock.monotonicNanos(), (id, ttlSeconds) -> LeaseAges.graceMillis(ttlSeconds));
        }
    }

    boolean check() {
        if (overdue.isEmpty()) {
            long index = appliedIndex.getAsLong();
            lessor.expired(clock.monotonicNanos(), EXPIRIES_MAX, KEYS_MAX)
                    .ids()
                    .forEach(id -> overdue.add(LogCommand.EXPIRE.entry(id, index)));
        }
        return !overdue.isEmpty();
    }

    List<Bytes> commands(boolean flush) {
        List<Bytes> commands = new ArrayList<>(due);
        due.clear();
        probed.addAll(overdue);
        overdue.clear();
        long millis = TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos() - markNanos);
        if ((flush || millis >= ELAPSE_MILLIS) && lessor.size() > 0) {
            commands.add(LogCommand.ELAPSE.entry(markIndex, millis));
        }
        return commands;
    }

    boolean appended(long stalledNanos, boolean leads) {
        if (stalledNanos > 0 || !leads) {
            discard(); // the lessor returns overdue leases again
        }
        if (leads && !wasLeaderAtLastAppend) { // the silence before a takeover may have been a stall
            markNanos = clock.monotonicNanos();
        }
        wasLeaderAtLastAppend = leads;
        if (stalledNanos > 0) {
            long now = clock.monotonicNanos();
            markNanos += Math.min(stalledNanos, now - markNanos);
            lessor.extend(now, Math.min(stalledNanos, now - caughtUpNanos));
        }
        due.addAll(probed);
        probed.clear();
        return !due.isEmpty() || !overdue.isEmpty();
    }

    private static void warn(long stalledNanos) {
        LOG.atWarn()
                .addKeyValue("outage", DurationText.format(stalledNanos))
                .log("extended the leases, because they could not be renewed through the database");
    }
}
