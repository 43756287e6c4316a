/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.files.DurableFiles;
import dev.quorate.member.app.LogReplay;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.member.runtime.Threads;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.backup.ArchiveLocation.Fault;
import dev.quorate.server.feature.backup.ArchiveLocation.Stored;
import dev.quorate.server.feature.backup.ArchiveMember.Cluster;
import dev.quorate.server.feature.backup.ArchiveRestores.Restored;
import dev.quorate.server.feature.backup.ArchiveRules.Check;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.simulation.RowFiles;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.TimelineState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Clusters with real stores that archive their log in a bucket, a shared folder, or a folder for each member. A step is
 * one second. It draws faults of the location, the WAL, the disk and the clocks, leader changes, new keys, recoveries,
 * restores, moves and failbacks, rollbacks of all volumes, and clones. It begins with a healthy phase, and ends with a
 * fault that lasts for minutes. Each seed leaves some kinds of faults out, since they hide others. {@link ArchiveRules}
 * checks what the members do, and {@link ArchiveRestores} what an operator gets back.
 */
final class ArchiveModel {
    static final int SECONDS = 240;
    static final Duration LOG_INTERVAL = Duration.ofSeconds(3);
    static final SnapshotFormat FORMAT = new RowFiles();
    static final BackupOwner OWNER = ownerAt(0);

    /** Four ticks for a new leader, and two uploads. */
    static final int PROGRESS_SECONDS = 14;

    /** The longest pause between two attempts at a full backup. */
    private static final int RETRY_SECONDS = 300;

    final Random random;
    final Path work;
    final Turns turns = new Turns();
    final ArchiveRules rules = new ArchiveRules(this);
    final ArchiveClocks clocks = new ArchiveClocks();
    final Tally<Check> tally = new Tally<>(Check.class);
    final Set<String> events = new TreeSet<>();
    final List<ArchiveLocation> locations = new ArrayList<>();
    final List<Lineage.Fork> skipped = new ArrayList<>(); // revisions
    Duration interval;
    final int retention;
    final int sliceEntries;
    final long electionMillis;
    final boolean wrongClocks;
    final boolean undatedWrites; // some go through a member of etcd
    Duration logInterval = LOG_INTERVAL;
    long nowMillis;
    boolean ambiguous; // whether the last history need not continue all others
    long idleMillis; // when no task was last running
    int key; // encrypts from now on; 0 for none
    int oldestKey = 1; // that members have
    private final long seed;
    private final boolean damages;
    private final boolean disasters;
    private final boolean copies;
    private final ArchiveRestores restores = new ArchiveRestores(this);
    private final Threads threads = new Threads(LogReplay.FAULTS);
    private final Environment environment = LogReplay.environment(new SystemClock(), threads.timer());
    private final List<Cluster> running = new ArrayList<>(); // production, and its clone
    private @Nullable Volumes saved;
    private @Nullable AssertionError violation; // a worker's future would hide it
    private long serial = 10;

    /** A copy of all volumes of a cluster. */
    private record Volumes(ArchiveLog log, long index, List<Volume> members) {}

    private record Volume(long id, TimelineState history, long dropped) {}

    ArchiveModel(long seed, Path work) throws IOException {
        this.seed = seed;
        this.work = Files.createDirectories(work);
        random = new Random(seed * 0x9e3779b97f4a7c15L);
        interval = Duration.ofSeconds(oneIn(2) ? 40 : 3600);
        retention = 1 + random.nextInt(3);
        sliceEntries = oneIn(3) ? 4 : 1000;
        electionMillis = oneIn(2) ? 300 : 1000;
        wrongClocks = oneIn(4);
        damages = oneIn(3);
        disasters = oneIn(2);
        copies = oneIn(3);
        key = random.nextInt(2);
        undatedWrites = seed % 5 == 3;
        int folders = List.of(0, 0, 1, 3).get(Math.floorMod(seed, 4));
        for (int i = 0; i < Math.max(1, folders); i++) {
            locations.add(new ArchiveLocation(this, folders == 0 ? null : work.resolve("backups-" + i)));
        }
    }

    /** Runs the seeds {@code FIRST} to {@code LAST}, until one violates a rule. */
    public static void main(String[] arguments) throws IOException {
        for (long seed = Long.parseLong(arguments[0]); seed <= Long.parseLong(arguments[1]); seed++) {
            Path work = Files.createTempDirectory("archive-model");
            try {
                new ArchiveModel(seed, work).run(SECONDS);
            } finally {
                DurableFiles.deleteTree(work);
            }
        }
    }

    static BackupOwner ownerAt(int site) {
        return BackupOwner.of("token", List.of("http://m1.site" + site + ".invalid:2380"));
    }

    ArchiveMember leader() {
        return running.get(0).leader();
    }

    /** Returns the clock of the member that proposes the next write; 0 if it adds no time. */
    long proposalMillis() {
        if (running.isEmpty() || (undatedWrites && serial % 3 == 0)) {
            return 0;
        }
        ArchiveMember proposer = running.get(0).members.get((int) (serial / 7 % 3));
        clocks.used(proposer.clockErrorMillis, nowMillis);
        return proposer.wallMillis();
    }

    long nextSerial() {
        return ++serial;
    }

    boolean oneIn(int count) {
        return random.nextInt(count) == 0;
    }

    void require(boolean holds, String rule, Object detail) {
        if (!holds && violation == null) {
            violation = new AssertionError(
                    "seed " + seed + " archive: violated: " + rule + ": [" + detail + " at " + nowMillis + "]");
        }
        if (violation != null) {
            throw violation;
        }
    }

    LogReplay replayOn(StorageEngine engine) {
        return new LogReplay(engine, MemberConfig.DEFAULTS, environment);
    }

    /** Returns the kinds of events that have occurred. */
    Set<String> run(int seconds) throws IOException {
        try {
            ArchiveLog log = new ArchiveLog(this, new MapStorageEngine(Buckets.ALL), firstEntry(), 0);
            start(new Cluster(log), Ancestry.NONE);
            stayHealthy(seconds / 4);
            if (seconds == SECONDS) {
                changeLeaders(Fault.NONE, PROGRESS_SECONDS);
            }
            for (int second = 0; second < seconds; second++) {
                disturbLocation(locations.get(random.nextInt(locations.size())));
                disturbMember(running.get(random.nextInt(running.size())));
                operate();
                step(second % 60 < 50);
                if (oneIn(12)) {
                    restores.check(locations.get(random.nextInt(locations.size())));
                }
            }
            checkProgress();
            if (seconds == SECONDS) {
                lastingFault();
                checkProgress();
            }
            checkBounds();
            checkPausedLeader();
            return events;
        } finally {
            close();
        }
    }

    void close() {
        running.forEach(Cluster::kill);
        turns.close();
        threads.close();
    }

    private static Entry firstEntry() {
        return new Entry(1, 3, EntryType.NORMAL, Bytes.EMPTY);
    }

    /** Clients write between two ticks. */
    private void step(boolean writes) throws IOException {
        nowMillis += 500;
        for (Cluster cluster : running) {
            for (int i = writes ? random.nextInt(4) : 0; i > 0; i--) {
                cluster.log.write();
            }
        }
        nowMillis += 500;
        for (ArchiveLocation location : locations) {
            location.deliver();
        }
        for (Cluster cluster : running) {
            for (ArchiveMember member : cluster.members) {
                member.applyCommitted();
                member.tick();
            }
        }
        turns.runDue(nowMillis);
        if (turns.isIdle()) {
            idleMillis = nowMillis;
            running.forEach(cluster -> cluster.members.forEach(ArchiveMember::idle));
        }
        running.forEach(rules::observe);
        running.forEach(cluster -> rules.checkGauge(cluster.leader()));
        rules.checkAlarm(running.get(0));
        require(true, "", "");
    }

    private long soon() {
        return nowMillis + 1000L * (1 + random.nextInt(20));
    }

    /** Leader changes, restarts and idle hours are no fault. */
    private void stayHealthy(int seconds) throws IOException {
        Cluster cluster = running.get(0);
        for (int second = 0; second < seconds; second++) {
            int place = random.nextInt(3);
            if (second > 10 && oneIn(8)) {
                if (oneIn(2)) {
                    restart(cluster, place);
                }
                elect(cluster, place);
            }
            if (second % 20 == 19 && rules.isComplete(leader())) {
                nowMillis += interval.toMillis() / 2;
                step(false);
            }
            step(second % 20 < 12);
            rules.checkHealthy(cluster);
        }
    }

    // ---------------------------------------------------------------- faults

    private void lastingFault() throws IOException {
        running.get(0).members.forEach(this::setClock);
        switch (random.nextInt(7)) {
            case 0 ->
                changeLeaders(
                        List.of(Fault.NONE, Fault.READ_ONLY, Fault.UPLOADS_HANG).get(random.nextInt(3)),
                        ArchiveRules.ALARM_SECONDS + 60);
            case 1 ->
                restartAll(
                        List.of(Fault.READ_ONLY, Fault.UPLOADS_HANG, Fault.DOWN).get(random.nextInt(3)));
            case 2 -> loseObjects();
            case 3 -> restoreRepeatedly();
            case 4 -> moveAndFailBack();
            case 5 -> failUnderOneLeader(oneIn(2) ? Fault.READ_ONLY : Fault.UPLOADS_HANG);
            default -> loseAgainDuringTheFirstBackup();
        }
    }

    private void setFault(Fault fault) {
        locations.forEach(location -> location.fault = fault);
    }

    /** All volumes may have been rolled back just before, so that the location has later entries than the leader. */
    private void failUnderOneLeader(Fault fault) throws IOException {
        if (saved != null) {
            copy(saved, true);
        }
        for (int second = 0; second < PROGRESS_SECONDS; second++) {
            step(true);
        }
        setFault(fault);
        setClock(leader());
        for (int second = 0; second < ArchiveRules.ALARM_SECONDS + 60; second++) {
            step(second < 10);
        }
    }

    private void changeLeaders(Fault fault, int seconds) throws IOException {
        setFault(fault);
        Cluster cluster = running.get(0);
        for (int second = 0; second < seconds; second++) {
            if (second % 3 == 0) {
                elect(cluster, (cluster.leader + 1) % 3);
            }
            step(true);
            if (tally.applies(
                    Check.AT_ONCE,
                    fault == Fault.NONE
                            && locations.size() == 1
                            && !rules.hasRival(leader())
                            && !rules.hasCopy(leader()))) {
                require(
                        rules.lagSeconds(cluster) <= 2 * LOG_INTERVAL.toSeconds() + 2,
                        ArchiveRules.AT_ONCE,
                        rules.lagSeconds(cluster));
            }
        }
        events.add("leaders changed");
    }

    private void restartAll(Fault fault) throws IOException {
        setFault(fault);
        Cluster cluster = running.get(0);
        for (int second = 0; second < ArchiveRules.ALARM_SECONDS + 60; second++) {
            if (second % 25 == 0) {
                IntStream.range(0, 3).forEach(place -> restart(cluster, place));
                elect(cluster, random.nextInt(3));
            }
            step(true);
        }
        events.add("restart loop");
    }

    /** Deletes all objects, or one that the latest state needs. */
    private void loseObjects() throws IOException {
        ArchiveLocation location = leader().location;
        long timeline = Timelines.idOf(leader().history.get());
        List<Stored> segments = location.segments(timeline);
        Stored record = location.backups().stream()
                .filter(backup -> backup.history() == timeline)
                .max(Comparator.comparingLong(Stored::last))
                .orElseThrow();
        List<String> names = switch (random.nextInt(4)) {
            case 0 -> List.of(record.name());
            case 1 -> List.of(record.backup());
            case 2 ->
                segments.stream()
                        .skip(Math.max(0, segments.size() - 2))
                        .limit(1)
                        .map(Stored::name)
                        .toList();
            default -> List.copyOf(location.stored.keySet());
        };
        for (String name : names) {
            location.remove(name);
        }
        for (int second = 0; second < 3 * ArchiveRules.ALARM_SECONDS + 30; second++) {
            step(true);
        }
        events.add("objects lost");
    }

    /** Members without volumes restore themselves at each startup. */
    private void restoreRepeatedly() throws IOException {
        for (int round = 0; round < 3 * retention + 2; round++) {
            restore(running.get(0), running.get(0).log.site);
            for (int second = 0; second < 8; second++) {
                step(second < 2);
            }
        }
        events.add("restore loop");
    }

    private void moveAndFailBack() throws IOException {
        for (int move = 0; move < 3; move++) {
            restore(running.get(0), 1 - running.get(0).log.site);
            for (int second = 0; second < PROGRESS_SECONDS; second++) {
                step(true);
            }
        }
    }

    private void loseAgainDuringTheFirstBackup() throws IOException {
        setFault(Fault.BACKUPS_HANG);
        restore(running.get(0), running.get(0).log.site);
        boolean writes = !oneIn(3);
        for (int second = 0; second < PROGRESS_SECONDS; second++) {
            step(writes);
        }
        restore(running.get(0), running.get(0).log.site);
        events.add("lost again");
    }

    private void disturbLocation(ArchiveLocation location) throws IOException {
        if (oneIn(15 / locations.size())) {
            location.fault = oneIn(2) ? Fault.NONE : Fault.values()[random.nextInt(Fault.FULL.ordinal() + 1)];
            location.fault = location.fault == Fault.FULL && location.folder == null ? Fault.FLAKY : location.fault;
            location.capacity = location.stored.size();
        }
        if (damages && oneIn(40)) {
            location.damage();
        } else if (damages && oneIn(100)) {
            location.archiveOldest();
        }
        if (oneIn(60) && turns.isIdle() && nowMillis > 0) { // until the next backup, or the next check of the space
            nowMillis += oneIn(2) ? interval.toMillis() : 60_000;
        }
    }

    private void disturbMember(Cluster cluster) {
        int place = random.nextInt(3);
        ArchiveMember member = cluster.members.get(place);
        ArchiveMember leader = cluster.leader();
        boolean whole = cluster.members.stream().allMatch(ArchiveMember::isConnected);
        switch (random.nextInt(90)) {
            case 0, 1 -> elect(cluster, place);
            case 2 -> {
                if (whole && member != leader) {
                    leader.deposedUntil = soon();
                    leader.cutOffUntil = leader.deposedUntil + 5000;
                    elect(cluster, place);
                    events.add("deposed");
                }
            }
            case 3, 4 -> {
                key += oneIn(3) ? 1 : 0;
                oldestKey = oneIn(4) ? Math.max(1, key) : oldestKey;
                restart(cluster, place);
                if (member == leader) {
                    elect(cluster, place);
                }
            }
            case 5 -> {
                if (whole && member != leader && hasAgreed(cluster)) {
                    cluster.log.changeMember(ConfChange.Type.REMOVE_NODE, member.id);
                    join(cluster, place, Ancestry.NONE);
                }
            }
            case 6, 7, 8 -> member.dropped = Math.max(member.dropped, member.durable - random.nextInt(20));
            case 9, 10 -> leader.slowDiskUntil = soon();
            case 11, 12 -> setClock(member);
            default -> {}
        }
    }

    private void setClock(ArchiveMember member) {
        member.clockErrorMillis = wrongClocks ? (random.nextInt(5) - 2) * (oneIn(2) ? 10_000L : 7_200_000) : 0;
    }

    /** A cluster that loses the id of its history makes the seeds wait, which {@link BackupModel} covers. */
    private static boolean hasAgreed(Cluster cluster) {
        long id = Timelines.idOf(cluster.leader().history.get());
        return id != 0 && cluster.members.stream().allMatch(member -> Timelines.idOf(member.history.get()) == id);
    }

    void restart(Cluster cluster, int place) {
        ArchiveMember member = cluster.members.get(place);
        ArchiveMember next = new ArchiveMember(this, cluster, place, member.id, member.history.get(), member.dropped);
        next.history.set(member.history.get(), member.history.firstSerial());
    }

    void elect(Cluster cluster, int place) {
        if (cluster.members.get(place).isConnected()) {
            cluster.leader = place;
            cluster.leader().leaderSince = nowMillis;
            cluster.log.beginTerm();
        }
    }

    /** Adds a member that gets the store as a snapshot, and so has no earlier entries. */
    void join(Cluster cluster, int place, TimelineState history) {
        long id = nextSerial();
        cluster.log.changeMember(ConfChange.Type.ADD_NODE, id);
        new ArchiveMember(this, cluster, place, id, history, cluster.log.lastIndex());
    }

    // ---------------------------------------------------------------- operators

    private void operate() throws IOException {
        Cluster production = running.get(0);
        int dice = random.nextInt(150);
        if (disasters && dice == 0 && hasAgreed(production)) {
            recover(production);
        } else if (disasters && dice == 1) {
            restore(production, oneIn(2) ? production.log.site : random.nextInt(2));
        } else if (copies && dice < 6 && hasAgreed(production)) {
            saved = new Volumes(
                    production.log,
                    production.log.lastIndex(),
                    production.members.stream()
                            .map(member -> new Volume(member.id, member.history.get(), member.dropped))
                            .toList());
        } else if (saved != null && dice < 8 && running.size() == 1) {
            copy(saved, oneIn(2));
        } else if (dice < 12 && running.size() > 1) {
            stop(running.get(1));
        }
    }

    private void copy(Volumes volumes, boolean rollback) {
        if (rollback) {
            stop(running.get(0));
        }
        startCopy(volumes);
        ambiguous |= !rollback || disasters || events.contains("rolled back");
        events.add(rollback ? "rolled back" : "cloned");
    }

    private void stop(Cluster cluster) {
        cluster.kill();
        running.remove(cluster);
    }

    void start(Cluster cluster, TimelineState first) {
        for (int place = 0; place < 3; place++) {
            join(cluster, place, first);
        }
        elect(cluster, 0);
        running.add(0, cluster);
    }

    private void startCopy(Volumes volumes) {
        ArchiveLog.State state = volumes.log.at(volumes.index);
        Cluster copy = new Cluster(new ArchiveLog(this, state.rows(), state.entry(), 0));
        copy.log.states.putAll(volumes.log.states.headMap(volumes.index, true));
        copy.log.descendFrom(volumes.log, volumes.index);
        copy.log.originals.add(volumes.log);
        copy.misledMillis = nowMillis;
        for (Volume volume : volumes.members) {
            new ArchiveMember(this, copy, copy.members.size(), volume.id, volume.history, volume.dropped);
            rules.shared(Timelines.idOf(volume.history));
        }
        elect(copy, random.nextInt(3));
        running.add(copy);
    }

    /** The survivor may lack entries that are archived. */
    private void recover(Cluster old) {
        ArchiveMember survivor = old.members.get(random.nextInt(3));
        long fork =
                Math.max(old.log.states.firstKey(), survivor.durable - (long) random.nextInt(2) * random.nextInt(10));
        ArchiveLog.State state = old.log.at(fork);
        Cluster next = new Cluster(new ArchiveLog(this, state.rows(), state.entry(), raised(state.revision())));
        next.log.descendFrom(old.log, fork);
        stop(old);
        start(next, survivor.history.get().forkAt(new Position(state.entry().term(), fork)));
        events.add("recovered");
    }

    /**
     * Loses the cluster, and restores it at a site. To move, the operator may also fetch a file, which has no record.
     */
    private void restore(Cluster old, int site) throws IOException {
        Restored restored =
                site != old.log.site && oneIn(2) ? restores.fetchForMove(old.leader()) : restores.bootstrap(site);
        if (restored != null) {
            events.add(site == old.log.site ? "restored" : "moved");
            Cluster next =
                    new Cluster(new ArchiveLog(this, restored.rows(), firstEntry(), raised(restored.revision())));
            next.log.descendFrom(restored.log(), restored.index());
            next.log.site = site;
            ambiguous |= site != old.log.site;
            stop(old);
            start(next, restored.history());
        }
    }

    private long raised(long revision) {
        long next = revision + 1000 * nextSerial();
        skipped.add(Timelines.skipping(revision, next));
        return next;
    }

    // ---------------------------------------------------------------- after the faults

    private void checkProgress() throws IOException {
        List.copyOf(running.subList(1, running.size())).forEach(this::stop);
        setFault(Fault.NONE);
        for (ArchiveMember member : running.get(0).members) {
            member.clockErrorMillis = 0;
            member.slowDiskUntil = 0;
        }
        ArchiveMember leader = running.get(0).leader();
        ArchiveLocation location = leader.location;
        while (!location.deliver() || !turns.isIdle() || nowMillis < leader.leaderSince + 2000) {
            step(true);
        }
        if (location.isDamaged() || rules.hasRival(leader)) { // the leader checks the chain with each full backup
            passInterval();
        }
        long backups = rules.backupsWritten;
        int seconds = 0;
        for (; seconds < 2 || !rules.isComplete(leader) || ArchiveRules.gauge(leader) > 0; seconds++) {
            if (leader.schedule.problems().toString().contains("this member writes no backups")) {
                oldestKey = 1; // the operator gives it all keys
                Cluster cluster = running.get(0);
                int place = cluster.members.indexOf(leader);
                restart(cluster, place);
                elect(cluster, place);
                checkProgress();
                return;
            }
            boolean waitsForBackup = !rules.isComplete(leader) && seconds >= PROGRESS_SECONDS;
            require(seconds < RETRY_SECONDS + PROGRESS_SECONDS, ArchiveRules.PROGRESS, leader.schedule.problems());
            step(seconds == 0);
            require(
                    !waitsForBackup || !rules.isComplete(leader) || rules.backupsWritten > backups,
                    ArchiveRules.PROGRESS,
                    "the uploads resumed after " + seconds + " s");
        }
        backups = rules.backupsWritten;
        for (int second = 0; second < 30 + PROGRESS_SECONDS; second++) {
            step(second < 30);
        }
        require(rules.isComplete(leader) && ArchiveRules.gauge(leader) == 0, ArchiveRules.PROGRESS, "no uploads");
        require(rules.backupsWritten - backups <= 2, ArchiveRules.PROGRESS, "a series of full backups");
        restores.checkLatestWrite(leader);
    }

    /** The backups of a clock that was fast delay the next one. */
    private void passInterval() throws IOException {
        nowMillis += interval.toMillis() + (wrongClocks ? 14_400_000 : 0);
        for (int second = 0; second < 5; second++) {
            step(true);
        }
    }

    private void checkBounds() throws IOException {
        for (int i = 0; i <= retention; i++) {
            passInterval();
        }
        rules.checkBounds(running.get(0).leader());
        events.add("bounded");
        restores.check(running.get(0).leader().location);
    }

    /** During the pause, another leader could have acknowledged later writes. */
    private void checkPausedLeader() throws IOException {
        running.get(0).log.write();
        long written = BackupModel.START + nowMillis;
        nowMillis += 10_000;
        for (int second = 0; second < PROGRESS_SECONDS; second++) {
            step(false);
        }
        for (Stored segment :
                leader().location.segments(Timelines.idOf(leader().history.get()))) {
            long dated =
                    Objects.requireNonNull(SegmentName.parse(segment.name())).millis();
            require(
                    undatedWrites || dated <= written + 1,
                    "a paused leader dates no state after its pause",
                    segment.name());
        }
    }
}
