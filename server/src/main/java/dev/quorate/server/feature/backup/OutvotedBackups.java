/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.digest.Verdict;
import dev.quorate.server.config.Flags;
import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Records the verdicts in the location, since a restore has no cluster to ask, and decides whether they call for a full
 * backup. Only {@link #writeMarkers} blocks. The monitor guards all state, and is not held during I/O.
 *
 * <p>A marker is an empty object, and stays when the verdict is lifted. The outvoted member writes no full backup and
 * deletes nothing, but archives the log while it leads. Any other leader writes a full backup at once. A backup during
 * a {@code CORRUPT} alarm does not count, so the leader writes another after the alarm. Until then, the retention
 * deletes only if space is short, and keeps the latest backup without a marker and the log from there on.
 */
final class OutvotedBackups {
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final BackupHost host;
    private final BackupCatalog catalog;
    private List<Verdict> marked = List.of(); // the verdicts at the last attempt to write their markers
    private String failure = ""; // of that attempt
    private boolean alarmed; // whether the latest backup has the alarm CORRUPT, so that no restore begins with it
    private @Nullable List<Entry> bases; // the latest first; null until this member has read them as the leader

    OutvotedBackups(BackupHost host, BackupCatalog catalog) {
        this.host = host;
        this.catalog = catalog;
    }

    /** Every member does this, since each may have a directory of its own. A failure prevents no backup. */
    void writeMarkers() {
        List<Verdict> verdicts = host.cluster().verdicts();
        boolean relevant = verdicts.stream().anyMatch(Verdict::stands); // else a failed listing is only an outage
        try {
            if (!verdicts.isEmpty() && host.exchange().held() instanceof Timeline timeline) {
                List<Entry> backups = catalog.listWithoutLog();
                relevant = true;
                for (Entry backup : backups) {
                    if (backup.isOutvoted()) {
                        catalog.addMarker(BackupName.markerOf(backup.name()));
                    }
                }
                for (Verdict verdict :
                        host.config().get(Flags.BACKUP_LOG_INTERVAL).isZero() ? List.<Verdict>of() : verdicts) {
                    catalog.addMarker(BackupName.markerOf(timeline.id(), verdict.member()));
                }
            }
            setMarked(verdicts, "");
        } catch (IOException | RuntimeException e) {
            setMarked(verdicts, relevant ? FailureText.of(e) : "");
        }
    }

    private synchronized void setMarked(List<Verdict> verdicts, String error) {
        marked = verdicts;
        failure = error;
    }

    /** Returns the time within which {@link #writeMarkers} is due. */
    synchronized long nanosUntilMarkers() {
        if (!marked.containsAll(host.cluster().verdicts())) {
            return 0;
        }
        return failure.isEmpty() ? Long.MAX_VALUE : RETRY_NANOS;
    }

    /** Notes what this member has found as the leader. */
    synchronized void found(TimelineId timeline, List<Entry> backups) {
        bases = BackupCatalog.basesOf(backups, timeline);
        alarmed = backups.stream()
                .filter(backup -> backup.isOf(timeline))
                .limit(1)
                .anyMatch(BackupRetention::isCorrupt);
    }

    synchronized void follow() {
        bases = null;
        alarmed = false;
    }

    /**
     * Returns whether the latest state may come from an outvoted member. A good backup from before the verdict does not
     * rule that out, since the outvoted member may have a later one in a directory of its own.
     */
    synchronized boolean needsBackup() {
        List<Verdict> verdicts = host.cluster().verdicts();
        if (bases == null) {
            return verdicts.stream().anyMatch(Verdict::stands);
        }
        Entry backup = bases.isEmpty() ? null : bases.get(0);
        long known = backup == null
                ? 0
                : Objects.requireNonNull(backup.origin()).writer().lastVerdict();
        return (backup != null && (backup.isOutvoted() || host.isOutvoted(backup.latest())))
                || verdicts.stream().anyMatch(verdict -> verdict.last() > known);
    }

    /** Returns whether another backup would only have the alarm {@code CORRUPT} again. */
    synchronized boolean awaitsDisarm() {
        return alarmed && host.cluster().hasCorruptAlarm();
    }

    /** Returns whether the location has no backup to restore yet and no verdict stands, as on a new member. */
    private boolean isFirstBackup() {
        return bases != null
                && bases.isEmpty()
                && host.cluster().verdicts().stream().noneMatch(Verdict::stands);
    }

    /** @param error why the last backup has failed; empty if it has not */
    synchronized Optional<Problem> problem(String error) {
        String location = catalog.store.locate("");
        boolean leader = host.cluster().isLeader();
        if (leader && host.cluster().isOutvoted()) {
            return Optional.of(ProblemCode.BACKUP_OUTVOTED
                    .of("the leader is outvoted, so it writes no full backup, and those that it has written to "
                            + location + " may have wrong data")
                    .withRemedy("make another voter available; it takes the leadership, and writes a full backup"));
        } else if (leader && needsBackup() && awaitsDisarm() && error.isEmpty()) {
            return Optional.of(
                    ProblemCode.BACKUP_OUTVOTED
                            .of(
                                    location
                                            + " may restore the data of an outvoted member, since the latest full backup has the alarm CORRUPT")
                            .withRemedy(
                                    "follow \"quoratectl doctor\" until the alarm is disarmed; the leader then writes another backup"));
        } else if (leader && needsBackup() && (!error.isEmpty() || !isFirstBackup())) {
            return Optional.of(ProblemCode.BACKUP_OUTVOTED.of("until the next full backup, " + location
                    + " may restore the data of an outvoted member" + (error.isEmpty() ? "" : ": " + error)));
        }
        return Optional.of(failure)
                .filter(text -> !text.isEmpty())
                .map(text -> ProblemCode.BACKUP_OUTVOTED.of(
                        "it cannot mark what an outvoted member has written to " + location + ": " + text));
    }
}
