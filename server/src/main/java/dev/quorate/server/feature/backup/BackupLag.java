/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.platform.Clock;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.TimelineState;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The age of the oldest committed write that the backup location cannot restore, as an upper bound.
 *
 * <p>A new leader reads it from the location, so neither a leader change nor a restart resets it. After a backup by a
 * deposed leader, it can be too low by the time that this leader took to step down. This class has no effects. Its
 * monitor guards all state, so any thread may call it.
 */
final class BackupLag {
    private static final long UNKNOWN = -1;
    private static final long UNKNOWN_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    /** After an idle hour and one write, a new leader's bound is an hour until its first upload has ended. */
    private static final long FIRST_UPLOAD_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Clock clock;
    private final long lateNanos;
    private final long patienceNanos;
    private boolean leading;
    private long applied;
    private long restorable = UNKNOWN; // the last entry that can be restored
    private @Nullable TimelineId timeline; // of that entry
    private long completeNanos; // a time at which no later entry was committed yet
    private long tickNanos;
    private long unknownNanos; // for which this member has led since it last read the location
    private long lateForNanos; // for which this member has led with a high lag

    BackupLag(MemberConfig config, Clock clock) {
        this.clock = clock;
        boolean archives = !config.get(Flags.BACKUP_LOG_INTERVAL).isZero();
        Duration interval = archives ? config.get(Flags.BACKUP_LOG_INTERVAL) : config.get(Flags.BACKUP_INTERVAL);
        long latest = interval.plusSeconds(90).toNanos();
        lateNanos = archives ? Math.min(latest, Math.max(TimeUnit.MINUTES.toNanos(1), 3 * interval.toNanos())) : latest;
        patienceNanos = archives ? FIRST_UPLOAD_NANOS : 0;
    }

    synchronized void tick(boolean leader, TimelineState held, long appliedIndex) {
        long now = clock.monotonicNanos();
        long ledNanos = leading ? now - tickNanos : 0;
        if (held instanceof Timeline current) {
            follow(current.id());
        }
        if (restorable == UNKNOWN) {
            unknownNanos += ledNanos;
        } else if (leading) {
            lateForNanos = nanos() >= lateNanos ? lateForNanos + Math.min(ledNanos, BackupSchedule.TICK_NANOS) : 0;
        }
        restorable = leader && !leading ? UNKNOWN : restorable;
        leading = leader;
        applied = appliedIndex;
        tickNanos = now;
        completeNanos = applied <= restorable ? now : completeNanos;
    }

    /** After a rollback of all volumes, the former timeline has higher indexes than this log, but not its writes. */
    private void follow(TimelineId id) {
        if (restorable != UNKNOWN && !id.equals(timeline)) {
            restorable = 0;
        }
        timeline = id;
    }

    /** Notes a state that can be restored. An earlier state of the same timeline changes nothing. */
    synchronized void reach(TimelineId id, LogMark state) {
        follow(id);
        if (restorable == UNKNOWN) {
            fallBackTo(id, state);
        } else if (state.index() > restorable) {
            restorable = state.index();
            completeNanos += Math.max(0, nanosOf(state) - completeNanos);
        }
    }

    /** Notes the latest state that can be restored, after the location has lost a later one. */
    synchronized void fallBackTo(TimelineId id, LogMark state) {
        timeline = id;
        restorable = state.index();
        completeNanos = nanosOf(state);
        if (state.index() == 0) { // without a backup, the time is that of the ID, which the first writes precede
            completeNanos += Math.min(0, tickNanos - unknownNanos - completeNanos);
        }
        unknownNanos = 0;
    }

    private long nanosOf(LogMark state) {
        return clock.monotonicNanos() - TimeUnit.MILLISECONDS.toNanos(Math.max(0, clock.wallMillis() - state.millis()));
    }

    /** Returns the lag; 0 on a follower. While it is not known, returns for how long that has been so. */
    synchronized long nanos() {
        long now = clock.monotonicNanos();
        if (!leading || applied <= restorable) {
            return 0;
        }
        return restorable == UNKNOWN ? unknownNanos + now - tickNanos : now - completeNanos;
    }

    /**
     * Describes a lag that is too high or has been unknown for long; otherwise returns empty.
     *
     * @param failing whether the last upload has failed
     */
    synchronized Optional<String> describe(String location, boolean failing) {
        if (restorable == UNKNOWN) {
            return Optional.of("it is not known which writes can be restored from " + location)
                    .filter(any -> nanos() >= UNKNOWN_NANOS_MAX);
        }
        Instant since = Instant.ofEpochMilli(clock.wallMillis() - TimeUnit.NANOSECONDS.toMillis(nanos()));
        return Optional.of("the writes since " + since + " cannot be restored from " + location)
                .filter(any -> nanos() >= lateNanos && (failing || lateForNanos >= patienceNanos));
    }
}
