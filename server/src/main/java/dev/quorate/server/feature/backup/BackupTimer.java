/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.timeline.TimelineStatus;
import dev.quorate.server.timeline.io.TimelineExchange.Agreed;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The state of the {@link BackupSchedule}: decides which task is due, and keeps the results of the last ones.
 *
 * <p>It has no effects, and reads no clock. Its monitor guards all state, so any thread may call it.
 */
final class BackupTimer {
    private static final long RETRY_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);
    private static final long EXTRA_NANOS_MIN = TimeUnit.SECONDS.toNanos(5);
    private static final long CHECK_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long REPORT_MILLIS = TimeUnit.MINUTES.toMillis(3);

    /** What the worker does. It returns to {@code IDLE} after each task, and {@code STOPPED} is final. */
    enum Work {
        IDLE,
        /** It checks the location. */
        CHECKING,
        /** It asks the members whether a backup is due, or applies the retention after one. */
        SURVEYING,
        /** It writes a backup. */
        WRITING,
        STOPPED
    }

    /** The state that a member has only while it leads. */
    private static final class Leadership {
        long surveyNanos; // when the next survey is due
        long extraNanos; // the earliest time of a survey for a backup that the archive needs
        long overdueMillis; // 0 after a failure
        boolean timely; // whether no backup was overdue after the last survey
        String failure = ""; // of the last survey or backup
        String loss = ""; // what the location has lost since the last backup
        String repaired = ""; // the last loss that a backup has made up for
        long repairedMillis;
        List<Long> peers = List.of();
    }

    private final Duration interval;
    private final long settleNanos;
    private Work work = Work.IDLE;
    private @Nullable Leadership leading;
    private long checkNanos; // when the next check is due
    private long shareNanos; // when the leader next passes its timeline on
    private boolean sharing;
    private long joinNanos; // when this member, as the leader, last saw a new peer
    private long extraPauseNanos = EXTRA_NANOS_MIN; // doubles with each backup that the archive needs
    private long lastMillis; // of the last backup that this member has written or found; 0 for none
    private String unusable = ""; // why the last check has failed
    private String rival = "";

    /** @param settleNanos the time after which a former leader has certainly stepped down */
    BackupTimer(Duration interval, long settleNanos, long nowNanos) {
        this.interval = interval;
        this.settleNanos = settleNanos;
        checkNanos = nowNanos;
        shareNanos = nowNanos;
        joinNanos = nowNanos - CHECK_NANOS;
    }

    /** Notes that this member leads, and which peers it has. */
    synchronized void lead(List<Long> peers, long nowNanos, long nowMillis) {
        if (leading == null) {
            leading = new Leadership();
            leading.surveyNanos = nowNanos + settleNanos;
            leading.extraNanos = leading.surveyNanos;
            leading.overdueMillis = overdueAfter(nowMillis); // also if the location hangs, so that no survey ends
        }
        if (!leading.peers.containsAll(peers)) { // a new member needs the timeline before the cluster can be lost
            joinNanos = nowNanos;
            checkNanos = nowNanos;
            shareNanos = nowNanos;
        }
        leading.peers = peers;
    }

    synchronized void follow() {
        leading = null;
    }

    /** Brings the next check forward. */
    synchronized void checkWithin(long nanos, long nowNanos) {
        checkNanos = nowNanos + Math.min(checkNanos - nowNanos, nanos);
    }

    /** Returns the task that begins now; {@code IDLE} for none. */
    synchronized Work begin(boolean archiveNeedsBackup, long nowNanos, long nowMillis) {
        // The wall clock also runs while the machine sleeps. A failure, and a slow backup, have their own pauses.
        boolean early =
                archiveNeedsBackup || !loss().isEmpty() || (leading != null && leading.timely && isOverdue(nowMillis));
        if (work != Work.IDLE) {
            return Work.IDLE;
        } else if (leading != null
                && (nowNanos - leading.surveyNanos >= 0 || (early && nowNanos - leading.extraNanos >= 0))) {
            work = Work.SURVEYING;
        } else if (nowNanos - checkNanos >= 0) {
            checkNanos = nextCheck(nowNanos);
            work = Work.CHECKING;
        }
        return work;
    }

    private long nextCheck(long nowNanos) {
        boolean calm = unusable.isEmpty() && nowNanos - joinNanos >= CHECK_NANOS;
        return nowNanos + (calm ? CHECK_NANOS : CHECK_NANOS / 20);
    }

    /** Returns whether the leader passes its timeline on now. That waits for no task, since the location may hang. */
    synchronized boolean beginSharing(long nowNanos) {
        if (sharing || work == Work.STOPPED || leading == null || nowNanos - shareNanos < 0) {
            return false;
        }
        shareNanos = nextCheck(nowNanos);
        sharing = true;
        return true;
    }

    synchronized void endSharing() {
        sharing = false;
    }

    synchronized void moveTo(Work next) {
        work = work == Work.STOPPED ? work : next;
    }

    synchronized boolean isWriting() {
        return work == Work.WRITING;
    }

    /** @param error empty if the location is usable */
    synchronized void checked(String error) {
        unusable = error;
    }

    /** Notes that the latest state has lost an object, so that a backup is due. */
    synchronized void lost(String object) {
        if (leading != null) {
            leading.loss = object;
        }
    }

    synchronized String loss() {
        return leading == null ? "" : leading.loss;
    }

    /** Returns a loss that was repaired just now. It is reported for long enough that an alert fires. */
    synchronized String repairedLoss(long nowMillis) {
        return leading != null && Math.abs(nowMillis - leading.repairedMillis) < REPORT_MILLIS ? leading.repaired : "";
    }

    synchronized void foundRival(String backup) {
        rival = backup;
    }

    /** Returns the time until the next backup is due, from the status of each member. */
    synchronized long nanosUntilDue(Agreed agreed, long nowMillis) {
        if (agreed.isWriting()) {
            return settleNanos;
        }
        long last = agreed.members().stream()
                .filter(member -> member.held().is(agreed.timeline().id()))
                .mapToLong(TimelineStatus::lastMillis)
                .filter(millis -> !BackupName.isFuture(millis, nowMillis))
                .max()
                .orElse(0);
        // A restarted member reports the newest backup that it finds, because its own next one may be hours away.
        lastMillis = Math.max(lastMillis, last);
        // 0 means that there is no backup. As a time, it would look recent to a clock that was reset to 1970.
        return last == 0 ? 0 : interval.toNanos() - TimeUnit.MILLISECONDS.toNanos(Math.max(0, nowMillis - last));
    }

    /** Returns the pause that follows a backup outside the schedule. It grows while such backups follow each other. */
    synchronized long nextExtraPause(long nowNanos) {
        boolean recent = leading != null && nowNanos - leading.extraNanos < RETRY_NANOS_MAX;
        extraPauseNanos = recent ? Math.min(RETRY_NANOS_MAX, 2 * extraPauseNanos) : EXTRA_NANOS_MIN;
        return extraPauseNanos;
    }

    /**
     * Returns the pause until the next backup. The interval counts from the beginning of the last one. After a backup
     * that took over a minute, the next one begins early, so that the lag stays near the interval.
     */
    long pauseAfterBackup(long tookNanos) {
        long early = Math.max(0, tookNanos - CHECK_NANOS);
        return Math.max(interval.toNanos() / 2, interval.toNanos() - tookNanos - early);
    }

    synchronized void beginWriting(long nowMillis) {
        moveTo(Work.WRITING);
        if (leading != null) {
            leading.overdueMillis =
                    Math.min(leading.overdueMillis, overdueAfter(lastMillis == 0 ? nowMillis : lastMillis));
        }
    }

    synchronized void written(long backupMillis) {
        lastMillis = backupMillis;
        if (leading != null && !leading.loss.isEmpty()) {
            leading.repaired = leading.loss;
            leading.repairedMillis = backupMillis;
            leading.loss = "";
        }
        moveTo(Work.SURVEYING);
    }

    /** Notes a survey that has succeeded, and when the next one is due. */
    synchronized void surveyed(long pauseNanos, long extraPause, long nowNanos, long nowMillis) {
        if (leading != null) {
            leading.failure = "";
            leading.overdueMillis = overdueAfter(lastMillis == 0 ? nowMillis : lastMillis);
            leading.timely = !isOverdue(nowMillis);
            leading.surveyNanos = nowNanos + pauseNanos;
            leading.extraNanos = nowNanos + Math.max(EXTRA_NANOS_MIN, extraPause);
        }
    }

    /** Notes a survey or backup that has failed. Returns whether the one before had succeeded. */
    synchronized boolean failed(String error, long extraPause, long nowNanos) {
        boolean first = failure().isEmpty();
        if (leading != null) {
            surveyed(Math.min(RETRY_NANOS_MAX, interval.toNanos()), extraPause, nowNanos, 0);
            leading.failure = error;
            leading.overdueMillis = 0;
            leading.timely = false;
        }
        return first;
    }

    /** The extra minute is for intervals of a few ticks. */
    private long overdueAfter(long millis) {
        return millis + 2 * interval.toMillis() + 60_000;
    }

    synchronized boolean isOverdue(long nowMillis) {
        return leading != null && nowMillis > leading.overdueMillis;
    }

    synchronized String failure() {
        return leading == null ? "" : leading.failure;
    }

    synchronized long lastMillis() {
        return lastMillis;
    }

    synchronized boolean isUnusable() {
        return !unusable.isEmpty();
    }

    /** Returns the most serious problem of the full backups. */
    synchronized Optional<Problem> problem(String unusableText, long nowMillis) {
        if (isUnusable()) {
            return Optional.of(ProblemCode.BACKUP_DIRECTORY.of(unusableText + ": " + unusable));
        } else if (isOverdue(nowMillis)) {
            String age = lastMillis == 0 ? "none exists" : "the last is of " + Instant.ofEpochMilli(lastMillis);
            return Optional.of(ProblemCode.BACKUP_OVERDUE.of(
                    "a backup is overdue, and " + age + (failure().isEmpty() ? "" : ": " + failure())));
        }
        return rival.isEmpty() || leading == null
                ? Optional.empty()
                : Optional.of(ProblemCode.BACKUP_CONFLICT.of(
                        "another cluster with the same token and peer addresses has written the backup " + rival));
    }
}
