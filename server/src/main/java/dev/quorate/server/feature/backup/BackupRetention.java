/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.RetentionVerdict.Action;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.TimelineState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Decides which backups a member may delete. A pure function of the records. The only other deletion of a backup is
 * that of the {@link BackupWriter}, which removes its own upload if it cannot write the record.
 *
 * <p>A backup is deleted only if it is the cluster's own, enough later own backups exist, and the latest of them has
 * all its writes. These backups are the cluster's own:
 *
 * <ul>
 *   <li>The scheduled backups of its timeline.
 *   <li>Those of an ancestor up to the fork, if token and addresses match and the ancestor has written nothing since. A
 *       backup whose archived log goes beyond the fork is not, since that log may be the last copy of lost writes.
 *   <li>Files without a record that list this member as a current member.
 * </ul>
 *
 * <p>Restores, recoveries and repairs write backups outside the schedule. So that these do not shorten the past,
 * further backups stay as long as a moment within {@code count - 1} intervals needs them.
 *
 * @param count the number of backups to keep
 * @param countMax the limit including the further backups
 * @param lineage tells whether a file without a record has writes that a recovery has lost
 */
record BackupRetention(
        int count,
        int countMax,
        Duration interval,
        TimelineState held,
        BackupOwner owner,
        long nowMillis,
        Lineage lineage) {
    /**
     * What to do with the backups of a location.
     *
     * @param own the latest first
     * @param verdicts one for each backup of the location
     */
    record Plan(List<Entry> own, Map<Entry, RetentionVerdict> verdicts) {
        List<Entry> expired() {
            return having(verdict -> verdict.action == Action.DELETE);
        }

        /** Returns the backups that later backups do not displace. */
        List<Entry> kept() {
            return having(verdict -> verdict.action == Action.LEAVE);
        }

        List<Entry> having(Predicate<RetentionVerdict> test) {
            return verdicts.keySet().stream()
                    .filter(backup -> test.test(of(backup)))
                    .toList();
        }

        RetentionVerdict of(Entry backup) {
            return Objects.requireNonNull(verdicts.get(backup));
        }
    }

    /** Returns the retention for a location that is short of space. */
    BackupRetention withoutExtras() {
        return new BackupRetention(count, count, interval, held, owner, nowMillis, lineage);
    }

    /**
     * Returns the plan.
     *
     * @param all the latest name first. A file without a record is known only if it lists this member
     */
    Plan plan(List<Entry> all) {
        List<Entry> recorded = all.stream()
                .filter(backup -> backup.origin() != null && isOwn(backup, all))
                .sorted(logOrder().reversed())
                .toList();
        List<Entry> unrecorded = all.stream()
                .filter(backup -> backup.origin() == null && backup.known() != null && !isFuture(backup))
                .toList();
        Plan plan =
                new Plan(Stream.concat(recorded.stream(), unrecorded.stream()).toList(), new LinkedHashMap<>());
        Later later = new Later(0, 0, -1);
        for (Entry backup : merge(recorded, unrecorded)) {
            plan.verdicts.put(backup, judgeOwn(backup, later, plan.own));
            later = later.with(backup, pastMillis(backup), coversThePast(backup));
        }
        all.forEach(backup -> plan.verdicts.putIfAbsent(backup, judgeOther(backup)));
        limitExtras(plan);
        spareLastGood(plan);
        return plan;
    }

    private Comparator<Entry> logOrder() {
        List<TimelineId> ancestors = List.copyOf(held.ancestry().forks().keySet());
        return Comparator.<Entry>comparingInt(
                        backup -> isOfTimeline(backup) ? ancestors.size() : ancestors.indexOf(backup.timelineId()))
                .thenComparing(backup -> known(backup).position())
                .thenComparing(backup -> !isFuture(backup))
                .thenComparingLong(Entry::serial)
                .thenComparing(Entry::name);
    }

    /**
     * The own backups that are later than the one being judged.
     *
     * @param coverMillis the latest date among those that cover the past; -1 if there is none
     */
    private record Later(int all, int clean, long coverMillis) {
        /** @param millis the backup's date, or 0 if that is in the future */
        Later with(Entry backup, long millis, boolean covers) {
            // A later backup with an earlier date had a slow clock, and so does not have the past that its date claims.
            long cover = coverMillis >= millis ? coverMillis : covers ? millis : -1;
            return new Later(all + 1, clean + (isCorrupt(backup) ? 0 : 1), cover);
        }
    }

    private RetentionVerdict judgeOwn(Entry backup, Later later, List<Entry> own) {
        if ((isCorrupt(backup) ? later.all : later.clean) < count) { // a backup with CORRUPT displaces no clean one
            return RetentionVerdict.RECENT;
        }
        if (!isReplaced(backup, own)) {
            return RetentionVerdict.NOT_REPLACED;
        }
        boolean needed = count > 1 && !isCorrupt(backup) && later.coverMillis < pastMillis(backup);
        return needed ? RetentionVerdict.NEEDED : RetentionVerdict.REPLACED;
    }

    private static RetentionVerdict judgeOther(Entry backup) {
        BackupOrigin origin = backup.origin();
        if (origin == null) {
            return backup.known() == null ? RetentionVerdict.UNKNOWN : RetentionVerdict.FUTURE;
        }
        return origin.scheduled() ? RetentionVerdict.FOREIGN : RetentionVerdict.UNSCHEDULED;
    }

    /** Returns whether a backup is old enough to restore the earliest moment that must stay restorable. */
    private boolean coversThePast(Entry backup) {
        return !isCorrupt(backup)
                && BackupName.millisOf(backup.name()) <= nowMillis - (count - 1L) * interval.toMillis();
    }

    /** Above {@code countMax}, the further backups of the shortest timelines go, and among equals the latest. */
    private void limitExtras(Plan plan) {
        plan.having(RetentionVerdict.NEEDED::equals).stream()
                .sorted(Comparator.comparingLong(backup -> lifeMillis(backup, plan.own)))
                .limit(Math.max(0, plan.own.size() - plan.expired().size() - countMax))
                .forEach(backup -> plan.verdicts.put(backup, RetentionVerdict.NO_ROOM));
    }

    /** Keeps the latest backup of a member that was not outvoted, and expires an outvoted one instead if it can. */
    private static void spareLastGood(Plan plan) {
        Entry good = lastGood(plan.own).orElse(null);
        if (good != null && plan.of(good).action == Action.DELETE) {
            plan.verdicts.put(good, RetentionVerdict.LAST_GOOD);
            plan.own.stream()
                    .filter(backup -> !isCorrupt(backup))
                    .skip(1)
                    .filter(backup -> backup.isOutvoted() && plan.of(backup).action == Action.KEEP)
                    .reduce((later, earlier) -> earlier)
                    .ifPresent(backup -> plan.verdicts.put(backup, RetentionVerdict.OUTVOTED));
        }
    }

    static Optional<Entry> lastGood(List<Entry> own) {
        return own.stream()
                .filter(backup -> !isCorrupt(backup) && !backup.isOutvoted())
                .findFirst();
    }

    /** Returns the time that the remaining backups and segments of a backup's timeline span. */
    private static long lifeMillis(Entry backup, List<Entry> own) {
        LongSummaryStatistics times = own.stream()
                .filter(other -> known(other).sharesTimelineWith(known(backup)))
                .flatMapToLong(other ->
                        LongStream.of(known(other).millis(), other.latest().millis()))
                .summaryStatistics();
        return times.getMax() - times.getMin();
    }

    /** Returns the segments of one of the own timelines that no remaining backup needs. */
    List<SegmentName> expired(List<SegmentName> log, List<Entry> remaining) {
        return log.stream()
                .filter(segment -> held.is(segment.timeline())
                        || held.ancestry().inherits(segment.timeline(), new Position(segment.term(), segment.last())))
                .filter(segment -> remaining.stream()
                        .noneMatch(backup -> backup.isOf(segment.timeline()) && backup.index() < segment.last()))
                .toList();
    }

    private boolean isOwn(Entry backup, List<Entry> all) {
        return Objects.requireNonNull(backup.origin()).scheduled()
                && isOfLog(backup.latest())
                && (isOfTimeline(backup)
                        || all.stream().noneMatch(other -> other.isOf(backup.timelineId()) && isSince(other)));
    }

    /** Returns whether a record is of this timeline, or of an ancestor with this token and these addresses. */
    boolean isOfLog(KnownSnapshot known) {
        BackupOrigin origin = known.origin();
        return origin != null
                && (held.is(known.timelineId())
                        || (held.ancestry().inherits(known.timelineId(), known.position())
                                && origin.owner().matches(owner)));
    }

    /**
     * Returns whether another timeline wrote a backup after this one began. An idle log shows that only by the time.
     */
    private boolean isSince(Entry backup) {
        BackupOrigin origin = Objects.requireNonNull(backup.origin());
        return origin.scheduled()
                && (!held.ancestry()
                                .follows(backup.timelineId(), backup.latest().position())
                        || origin.millis() > held.ancestry().beganMillis());
    }

    /** Returns whether another timeline with this one's token and addresses has written a scheduled backup. */
    boolean isOfTwin(Entry backup) {
        BackupOrigin origin = backup.origin();
        return origin != null
                && origin.scheduled()
                && !isOfTimeline(backup)
                && origin.owner().matches(owner);
    }

    /** Returns whether a backup is dated within a recent time, and after this timeline began. */
    boolean isRecent(Entry backup, long recentMillis) {
        return backup.mark().millis() > Math.max(held.ancestry().beganMillis(), nowMillis - recentMillis)
                && !isFuture(backup);
    }

    /** Merges two orders by time, since releases take turns during a rolling upgrade. */
    private static List<Entry> merge(List<Entry> recorded, List<Entry> unrecorded) {
        List<Entry> merged = new ArrayList<>();
        Deque<Entry> rest = new ArrayDeque<>(unrecorded);
        for (Entry backup : recorded) {
            while (!rest.isEmpty() && rest.getFirst().name().compareTo(backup.name()) > 0) {
                merged.add(rest.removeFirst());
            }
            merged.add(backup);
        }
        merged.addAll(rest);
        return merged;
    }

    /** Returns whether the latest backup, which always stays, has the writes of an old one. */
    private boolean isReplaced(Entry old, List<Entry> own) {
        Entry latest = own.stream()
                .filter(backup -> isCorrupt(old) || !isCorrupt(backup))
                .findFirst()
                .orElseThrow();
        return !latest.equals(old)
                && (old.origin() != null
                        || (known(latest).content().reaches(known(old).content())
                                && !lineage.hasSkipped(known(old).revision())));
    }

    boolean isOfTimeline(Entry backup) {
        return backup.origin() != null && held.is(backup.timelineId());
    }

    private long pastMillis(Entry backup) {
        return isFuture(backup) ? 0 : BackupName.millisOf(backup.name());
    }

    private boolean isFuture(Entry backup) {
        return BackupName.isFuture(BackupName.millisOf(backup.name()), nowMillis);
    }

    static boolean isCorrupt(Entry backup) {
        return known(backup).content().corrupt();
    }

    private static KnownSnapshot known(Entry backup) {
        return Objects.requireNonNull(backup.known());
    }
}
