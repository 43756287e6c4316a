/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.app.LogReplay;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.server.feature.backup.ArchiveLocation.Stored;
import dev.quorate.server.feature.backup.ArchiveRules.Check;
import dev.quorate.server.feature.backup.BackupTimelines.Span;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.state.BackupChoice;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.TimelineState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The operator of the {@link ArchiveModel}: restores states, follows the remedy of each error, and checks rule 19. */
final class ArchiveRestores {
    private static final String REAL = "a restore gives a state that the cluster had";
    private static final String EARLY = "a restore by time has no later write";
    private static final String OLDER = "a restore never gives an older state silently";
    private static final String PLACED = "with right clocks, each time of a span can be restored";
    private static final String PASSING = "only damage gets the advice to restore an earlier state";
    private static final String HIDDEN = "no filter hides a later timeline";
    private static final String REMEDY = "the error of a restore has a remedy that works";

    private static final Pattern REVISION = Pattern.compile("--timeline=(\\w+) --rev=(\\d+)");
    private static final Pattern TIME = Pattern.compile("--timeline=(\\w+) --time=(\\S+Z)");
    private static final Pattern HISTORY = Pattern.compile("(?:choose one of |--timeline=)(\\w+)");
    private static final Pattern SETTING = Pattern.compile("To restore [^']*'[^#]*(#timelines=[^']+)'");
    private static final Pattern SEGMENTS = Pattern.compile("move away (\\S+) and the later names");
    private static final Pattern BACKUP = Pattern.compile("(\\S*/backup-\\S+\\w).*[Mm]ove (it|the other backups) away");

    private final ArchiveModel world;
    private TimelineSelection leftOver = TimelineSelection.NONE;
    private int moves; // how often moving objects away has been the remedy
    private final RestoreContext patient = new RestoreContext((cause, failures) -> {}, Runnable::run);

    /** @param history of a cluster that is restored from it */
    record Restored(ArchiveLog log, long id, long index, long revision, StorageReader rows, TimelineState history) {}

    /** A restore that may fail with {@link SnapshotException}. */
    private interface Attempt {
        void run() throws IOException;
    }

    ArchiveRestores(ArchiveModel world) {
        this.world = world;
    }

    /** Restores the latest state, a time and a revision. */
    void check(ArchiveLocation location) throws IOException {
        BackupTimelines all = new BackupTimelines(location.open());
        if (all.spans().isEmpty()) {
            return;
        }
        Span span = all.spans().get(world.random.nextInt(all.spans().size()));
        follow(
                location,
                () -> checkLatest(location, fetch(location, any -> any.latest(null)), TimelineSelection.NONE),
                0);

        long first = all.spans().get(0).first().millis();
        long millis = world.oneIn(3)
                ? between(first, Math.max(first, BackupModel.START + world.nowMillis))
                : between(
                        span.first().millis(),
                        Math.max(span.first().millis(), span.last().millis()));
        restoreTime(location, millis);
        if (world.wrongClocks) { // no skew excuses a write that is missing a day later
            restoreTime(location, BackupModel.START + world.nowMillis + 86_400_000);
        }
        if (all.spans().size() > 1) { // the retention may have deleted the backups of that moment
            restoreTime(location, all.spans().get(1).first().millis() - 1);
        }

        long revision = between(span.first().revision(), span.last().revision());
        boolean sound =
                !location.isDamaged() && !world.rules.isMixed(span.timeline().value());
        world.tally.countIf(Check.SPAN, sound);
        try {
            fetchRevision(location, span.timeline().value(), revision);
        } catch (SnapshotException e) {
            world.require(!sound, "each revision of a span can be restored", FailureText.of(e));
        }
        // What a clone has archived under the ID of an ancestor looks like a part of that ancestor.
        if (world.tally.applies(Check.TIME_PLACED, sound && !world.wrongClocks && !world.events.contains("cloned"))) {
            long start = span.first().millis();
            long end = span.last().millis();
            for (long time : List.of(start, end, world.undatedWrites ? end : between(start, Math.max(start, end)))) {
                try {
                    checkTime(location, time, fetch(location, any -> any.atTime(span.timeline(), time)));
                } catch (SnapshotException e) {
                    world.require(false, PLACED, FailureText.of(e));
                }
            }
        }
        if (world.oneIn(3)) {
            bootstrap(world.oneIn(2) ? world.leader().cluster.log.site : world.random.nextInt(2));
        }
    }

    private void restoreTime(ArchiveLocation location, long millis) throws IOException {
        follow(
                location,
                () -> {
                    Restored restored = fetch(location, any -> any.atTime(null, millis));
                    checkTime(location, millis, restored);
                    for (Stored backup : location.isDamaged() || world.rules.isMixed(restored.id)
                            ? List.<Stored>of()
                            : location.backups()) {
                        world.require(
                                world.rules.succeededMillis(restored.log, backup.log()) > millis - skewSince(restored),
                                OLDER,
                                backup);
                    }
                },
                0);
    }

    private long between(long first, long last) {
        return first + Math.floorMod(world.random.nextLong(), last - first + 1);
    }

    /** After the faults, the location alone gives the last entry. */
    void checkLatestWrite(ArchiveMember leader) throws IOException {
        ArchiveLocation location = leader.location;
        boolean plain = world.locations.size() == 1
                && !location.isDamaged()
                && !location.hasLatecomer(id -> id != Timelines.idOf(leader.history.get()))
                && (!world.ambiguous
                        || location.stored.values().stream().allMatch(object -> object.log() == leader.cluster.log));
        world.tally.countIf(Check.LATEST_WRITE, plain);
        try {
            Restored last = fetch(
                    location, any -> any.latest(plain ? null : new TimelineId(Timelines.idOf(leader.history.get()))));
            world.require(
                    last.log == leader.cluster.log && last.index == last.log.lastIndex(),
                    ArchiveRules.PROGRESS,
                    last.index);
        } catch (SnapshotException e) {
            world.require(location.isDamaged(), ArchiveRules.PROGRESS, FailureText.of(e));
        }
    }

    // ---------------------------------------------------------------- remedies

    private void follow(ArchiveLocation location, Attempt attempt, int depth) throws IOException {
        try {
            attempt.run();
        } catch (SnapshotException e) {
            String error = FailureText.of(e);
            world.require(depth < 12, REMEDY, error);
            world.require(!error.contains("request rate"), PASSING, error);
            Matcher revision = REVISION.matcher(error);
            Matcher history = HISTORY.matcher(error);
            Matcher time = TIME.matcher(error);
            if (time.find()) {
                TimelineId id = Objects.requireNonNull(TimelineId.parse(time.group(1)));
                world.require(
                        depth == 0 || world.wrongClocks || location.isDamaged() || world.events.contains("cloned"),
                        REMEDY,
                        error);
                if (depth == 0) {
                    follow(
                            location,
                            () -> fetch(
                                    location,
                                    any -> any.atTime(
                                            id, Instant.parse(time.group(2)).toEpochMilli())),
                            1);
                }
            } else if (revision.find()) {
                long id = Long.parseUnsignedLong(revision.group(1), 16);
                boolean misdated = error.contains("a clock was wrong");
                world.require(depth == 0 || misdated || location.isDamaged() || world.rules.isMixed(id), REMEDY, error);
                follow(location, () -> fetchRevision(location, id, Long.parseLong(revision.group(2))), depth + 1);
                world.events.add("remedy followed");
            } else if (history.find()) {
                long id = Long.parseUnsignedLong(history.group(1), 16);
                follow(location, () -> fetch(location, any -> any.latest(new TimelineId(id))), depth);
            } else if (!error.contains(" does not have ") && !isArchived(error)) {
                world.require(moveAway(error, () -> follow(location, attempt, depth + 1)), REMEDY, error);
            }
        }
    }

    /** Such an object is intact, so the error must not advise an earlier state. */
    private boolean isArchived(String error) {
        world.require(!error.contains("request rate"), PASSING, error);
        boolean archived = error.contains("archive storage class") && error.contains("readable");
        world.require(!archived || !error.contains("--rev="), PASSING, error);
        return archived;
    }

    /** Moves away what an error names, tries again, and puts it back. Returns false if it names nothing. */
    private boolean moveAway(String error, Attempt again) throws IOException {
        Matcher segments = SEGMENTS.matcher(error);
        Matcher backup = BACKUP.matcher(error);
        String path = segments.find() ? segments.group(1) : backup.find() ? backup.group(1) : "";
        for (ArchiveLocation location : world.locations) {
            for (Stored named : List.copyOf(location.stored.values())) {
                if (location.open().locate(named.name()).equals(path)) {
                    Map<Stored, byte[]> moved = new HashMap<>();
                    for (Stored object : List.copyOf(location.stored.values())) {
                        if (named.isSegment()
                                ? object.name().startsWith(SegmentName.prefix(new TimelineId(named.history())))
                                        && object.name().compareTo(named.name()) >= 0
                                : object.backup().equals(named.name())) {
                            moved.put(object, location.read(object.name()));
                            location.write(object.name(), null);
                            location.stored.remove(object.name());
                        }
                    }
                    again.run();
                    for (Map.Entry<Stored, byte[]> object : moved.entrySet()) {
                        location.write(object.getKey().name(), object.getValue());
                        location.stored.put(object.getKey().name(), object.getKey());
                    }
                    moves++;
                    world.events.add("moved away");
                    return true;
                }
            }
        }
        return false;
    }

    // ---------------------------------------------------------------- restores

    /** Does what empty seeds do with {@code --initial-snapshot}. Returns null if they wait. */
    @Nullable
    Restored bootstrap(int site) throws IOException {
        return bootstrap(ArchiveModel.ownerAt(site), leftOver, 0);
    }

    /** Fetches the latest state of a cluster to a file, from which seeds start. Returns null if that fails. */
    @Nullable
    Restored fetchForMove(ArchiveMember leader) throws IOException {
        try {
            if (leader.history.get() instanceof Timeline timeline) {
                Restored file = fetch(leader.location, any -> any.latest(timeline.id()));
                return new Restored(file.log, file.id, file.index, file.revision, file.rows, Ancestry.RESTORED);
            }
            return null;
        } catch (SnapshotException e) {
            return null;
        }
    }

    private @Nullable Restored bootstrap(BackupOwner owner, TimelineSelection selection, int depth) throws IOException {
        try {
            List<KnownSnapshot> files = new ArrayList<>();
            List<InitialSnapshots> seeds = new ArrayList<>(); // of each file
            for (ArchiveLocation location : world.locations) {
                InitialSnapshots seed = new InitialSnapshots(
                        location.folder,
                        location.openThrottled(),
                        null,
                        Timelines.search(ArchiveModel.FORMAT, owner, selection, patient));
                List<KnownSnapshot> found = seed.find();
                world.require(
                        !found.isEmpty() || location.backups().isEmpty(),
                        "seeds never start empty beside a backup",
                        "");
                files.addAll(found);
                found.forEach(file -> seeds.add(seed));
            }
            if (files.stream().noneMatch(KnownSnapshot::isOffered)) {
                return null;
            }
            BackupChoice choice = BackupChoice.among(files, owner, selection);
            KnownSnapshot chosen = choice.snapshot();
            List<String> settings = SETTING.matcher(choice.choices())
                    .results()
                    .map(found -> found.group(1))
                    .toList();
            if (!settings.isEmpty()) {
                return choose(
                        owner,
                        settings.get(world.oneIn(4) ? world.random.nextInt(settings.size()) : 0),
                        selection,
                        depth);
            }
            if (chosen == null || chosen.origin() == null) {
                return null;
            }
            RestorePoint point = seeds.get(choice.index()).pointOf(chosen);
            Restored restored = restore(point, chosen);
            for (ArchiveLocation location : world.locations) {
                checkLatest(location, restored, selection);
                checkSuccessors(location, restored, selection);
            }
            return restored;
        } catch (SnapshotException e) {
            String error = FailureText.of(e);
            boolean unrecorded = error.contains("Make the record readable");
            world.require(
                    depth < 12
                            && (unrecorded
                                    || isArchived(error)
                                    || moveAway(error, () -> bootstrap(owner, selection, depth + 1))),
                    REMEDY,
                    error);
            return null;
        }
    }

    /** Restarts the seeds with a setting that they have printed. The operator may leave it in place. */
    private @Nullable Restored choose(BackupOwner owner, String setting, TimelineSelection before, int depth)
            throws IOException {
        TimelineSelection next = TimelineSelection.parse("location" + setting);
        world.require(!next.equals(before) && depth < 12, REMEDY, setting);
        int movedBefore = moves;
        Restored restored = bootstrap(owner, next, depth + 1);
        world.require(
                restored != null
                        ? new TimelineId(restored.id).equals(next.chosen())
                        : moves > movedBefore // a dropped WAL, or a folder on each machine, leaves gaps too
                                || world.locations.stream().anyMatch(ArchiveLocation::isDamaged)
                                || world.rules.isMixed(
                                        Objects.requireNonNull(next.chosen()).value()),
                REMEDY,
                setting);
        world.tally.countIf(Check.CHOSEN_TIMELINE, restored != null);
        leftOver = world.oneIn(3) ? next : TimelineSelection.NONE;
        world.events.add("timeline chosen");
        return restored;
    }

    private Restored fetch(ArchiveLocation location, Function<BackupTimelines, RestorePoint> choice)
            throws IOException {
        return restore(choice.apply(new BackupTimelines(location.openThrottled(), patient, List.of())), null);
    }

    private void fetchRevision(ArchiveLocation location, long history, long revision) throws IOException {
        long reached = fetch(location, any -> any.atRevision(new TimelineId(history), revision)).revision;
        world.require(reached == revision, OLDER, reached + " instead of " + revision);
    }

    /** Restores a state as {@code fetch} does, or as a seed does with the file that it has chosen. */
    private Restored restore(@Nullable RestorePoint point, @Nullable KnownSnapshot chosen) {
        StorageEngine engine = new MapStorageEngine(Buckets.ALL);
        LogMark reached = point != null
                ? point.start()
                : new LogMark(Objects.requireNonNull(chosen).position().index(), chosen.revision(), 0);
        try (SnapshotFile file = point != null
                ? point.open(ArchiveModel.FORMAT, world.work.resolve("download"), bytes -> {})
                : ArchiveModel.FORMAT.open(
                        Path.of(Objects.requireNonNull(chosen).path()))) {
            long index = chosen == null ? reached.index() : 3;
            StoreReplacement.install(engine, new SnapshotMark(index, 1, ConfState.EMPTY), file, bytes -> {});
        }
        if (point != null && point.entriesMax() > 0) {
            try (LogReplay log = world.replayOn(engine)) {
                reached = point.replay(entries -> log.applyAndCompact(entries.stream()
                        .map(entry -> chosen == null ? entry : new Entry(1, 3, entry.type(), entry.data()))
                        .toList()));
            }
            world.events.add("replayed");
        }
        long id = point != null
                ? point.timelineId().value()
                : Objects.requireNonNull(chosen).timelineId().value();
        List<Object> content = ArchiveLog.content(engine);
        ArchiveLog found = null;
        for (ArchiveLog log : world.rules.writersOf(id)) {
            ArchiveLog.State state = log.states.get(reached.index());
            if (state != null
                    && state.revision() == reached.revision()
                    && ArchiveLog.content(state.rows()).equals(content)) {
                found = log;
            }
        }
        world.require(found != null, REAL, reached);
        TimelineState history = chosen == null ? Ancestry.NONE : chosen.restoredAncestry();
        return new Restored(Objects.requireNonNull(found), id, reached.index(), reached.revision(), engine, history);
    }

    // ---------------------------------------------------------------- what a restore must have

    private void checkLatest(ArchiveLocation location, Restored restored, TimelineSelection selection) {
        for (Stored backup : location.backups()) {
            if (isExcluded(backup, selection)) {
                continue;
            }
            long reach = ArchiveRules.reach(location, backup, true);
            if (backup.history() == restored.id && backup.log() == restored.log) {
                for (Stored segment : reach > 0 ? location.segments(restored.id) : List.<Stored>of()) {
                    reach = Math.max(reach, segment.last()); // also after a gap
                }
                if (world.tally.applies(Check.LATEST_OF_TIMELINE, !world.rules.isMixed(restored.id))) {
                    world.require(reach <= restored.index, OLDER, backup);
                }
            } else if (reach > 0 && areDistinct(backup, restored)) {
                world.require(backup.log() != restored.log || reach <= restored.index, OLDER, backup);
                if (world.tally.applies(Check.HIDDEN_BACKUP, !mayLookEarlier(backup, restored))) {
                    world.require(!isLater(backup, restored), HIDDEN, backup);
                }
            }
        }
    }

    /** Segments count too, if they have a write of a client. */
    private void checkSuccessors(ArchiveLocation location, Restored restored, TimelineSelection selection) {
        for (Stored object : location.stored.values()) {
            boolean other = object.isSegment() && object.log() != restored.log && !isExcluded(object, selection);
            if (world.tally.applies(
                    Check.HIDDEN_SEGMENT,
                    other && areDistinct(object, restored) && !mayLookEarlier(object, restored))) {
                ArchiveLog.State write = object.log().firstWriteAfter(object.first() - 1);
                world.require(
                        !isLater(object, restored)
                                || write == null
                                || write.entry().index() > object.last(),
                        HIDDEN,
                        object.name());
            }
        }
    }

    /** Returns whether each of the two timelines stands for one log. */
    private boolean areDistinct(Stored object, Restored restored) {
        return !world.rules.isMixed(object.history()) && !world.rules.isMixed(restored.id);
    }

    /** Only clocks order the timelines of two sites. */
    private boolean mayLookEarlier(Stored object, Restored restored) {
        return object.log().site != restored.log.site && skewSince(restored) > 0;
    }

    private long skewSince(Restored restored) {
        return world.clocks.skewSince(restored.log.at(restored.index).sentMillis());
    }

    private static boolean isExcluded(Stored object, TimelineSelection selection) {
        return selection.excluded().contains(new TimelineId(object.history()));
    }

    private static boolean isLater(Stored backup, Restored restored) {
        return backup.log().succeeds(restored.log);
    }

    private void checkTime(ArchiveLocation location, long millis, Restored restored) {
        if (!world.tally.applies(Check.NO_LATER_WRITE, !world.rules.isMixed(restored.id))) {
            return;
        }
        long sent = restored.log.at(restored.index).sentMillis();
        world.require(BackupModel.START + sent + world.clocks.slowestSince(sent) <= millis, EARLY, restored.index);
        if (world.tally.applies(Check.TIME, !location.isDamaged())) {
            world.tally.countIf(Check.TIME_WITH_SKEW, skewSince(restored) > 0);
            checkHasWritesUpTo(millis - skewSince(restored), restored);
        }
    }

    private void checkHasWritesUpTo(long millis, Restored restored) {
        ArchiveLog.State next = restored.log.firstWriteAfter(restored.index);
        world.require(
                next == null || BackupModel.START + next.sentMillis() >= millis,
                OLDER,
                restored.index + " for " + millis);
    }
}
