/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.problem.ProblemCode;
import dev.quorate.server.feature.backup.ArchiveLocation.Stored;
import dev.quorate.server.feature.backup.ArchiveMember.Cluster;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the members of the {@link ArchiveModel} may do, stated in terms of the logs that wrote each object. An exception
 * to a rule lasts only as long as its cause.
 */
final class ArchiveRules {
    /** The conditional rules, and the dangerous situations in which they must apply too. */
    enum Check {
        ALARM,
        ALARM_AFTER_COPY,
        ALARM_WITH_SKEW,
        GAUGE,
        GAUGE_AFTER_COPY,
        GAUGE_AFTER_LOSS,
        GAUGE_WITH_SKEW,
        PAST,
        PAST_AFTER_COPY,
        PAST_WITH_SKEW,
        AT_ONCE,
        OWNER,
        REPLACED,
        NEEDED,
        ANCESTOR_BOUNDED,
        SPAN,
        LATEST_WRITE,
        LATEST_OF_TIMELINE,
        HIDDEN_BACKUP,
        HIDDEN_SEGMENT,
        NO_LATER_WRITE,
        TIME,
        TIME_WITH_SKEW,
        TIME_PLACED,
        CHOSEN_TIMELINE
    }

    static final String PROGRESS = "after the faults, the archive soon has the latest write";
    static final String AT_ONCE = "a new leader archives at once";
    /** The log interval and two minutes. */
    static final int ALARM_SECONDS = 123;

    private static final int SILENT_SECONDS_MAX = 35;
    private static final String ALARM = "writes that cannot be restored are reported";
    private static final String HEALTHY = "a healthy cluster reports nothing";
    private static final String RECORD = "a timeline stores its record before its first segment";
    private static final String PAST = "extra backups never shorten the past";
    private static final String WRITER = "an object says who wrote it";
    private static final String OWNER = "a history deletes only its own objects";
    private static final String GAUGE = "the gauge and the problem show the writes that cannot be restored";
    private static final String NEEDED = "retention keeps the log of each backup that it keeps";
    private static final String BOUNDED = "retention bounds the location";

    long backupsWritten;
    private final ArchiveModel world;
    private final Map<Long, List<ArchiveLog>> writers = new HashMap<>(); // by history
    private final Set<Long> shared = new HashSet<>(); // histories whose volumes were copied
    private final Map<ArchiveLog, Long> firstMillis = new HashMap<>(); // of the first backup of each log
    private final Set<Place> pruned = new LinkedHashSet<>(); // of which the retention has deleted a backup
    private final Set<Place> recorded = new HashSet<>();
    private final Map<List<Long>, Stored> numbers = new HashMap<>();
    private final Set<Stored> raced = new HashSet<>(); // records of two logs with the same number
    private int dueSeconds; // for which an alarm has been due
    private int silentSeconds; // the last of these, in which no member has reported it
    private int secondsSinceLoss = ALARM_SECONDS;
    private long lossMillis = -1;

    /** A timeline in a location. */
    private record Place(ArchiveLocation location, long history) {}

    ArchiveRules(ArchiveModel world) {
        this.world = world;
    }

    /** A copy of all volumes has the id of their history too, until a leader sees an object of the other log. */
    void shared(long history) {
        shared.add(history);
    }

    /** Returns whether the locations have objects of several logs under one timeline. */
    boolean isMixed(long history) {
        return shared.contains(history)
                && objectsOf(history).map(Stored::log).distinct().count() > 1;
    }

    /** Returns whether a member has a timeline under which a copy has stored entries that the member lacks. */
    boolean hasRival(ArchiveMember member) {
        long history = Timelines.idOf(member.history.get());
        return shared.contains(history)
                && objectsOf(history)
                        .anyMatch(object ->
                                !object.isTimelineRecord() && !member.cluster.log.shares(object.log(), object.last()));
    }

    /**
     * Returns whether a copy of a member's cluster has stored anything, so that each new leader asks its peers first.
     */
    boolean hasCopy(ArchiveMember member) {
        return member.location.stored.values().stream()
                .anyMatch(object ->
                        object.history() != 0 && object.log().originals.contains(member.cluster.log));
    }

    private Stream<Stored> objectsOf(long history) {
        return world.locations.stream()
                .flatMap(location -> location.stored.values().stream())
                .filter(object -> object.history() == history);
    }

    List<ArchiveLog> writersOf(long history) {
        return writers.getOrDefault(history, List.of());
    }

    /** Returns the time of the first backup that a log wrote on the way from an ancestor to a later log. */
    long succeededMillis(ArchiveLog ancestor, ArchiveLog later) {
        return firstMillis.entrySet().stream()
                .filter(log -> log.getKey().succeeds(ancestor) && later.has(log.getKey(), 0))
                .mapToLong(Map.Entry::getValue)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    void written(ArchiveLocation location, Stored object) {
        if (object.history() != 0) {
            if (object.isTimelineRecord()) {
                recorded.add(new Place(location, object.history()));
            }
            List<ArchiveLog> logs = writers.computeIfAbsent(object.history(), any -> new ArrayList<>());
            if (!logs.contains(object.log())) {
                logs.add(object.log());
            }
            world.require(
                    !object.isSegment() || recorded.contains(new Place(location, object.history())),
                    RECORD,
                    object.name());
            world.require(logs.size() == 1 || shared.contains(object.history()), WRITER, object.name());
            boolean isBackup = !object.isSegment() && !object.isTimelineRecord();
            firstMillis.merge(object.log(), isBackup ? object.millis() : Long.MAX_VALUE, Math::min);
            backupsWritten += isBackup ? 1 : 0;
        }
    }

    /** Returns the last index that a backup and the segments of its history reach. */
    static long reach(ArchiveLocation location, Stored backup, boolean intact) {
        return reach(location, backup, backup.log(), intact);
    }

    private static long reach(ArchiveLocation location, Stored backup, ArchiveLog own, boolean intact) {
        if (intact && (location.damaged.contains(backup.name()) || location.damaged.contains(backup.backup()))) {
            return 0;
        }
        List<Stored> log = new ArrayList<>(location.segments(backup.history()));
        log.sort(Comparator.comparingLong(Stored::first));
        long end = backup.last();
        for (Stored segment : log) {
            if (segment.first() <= end + 1
                    && own.shares(segment.log(), segment.last())
                    && !(intact && location.damaged.contains(segment.name()))) {
                end = Math.max(end, segment.last());
            }
        }
        return end;
    }

    private static long restorable(ArchiveMember leader) {
        return leader.location.backups().stream()
                .filter(backup -> leader.cluster.log.shares(backup.log(), backup.last()))
                .mapToLong(backup -> reach(leader.location, backup, leader.cluster.log, true))
                .max()
                .orElse(0);
    }

    boolean isComplete(ArchiveMember leader) {
        return restorable(leader) == leader.cluster.log.lastIndex();
    }

    static double gauge(ArchiveMember member) {
        return member.metrics.value("quorate_backup_log_unarchived_seconds");
    }

    /** Notes what the locations can restore of a cluster. Called after each step. */
    void observe(Cluster cluster) {
        long restorable = world.locations.stream()
                .flatMapToLong(location -> location.backups().stream()
                        .filter(backup -> cluster.log.shares(backup.log(), backup.last()))
                        .mapToLong(backup -> reach(location, backup, cluster.log, false)))
                .max()
                .orElse(cluster.log.states.firstKey());
        cluster.progressMillis = restorable == cluster.restorable ? cluster.progressMillis : world.nowMillis;
        cluster.restorable = restorable;
        // Until a deposed leader steps down, it gives its outdated state the current time.
        boolean deposed = cluster.members.stream().anyMatch(member -> member != cluster.leader() && member.isLeader());
        cluster.misledMillis = deposed || hasRival(cluster.leader()) ? world.nowMillis : cluster.misledMillis;
    }

    /** Returns the age of the oldest write of a client that no location has the objects for. */
    long lagSeconds(Cluster cluster) {
        ArchiveLog.State oldest = cluster.log.firstWriteAfter(cluster.restorable);
        return oldest == null ? 0 : secondsSince(oldest.sentMillis());
    }

    private long secondsSince(long millis) {
        return (world.nowMillis - millis) / 1000;
    }

    /** A leader compares its clock with the time of the last archived state. */
    private long skewSeconds(Cluster cluster) {
        return world.clocks.skewSince(cluster.log.at(cluster.restorable).sentMillis()) / 1000;
    }

    /** A loss shows at the next check of the location, and no longer matters after the next full backup. */
    private boolean mayOverlookLoss(ArchiveMember leader) {
        return leader.leaderSince <= lossMillis
                && leader.location.backups().stream()
                        .noneMatch(backup -> backup.log() == leader.cluster.log
                                && backup.log().at(backup.last()).sentMillis() > lossMillis);
    }

    void checkGauge(ArchiveMember leader) {
        Cluster cluster = leader.cluster;
        long skew = skewSeconds(cluster);
        long seconds =
                Math.min(lagSeconds(cluster) - skew, secondsSince(Math.max(leader.leaderSince, cluster.misledMillis)));
        if (world.tally.applies(Check.GAUGE, seconds > 1 && !mayOverlookLoss(leader))) {
            world.tally.countIf(Check.GAUGE_AFTER_COPY, !cluster.log.originals.isEmpty());
            world.tally.countIf(Check.GAUGE_AFTER_LOSS, lossMillis >= 0);
            world.tally.countIf(Check.GAUGE_WITH_SKEW, skew > 0);
            world.require(gauge(leader) >= seconds - 1, GAUGE, gauge(leader) + " instead of " + seconds);
        }
    }

    /** Notes the number of a backup. Two copies that each survey before the other's record appears take the same. */
    void numbered(Timeline timeline, Stored record) {
        Stored first = numbers.computeIfAbsent(List.of(timeline.id().value(), timeline.serial()), any -> record);
        if (first.log() != record.log()) {
            raced.addAll(List.of(first, record));
        }
    }

    void objectLost() {
        secondsSinceLoss = 0;
        lossMillis = world.nowMillis;
    }

    /** A member that has just started or become the leader needs some seconds to find out. */
    void checkAlarm(Cluster cluster) {
        long lag = Math.min(lagSeconds(cluster), secondsSince(cluster.misledMillis));
        long skew = skewSeconds(cluster);
        // One leader measures a standstill with its monotonic clock, whatever the skew is.
        long standstill = secondsSince(Math.max(cluster.leader().leaderSince, cluster.progressMillis));
        boolean due =
                ++secondsSinceLoss > ALARM_SECONDS && Math.max(lag - skew, Math.min(lag, standstill)) > ALARM_SECONDS;
        boolean reported = cluster.members.stream()
                .flatMap(member -> member.schedule.problems().stream())
                .anyMatch(problem -> !ProblemCode.BACKUP_CONFLICT.is(problem));
        dueSeconds = due ? dueSeconds + 1 : 0;
        silentSeconds = due && !reported ? silentSeconds + 1 : 0;
        if (world.tally.applies(Check.ALARM, dueSeconds > SILENT_SECONDS_MAX)) {
            world.tally.countIf(Check.ALARM_AFTER_COPY, !shared.isEmpty());
            world.tally.countIf(Check.ALARM_WITH_SKEW, skew > 0);
            world.require(silentSeconds <= SILENT_SECONDS_MAX, ALARM, lag);
        }
    }

    void checkHealthy(Cluster cluster) {
        for (ArchiveMember member : cluster.members) {
            world.require(member.schedule.problems().isEmpty(), HEALTHY, member.schedule.problems());
        }
    }

    /** A backup that restores a moment of the promised past goes only if there are too many. */
    private void checkPast(ArchiveMember member, ArchiveLocation location, Stored deleted) {
        long start = BackupModel.START
                + world.nowMillis
                + member.fastestClockMillis
                - (world.retention - 1) * world.interval.toMillis();
        List<Stored> all = location.backups();
        boolean hasSpace = !member.lackedSpace && all.size() + unrecorded(location) <= 3L * world.retention;
        if (world.tally.applies(Check.PAST, world.retention > 1 && hasSpace)) {
            world.tally.countIf(Check.PAST_AFTER_COPY, !shared.isEmpty());
            world.tally.countIf(
                    Check.PAST_WITH_SKEW,
                    world.clocks.skewSince(deleted.log().at(deleted.last()).sentMillis()) > 0);
            Stream<String> later = Stream.concat(
                    all.stream().filter(other -> replaces(other, deleted)).map(Stored::backup),
                    withoutRecord(location).filter(name -> location.folder != null));
            long own = BackupName.millisOf(deleted.backup());
            long earliest = BackupName.isFuture(
                            own, BackupModel.START + world.nowMillis + world.clocks.slowestSince(world.idleMillis))
                    ? 0
                    : own;
            world.require(
                    later.map(BackupName::millisOf).anyMatch(date -> earliest <= date && date <= start),
                    PAST,
                    deleted.name());
        }
    }

    void checkDeletion(ArchiveMember member, ArchiveLocation location, Stored object) {
        ArchiveLog own = member.cluster.log;
        if (object.isTimelineRecord()) {
            boolean rewritten = member.history.get().is(new TimelineId(object.history()));
            world.require(rewritten || location.segments(object.history()).isEmpty(), NEEDED, object.name());
            return;
        }
        Stored described = location.stored.getOrDefault(BackupName.recordOf(object.name()), object);
        if (shared.contains(described.history()) && Timelines.idOf(member.history.get()) != described.history()) {
            objectLost(); // for a copy that still has that timeline
        }
        if (shared.contains(described.history())
                && described.log() != own
                && (object.isSegment()
                        || raced.contains(described)
                        || Timelines.idOf(member.history.get()) != described.history())) {
            return; // names and records do not tell the copy from the log that this one descends from
        }
        world.tally.count(Check.OWNER);
        world.require(own.has(described.log(), described.last()), OWNER, object.name());
        if (!object.isSegment()) {
            if (!described.equals(object)) {
                if (world.tally.applies(
                        Check.REPLACED, !isPlanOutdated() && !location.latecomers.contains(described.name()))) {
                    world.require(
                            location.backups().stream().anyMatch(other -> replaces(other, described)),
                            "a backup with a record is deleted only after a later one",
                            object.name());
                    checkPast(member, location, described);
                }
                pruned.add(new Place(location, described.history()));
            }
            return;
        }
        world.events.add(object.log() == own ? "own log deleted" : "ancestor's log deleted");
        for (Stored backup : location.backups()) {
            boolean needs = backup.history() == object.history() && backup.last() < object.last();
            if (world.tally.applies(
                    Check.NEEDED, needs && !isPlanOutdated() && !location.damaged.contains(backup.name()))) {
                long later = location.backups().stream()
                        .filter(other -> replaces(other, backup))
                        .filter(other -> other.log() != backup.log() || other.last() >= object.last())
                        .count();
                later += location.folder == null ? 0 : unrecorded(location); // in a folder, they count too
                world.require(later >= (member.lackedSpace ? 1 : world.retention), NEEDED, object.name());
            }
        }
    }

    /** Returns whether a running task may have listed an object that has since been lost. */
    private boolean isPlanOutdated() {
        return lossMillis > world.idleMillis;
    }

    private static long unrecorded(ArchiveLocation location) {
        return withoutRecord(location).count();
    }

    private static Stream<String> withoutRecord(ArchiveLocation location) {
        return location.stored.keySet().stream()
                .filter(name -> BackupName.isPlain(name) && !location.stored.containsKey(BackupName.recordOf(name)));
    }

    private static boolean replaces(Stored later, Stored backup) {
        return !later.equals(backup)
                && later.log().has(backup.log(), backup.last())
                && (later.log() != backup.log() || later.last() >= backup.last());
    }

    /** Called after more backups than the retention keeps. Late uploads and damage leave objects without an owner. */
    void checkBounds(ArchiveMember leader) {
        ArchiveLocation location = leader.location;
        long history = Timelines.idOf(leader.history.get());
        List<Stored> own = location.backups().stream()
                .filter(backup -> backup.history() == history && !location.damaged.contains(backup.name()))
                .toList();
        world.require(own.size() == world.retention, BOUNDED, own);
        long oldest = own.stream().mapToLong(Stored::last).min().orElseThrow();
        for (Stored object : location.stored.values()) {
            if (object.history() == history && object.isSegment()) {
                world.require(object.last() > oldest, BOUNDED, object.name());
            }
        }
        for (Place place : pruned) {
            boolean ended = place.location == location
                    && location.backups().stream().noneMatch(backup -> backup.history() == place.history);
            boolean ownerless = location.isDamaged()
                    || location.hasLatecomer(id -> id == place.history)
                    || writersOf(place.history).size() > 1;
            if (world.tally.applies(Check.ANCESTOR_BOUNDED, ended && !ownerless)) {
                location.stored
                        .values()
                        .forEach(object -> world.require(object.history() != place.history, BOUNDED, object.name()));
            }
        }
        world.require(leader.schedule.problems().isEmpty(), GAUGE, leader.schedule.problems());
    }
}
