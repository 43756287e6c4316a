/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.files.DurableFiles;
import dev.quorate.member.app.LogReplay;
import dev.quorate.member.digest.Verdict;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.server.feature.backup.ArchiveLocation.Fault;
import dev.quorate.server.feature.backup.ArchiveLocation.Stored;
import dev.quorate.server.feature.backup.ArchiveMember.Cluster;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.state.BackupChoice;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import dev.quorate.server.timeline.Ancestry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * The part of the {@link ArchiveModel} in which one member has wrong data, and often wrong revisions. The member may
 * lead and write backups before it is outvoted. The cluster then lives with the verdict through leader changes,
 * restarts and faults of the location, until the operator ends it in one of three ways. At last, wrong data is
 * discarded without a verdict on it.
 */
final class OutvotedModel {
    enum Rule {
        SILENT("backups with wrong data are reported"),
        NAMED("a restore has the right data, or says that it may not"),
        AVOIDED("a restore prefers the backup of another member"),
        IDLE("an outvoted member writes no backup and deletes nothing"),
        ARCHIVES("an outvoted leader archives the log"),
        MARKS("the log of a good leader continues with the revision of its backup"),
        KEPT("until a good backup exists, retention only makes room"),
        AT_ONCE("a good leader writes a backup at once"),
        ENDS("after the remedy, the backups are right and nothing is reported"),
        DISCARDED("the latest backup has no data that the cluster has discarded"),
        ONCE("discarded data causes at most one backup in each location");

        private final String text;

        Rule(String text) {
            this.text = text;
        }
    }

    private static final List<Fault> FAULTS =
            List.of(Fault.NONE, Fault.DOWN, Fault.READ_ONLY, Fault.FULL, Fault.IMMUTABLE);

    private final ArchiveModel world;
    private final Cluster cluster;
    private final Tally<Rule> applied = new Tally<>(Rule.class);
    private final Map<Stored, Long> writers = new HashMap<>(); // of the backups
    private final Set<Stored> wrong = new HashSet<>(); // the backups with wrong data
    private long odd; // the member with wrong data

    OutvotedModel(long seed, Path work) throws IOException {
        world = new ArchiveModel(seed, work);
        world.logInterval = world.oneIn(4) ? Duration.ZERO : world.logInterval;
        world.locations.forEach(location -> location.beforeDeletion = this::checkDeletion);
        Entry first = new Entry(1, 3, EntryType.NORMAL, Bytes.EMPTY);
        cluster = new Cluster(new ArchiveLog(world, new MapStorageEngine(Buckets.ALL), first, 0));
    }

    /** Runs the seeds {@code FIRST} to {@code LAST}, until one violates a rule. */
    public static void main(String[] arguments) throws IOException {
        for (long seed = Long.parseLong(arguments[0]); seed <= Long.parseLong(arguments[1]); seed++) {
            Path work = Files.createTempDirectory("outvoted-model");
            try {
                new OutvotedModel(seed, work).run();
            } finally {
                DurableFiles.deleteTree(work);
            }
        }
    }

    /** Returns how often each rule has applied. */
    Tally<Rule> run() throws IOException {
        try {
            world.start(cluster, Ancestry.NONE);
            pass(8);
            int place = world.random.nextInt(3);
            long index = plant(place);
            boolean crowded = world.oneIn(2); // with backups that have expired
            setFault(crowded ? Fault.IMMUTABLE : Fault.NONE);
            for (int round = world.random.nextInt(4) + (crowded ? 1 : 0); round > 0; round--) {
                world.elect(cluster, world.oneIn(4) ? world.random.nextInt(3) : place);
                pass(2);
                world.nowMillis += world.interval.toMillis();
                pass(8);
            }
            if (world.oneIn(5)) {
                forgetWriters();
            }
            cluster.verdicts = List.of(new Verdict(odd, index - 1, index, Long.MAX_VALUE));
            setFault(Fault.NONE);
            if (crowded) {
                disturb(Fault.FULL);
            } else if (!world.oneIn(4)) {
                liveWithoutFaults(place);
            }
            for (int round = world.random.nextInt(5); round > 0; round--) {
                disturb(FAULTS.get(world.random.nextInt(FAULTS.size())));
            }
            remedy(place);
            checkEnd(place);
            discard(world.random.nextInt(3));
            return applied;
        } finally {
            world.close();
        }
    }

    private void require(boolean holds, Rule rule, Object detail) {
        applied.count(rule);
        world.require(holds, rule.text, detail);
    }

    /** The member applies a put in place of the next entry. Returns the index of that entry. */
    private long plant(int place) {
        odd = cluster.members.get(place).id;
        ArchiveLog.State last = cluster.log.at(cluster.log.lastIndex());
        ArchiveLog data = new ArchiveLog(world, last.rows(), last.entry(), 0);
        PutRequest put = PutRequest.of(Bytes.utf8("wrong"), Bytes.EMPTY);
        data.append(EntryType.NORMAL, Commands.encode(CommandHeader.of(1), new Command.Put(put)));
        cluster.log.write();
        cluster.wrongData.put(odd, data);
        return data.lastIndex();
    }

    /** Gives the records the format of release 0.0.7, so that the odd member may have written any of them. */
    private void forgetWriters() throws IOException {
        for (ArchiveLocation location : world.locations) {
            BackupCatalog catalog = new BackupCatalog(location.open());
            for (BackupCatalog.Entry backup : catalog.listWithoutLog()) {
                BackupOrigin was = Objects.requireNonNull(backup.origin());
                catalog.addRecord(
                        backup.name(),
                        backup.latest().content(),
                        new BackupOrigin(was.timeline(), was.owner(), was.millis(), true));
            }
        }
        writers.replaceAll((backup, writer) -> odd);
    }

    private void liveWithoutFaults(int place) throws IOException {
        pass(3);
        checkRestores();
        if (cluster.leader == place) {
            world.nowMillis += world.interval.toMillis();
            pass(ArchiveModel.PROGRESS_SECONDS);
            checkRestores();
            if (!world.logInterval.isZero()
                    && !cluster.leader().location.backups().isEmpty()) {
                require(world.rules.lagSeconds(cluster) <= 4, Rule.ARCHIVES, world.rules.lagSeconds(cluster));
            }
        }
        if (world.oneIn(2)) {
            world.elect(cluster, (place + 1) % 3);
            boolean idle = world.oneIn(2);
            for (int second = 0; second < ArchiveModel.PROGRESS_SECONDS; second++) {
                step(!idle);
            }
            require(isRight(bootstrap()) && problems().isEmpty(), Rule.AT_ONCE, problems());
            if (idle) {
                pass(3);
                checkFirstMarks();
            }
        }
    }

    private void setFault(Fault fault) {
        for (ArchiveLocation location : world.locations) {
            location.fault = fault;
            location.capacity = location.stored.size() - world.random.nextInt(8);
        }
    }

    private void disturb(Fault fault) throws IOException {
        setFault(fault);
        int place = world.random.nextInt(3);
        if (world.oneIn(3)) {
            world.restart(cluster, place);
        }
        world.elect(cluster, place);
        pass(2);
        world.nowMillis += world.oneIn(2) ? Math.max(60_000, world.interval.toMillis()) : 0;
        pass(8);
        require(!problems().isEmpty() || isRight(bootstrap()), Rule.SILENT, fault);
        if (fault == Fault.NONE) {
            checkRestores();
        }
    }

    /** The member is replaced, or gets a snapshot, or the operator declares its data right and lifts the verdict. */
    private void remedy(int place) throws IOException {
        Verdict verdict = cluster.verdicts.get(0);
        int way = world.random.nextInt(3);
        if (way == 0) {
            setFault(Fault.NONE);
            pass(8);
            cluster.verdicts = List.of();
            cluster.lifts = Set.of(1L);
        } else {
            world.elect(cluster, (place + 1) % 3);
            if (way == 1) {
                cluster.log.changeMember(ConfChange.Type.REMOVE_NODE, odd);
                world.join(cluster, place, Ancestry.NONE);
            }
            cluster.verdicts = List.of(new Verdict(odd, verdict.after(), verdict.last(), cluster.log.lastIndex()));
        }
        cluster.wrongData.clear();
        pass(8);
        if (way != 0) {
            require(!problems().isEmpty() || isRight(bootstrap()), Rule.SILENT, way);
        }
    }

    private void checkEnd(int place) throws IOException {
        setFault(Fault.NONE);
        world.nowMillis += 300_000; // the longest pause after a failed backup
        pass(8);
        world.elect(cluster, place);
        pass(ArchiveModel.PROGRESS_SECONDS);
        require(isRight(bootstrap()) && problems().isEmpty(), Rule.ENDS, problems());
        checkRestores();
        long backups = world.rules.backupsWritten;
        world.restart(cluster, place);
        for (int second = 0; second < 20; second++) {
            step(true);
            require(problems().isEmpty(), Rule.ENDS, problems());
        }
        require(world.rules.backupsWritten - backups <= 60 / world.interval.toSeconds(), Rule.ENDS, "more backups");
        for (int i = 0; i <= world.retention; i++) {
            world.nowMillis += world.interval.toMillis();
            pass(3);
        }
        ArchiveLocation location = cluster.leader().location;
        require(
                location.backups().size() == world.retention
                        && location.stored.keySet().stream().noneMatch(name -> name.startsWith(".outvoted-backup")),
                Rule.ENDS,
                location.stored.keySet());
    }

    /** A member with wrong data writes the latest backup, and no verdict ever names it. */
    private void discard(int place) throws IOException {
        cluster.verdicts = List.of();
        world.interval = Duration.ofHours(6); // so that no scheduled backup hides a missing one
        for (int each = 0; each < 3; each++) {
            world.restart(cluster, each);
        }
        plant(place);
        world.nowMillis += world.interval.toMillis();
        world.elect(cluster, place);
        pass(ArchiveModel.PROGRESS_SECONDS);
        int way = world.random.nextInt(4);
        if (way < 2 && world.oneIn(3)) {
            forgetWriters();
        }
        world.elect(cluster, (place + 1) % 3);
        pass(world.oneIn(2) ? 0 : 8);
        long backups = world.rules.backupsWritten;
        switch (way) {
            case 0 -> {
                cluster.log.changeMember(ConfChange.Type.REMOVE_NODE, odd);
                world.join(cluster, place, Ancestry.NONE);
                if (world.oneIn(2)) { // it catches up from the log
                    cluster.members.get(place).dropped = cluster.leader().dropped;
                }
            }
            case 1 -> cluster.snapshots.put(odd, cluster.log.lastIndex());
            case 2 -> new ArchiveMember(world, cluster, place, odd, Ancestry.NONE, cluster.members.get(place).dropped);
            default -> cluster.lifts = Set.of(1L, 2L); // the operator has chosen the other side
        }
        cluster.wrongData.clear();
        boolean idle = world.oneIn(2);
        for (int round = 0; round < 4; round++) {
            world.nowMillis += 60_000; // the pause between two checks of the location
            for (int second = 0; second < ArchiveModel.PROGRESS_SECONDS; second++) {
                step(!idle);
            }
            require(isRight(bootstrap()) && problems().isEmpty(), Rule.DISCARDED, way + " " + problems());
            if (round == 0 && way < 3) { // the replaced member archives at once, as it does at a planned stop
                if (world.oneIn(2)) {
                    world.restart(cluster, place);
                }
                world.elect(cluster, place);
                pass(1);
                require(isRight(bootstrap()), Rule.DISCARDED, way + " in its former directory");
            }
            world.restart(cluster, cluster.leader);
            world.elect(cluster, world.random.nextInt(3));
        }
        require(world.rules.backupsWritten - backups <= world.locations.size(), Rule.ONCE, way);
        if (world.locations.size() > 1) {
            removeWhileDown(place);
        }
    }

    /** A member with wrong data writes a backup outside the schedule, and never responds to a later leader. */
    private void removeWhileDown(int place) {
        for (int each = 0; each < 3; each++) { // so that the next leader finds no backup due
            world.elect(cluster, (place + each) % 3);
            world.nowMillis += world.interval.toMillis();
            pass(8);
        }
        cluster.snapshots.put(cluster.members.get(place).id, cluster.log.lastIndex());
        plant(place);
        world.elect(cluster, place);
        pass(8);
        long backups = world.rules.backupsWritten;
        cluster.leader().killed = true;
        world.elect(cluster, (place + 1) % 3);
        pass(world.oneIn(2) ? 0 : 8);
        require(world.rules.backupsWritten == backups, Rule.ONCE, "before the removal");
        cluster.log.changeMember(ConfChange.Type.REMOVE_NODE, odd);
        world.join(cluster, place, Ancestry.NONE);
        cluster.members.get(place).killed = true; // so that nobody reports what its directory has
        for (int round = 0; round < 2; round++) {
            world.elect(cluster, (place + 1 + world.random.nextInt(2)) % 3);
            pass(ArchiveModel.PROGRESS_SECONDS);
            Stored latest = Collections.max(writers.keySet(), Comparator.comparingLong(Stored::last));
            require(
                    !wrong.contains(latest)
                            && isRight(bootstrap())
                            && problems().isEmpty(),
                    Rule.DISCARDED,
                    "its writer is down " + problems());
        }
        require(world.rules.backupsWritten - backups <= 1, Rule.ONCE, "after the removal");
    }

    private List<?> problems() {
        return cluster.leader().schedule.problems();
    }

    private void pass(int seconds) {
        for (int second = 0; second < seconds; second++) {
            step(true);
        }
    }

    /** No request hangs, so the leader has written each backup that appears. */
    private void step(boolean writes) {
        world.nowMillis += 1000;
        if (writes) {
            cluster.log.write();
        }
        for (ArchiveMember member : cluster.members) {
            member.applyCommitted();
            member.tick();
        }
        world.turns.runDue(world.nowMillis);
        cluster.members.forEach(ArchiveMember::idle);
        world.rules.observe(cluster);
        ArchiveMember leader = cluster.leader();
        for (Stored backup : leader.location.backups()) {
            if (writers.putIfAbsent(backup, leader.id) == null && cluster.wrongData.containsKey(leader.id)) {
                wrong.add(backup);
                require(cluster.verdicts.isEmpty(), Rule.IDLE, backup);
            }
        }
    }

    private void checkDeletion(ArchiveMember member, Stored object) {
        if (cluster.verdicts.isEmpty()) {
            return;
        }
        require(!cluster.wrongData.containsKey(member.id), Rule.IDLE, object.name());
        List<Stored> all = member.location.backups().stream()
                .sorted(Comparator.comparingLong(Stored::last).reversed())
                .toList();
        if (!all.isEmpty() && wrong.contains(all.get(0))) {
            boolean lastGood = all.stream()
                    .filter(backup -> writers.getOrDefault(backup, 0L) != odd)
                    .limit(1)
                    .anyMatch(backup -> object.isSegment()
                            ? object.last() > backup.last()
                                    && ArchiveRules.reach(member.location, backup, true)
                                            >= all.get(0).last()
                            : backup.backup().equals(object.name()));
            require(member.location.fault == Fault.FULL && !lastGood, Rule.KEPT, object.name());
        }
    }

    /** Restores the latest state and the time of each backup. The members have had time to reach the location. */
    private void checkRestores() throws IOException {
        checkNamed(bootstrap());
        for (ArchiveLocation location : world.locations) {
            BackupTimelines timelines = new BackupTimelines(location.open());
            for (Stored backup : location.backups()) {
                RestorePoint point = timelines.atTime(null, backup.millis());
                checkNamed(point);
                checkRefusal(timelines, point);
                if (wrong.contains(backup)) {
                    require(timelines.outvoted().toString().contains(backup.backup()), Rule.NAMED, backup);
                    if (location.backups().stream()
                            .anyMatch(other -> writers.getOrDefault(other, 0L) != odd
                                    && other.last() < backup.last()
                                    && ArchiveRules.reach(location, other, true) >= backup.last())) {
                        require(isRight(point), Rule.AVOIDED, backup);
                    }
                }
            }
        }
    }

    /** Release 0.0.7 knows no markers, so it checks the revision of every mark. */
    private void checkFirstMarks() throws IOException {
        BackupCatalog catalog = new BackupCatalog(cluster.leader().location.open());
        BackupCatalog.Entry backup = catalog.listWithoutLog().get(0);
        for (SegmentName name : catalog.log(backup.timelineId(), backup.index())) {
            LogMark mark = catalog.read(name).marks().get(0);
            if (mark.index() == backup.index()) {
                require(mark.revision() == backup.mark().revision(), Rule.MARKS, name);
            }
        }
    }

    private void checkRefusal(BackupTimelines timelines, RestorePoint point) throws IOException {
        String refusal = timelines.refusalOf(point.backup()).orElse("");
        require(refusal.isEmpty() != point.isOutvoted(), Rule.NAMED, refusal);
        int from = refusal.lastIndexOf(", from ");
        if (from >= 0) {
            String good = refusal.substring(from + ", from ".length());
            require(timelines.refusalOf(good).isEmpty(), Rule.NAMED, refusal);
        }
    }

    private void checkNamed(RestorePoint point) {
        boolean named =
                point.isOutvoted() && point.warning().orElse("").contains(point.backup() + " may have wrong data");
        require(isRight(point) || named, Rule.NAMED, point.backup());
    }

    /** Returns what empty seeds restore. */
    private RestorePoint bootstrap() {
        List<KnownSnapshot> files = new ArrayList<>();
        List<InitialSnapshots> seeds = new ArrayList<>(); // of each file
        for (ArchiveLocation location : world.locations) {
            InitialSnapshots seed = new InitialSnapshots(
                    location.folder, location.open(), null, Timelines.search(ArchiveModel.FORMAT, ArchiveModel.OWNER));
            for (KnownSnapshot file : seed.find()) {
                if (file.isOffered()) { // the operator does without segments that follow no backup
                    files.add(KnownSnapshot.decode(file.encode()));
                    seeds.add(seed);
                }
            }
        }
        BackupChoice choice = BackupChoice.among(files, ArchiveModel.OWNER, TimelineSelection.NONE);
        KnownSnapshot chosen = Objects.requireNonNull(choice.snapshot());
        RestorePoint point = Objects.requireNonNull(seeds.get(choice.index()).pointOf(chosen));
        require(chosen.isOutvoted() == point.isOutvoted(), Rule.NAMED, "the seeds wait only for suspect data");
        return point;
    }

    private boolean isRight(RestorePoint point) {
        StorageEngine engine = new MapStorageEngine(Buckets.ALL);
        try (SnapshotFile file = point.open(ArchiveModel.FORMAT, world.work.resolve("download"), bytes -> {})) {
            StoreReplacement.install(
                    engine, new SnapshotMark(point.start().index(), 1, ConfState.EMPTY), file, bytes -> {});
        }
        long index = 0;
        try (LogReplay log = world.replayOn(engine)) {
            index = point.replay(log::applyAndCompact).index();
        } catch (SnapshotException e) {
            require(false, Rule.NAMED, e);
        }
        return ArchiveLog.content(engine)
                .equals(ArchiveLog.content(cluster.log.at(index).rows()));
    }
}
