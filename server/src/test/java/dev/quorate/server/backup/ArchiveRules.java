/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.server.backup.ArchiveLocation.Stored;
import dev.quorate.server.backup.ArchiveMember.Cluster;
import dev.quorate.server.backup.store.BackupName;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What the members of the {@link ArchiveModel} may do, stated in terms of the logs that wrote each object. */
final class ArchiveRules {
    static final String PROGRESS = "after the faults, the archive soon has the latest write";
    static final String AT_ONCE = "a new leader archives at once";
    /** The log interval and two minutes. */
    static final int ALARM_SECONDS = 123;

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
    private final Set<Place> pruned = new HashSet<>(); // of which the retention has deleted a backup
    private final Set<Place> recorded = new HashSet<>();
    private final Map<List<Long>, Stored> numbers = new HashMap<>();
    private final Set<Stored> raced = new HashSet<>(); // records of two logs with the same number
    private int silentSeconds; // for which an alarm has been due
    private int secondsSinceLoss = ALARM_SECONDS;

    /** A timeline in a location. */
    private record Place(ArchiveLocation location, long history) {}

    ArchiveRules(ArchiveModel world) {
        this.world = world;
    }

    /** A copy of all volumes has the id of their history too, until a leader sees an object of the other log. */
    void shared(long history) {
        shared.add(history);
    }

    boolean isShared(long history) {
        return shared.contains(history);
    }

    boolean hasCopies() {
        return !shared.isEmpty();
    }

    List<ArchiveLog> writersOf(long history) {
        return writers.getOrDefault(history, List.of());
    }

    /** Returns the time of the first backup that a log wrote on the way from an ancestor to a later log. */
    long succeededMillis(ArchiveLog ancestor, ArchiveLog later) {
        return firstMillis.entrySet().stream()
                .filter(log -> log.getKey().ancestors.containsKey(ancestor) && later.has(log.getKey(), 0))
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
            world.require(logs.size() == 1 || isShared(object.history()), WRITER, object.name());
            boolean isBackup = !object.isSegment() && !object.isTimelineRecord();
            firstMillis.merge(object.log(), isBackup ? object.millis() : Long.MAX_VALUE, Math::min);
            backupsWritten += isBackup ? 1 : 0;
        }
    }

    /** Returns the last index that a backup and the segments of its history reach. */
    static long reach(ArchiveLocation location, Stored backup, boolean intact) {
        if (intact && (location.damaged.contains(backup.name()) || location.damaged.contains(backup.backup()))) {
            return 0;
        }
        List<Stored> log = new ArrayList<>(location.segments(backup.history()));
        log.sort(Comparator.comparingLong(Stored::first));
        long end = backup.last();
        for (Stored segment : log) {
            if (segment.first() <= end + 1
                    && segment.log() == backup.log()
                    && !(intact && location.damaged.contains(segment.name()))) {
                end = Math.max(end, segment.last());
            }
        }
        return end;
    }

    private static long restorable(ArchiveMember leader) {
        return leader.location.backups().stream()
                .filter(backup -> backup.log() == leader.cluster.log)
                .mapToLong(backup -> reach(leader.location, backup, true))
                .max()
                .orElse(0);
    }

    boolean isComplete(ArchiveMember leader) {
        return restorable(leader) == leader.cluster.log.lastIndex();
    }

    static double gauge(ArchiveMember member) {
        return member.metrics.value("quorate_backup_log_unarchived_seconds");
    }

    /** Returns the age of the oldest write of a client that no location has the objects for. */
    long lagSeconds(Cluster cluster) {
        long restorable = world.locations.stream()
                .flatMapToLong(location -> location.backups().stream()
                        .filter(backup -> backup.log() == cluster.log)
                        .mapToLong(backup -> reach(location, backup, false)))
                .max()
                .orElse(cluster.log.states.firstKey());
        ArchiveLog.State oldest = cluster.log.firstWriteAfter(restorable);
        return oldest == null ? 0 : (world.nowMillis - oldest.sentMillis()) / 1000;
    }

    void checkGauge(ArchiveMember leader) {
        if (world.locations.stream().noneMatch(location -> location.wasDamaged) && !hasCopies() && !world.wrongClocks) {
            long seconds = Math.min(lagSeconds(leader.cluster), (world.nowMillis - leader.leaderSince) / 1000);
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
    }

    /** A member that has just started or become the leader needs some seconds to find out. */
    void checkAlarm(Cluster cluster) {
        boolean due = ++secondsSinceLoss > ALARM_SECONDS
                && lagSeconds(cluster) > ALARM_SECONDS
                && !hasCopies()
                && !world.wrongClocks;
        boolean reported = cluster.members.stream()
                .anyMatch(member -> !member.schedule.problems().isEmpty());
        silentSeconds = due && !reported ? silentSeconds + 1 : 0;
        world.require(silentSeconds <= 35, ALARM, lagSeconds(cluster));
        if (due && reported) {
            world.events.add("alarm");
        }
    }

    void checkHealthy(Cluster cluster) {
        for (ArchiveMember member : cluster.members) {
            world.require(member.schedule.problems().isEmpty(), HEALTHY, member.schedule.problems());
        }
    }

    /** A backup that restores a moment of the promised past goes only if there are too many. */
    private void checkPast(ArchiveLocation location, Stored deleted) {
        long start = BackupModel.START + world.nowMillis - (world.retention - 1) * world.interval.toMillis();
        List<Stored> all = location.backups();
        world.require(
                location.wasFull
                        || location.wasDamaged
                        || !location.latecomers.isEmpty()
                        || world.wrongClocks
                        || hasCopies()
                        || all.size() > 3L * world.retention
                        || unrecorded(location) > 0
                        || all.stream().anyMatch(other -> replaces(other, deleted) && other.millis() <= start + 30_000),
                PAST,
                deleted.name());
    }

    void checkDeletion(ArchiveMember member, ArchiveLocation location, Stored object) {
        ArchiveLog own = member.cluster.log;
        if (object.isTimelineRecord()) {
            boolean rewritten = member.history.get().is(new TimelineId(object.history()));
            world.require(rewritten || location.segments(object.history()).isEmpty(), NEEDED, object.name());
            return;
        }
        Stored described = location.stored.getOrDefault(BackupName.recordOf(object.name()), object);
        if (isShared(described.history())
                && (object.isSegment()
                        || raced.contains(described)
                        || Timelines.idOf(member.history.get()) != described.history())) {
            return; // names and records do not tell the copy from the log that this one descends from
        }
        world.require(own.has(described.log(), described.last()), OWNER, object.name());
        if (!object.isSegment()) {
            if (!described.equals(object)) {
                world.require(
                        location.wasDamaged
                                || location.latecomers.contains(described.name())
                                || location.backups().stream().anyMatch(other -> replaces(other, described)),
                        "a backup with a record is deleted only after a later one",
                        object.name());
                checkPast(location, described);
                pruned.add(new Place(location, described.history()));
            }
            return;
        }
        world.events.add(object.log() == own ? "own log deleted" : "ancestor's log deleted");
        for (Stored backup : location.backups()) {
            if (backup.history() == object.history() && backup.last() < object.last()) {
                long later = location.backups().stream()
                        .filter(other -> replaces(other, backup))
                        .filter(other -> other.log() != backup.log() || other.last() >= object.last())
                        .count();
                later += location.folder == null ? 0 : unrecorded(location); // in a folder, they count too
                world.require(
                        later >= (location.wasFull ? 1 : world.retention) || location.wasDamaged,
                        NEEDED,
                        object.name());
            }
        }
    }

    private static long unrecorded(ArchiveLocation location) {
        return location.stored.keySet().stream()
                .filter(name -> BackupName.isPlain(name) && !location.stored.containsKey(BackupName.recordOf(name)))
                .count();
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
            } else if (pruned.contains(new Place(location, object.history()))
                    && location.backups().stream().noneMatch(backup -> backup.history() == object.history())) {
                world.require(
                        location.wasDamaged || !location.latecomers.isEmpty() || isShared(object.history()),
                        BOUNDED,
                        object.name());
            }
        }
        world.require(leader.schedule.problems().isEmpty(), GAUGE, leader.schedule.problems());
    }
}
