/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.ModelCluster.Node;
import dev.quorate.server.feature.backup.ModelVolume.Written;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The rules 13 to 18 of ADR 0043, stated in terms of the logs of the {@link BackupModel}, and not of the records. */
final class BackupRules {
    /** The conditional rules. */
    enum Check {
        DUE,
        FAILURE_REPORTED,
        SUCCESS_NOT_REPORTED,
        BOUNDED,
        WAIT,
        LATEST_OF_LOG,
        LATEST_OF_ALL
    }

    private static final String WRITER = "a backup says who wrote it";
    private static final String OWNER = "a history counts and deletes only its own backups";
    private static final String LATEST = "the log decides which backup is the latest";
    private static final String UNREADABLE = "a location that cannot be read is never empty";
    private static final String RESERVE = "backups respect the reserve, and a failure is a problem";
    private static final String RETENTION = "retention keeps the last restorable state, and frees space";

    final Tally<Check> tally = new Tally<>(Check.class);
    private final BackupModel world;
    private final long seed;
    private final Map<Long, ModelCluster> logs = new HashMap<>(); // by history id
    private final Map<Long, Long> beginnings = new HashMap<>(); // serial at which each history was first held
    private final List<Written> everWritten = new ArrayList<>();

    BackupRules(BackupModel world, long seed) {
        this.world = world;
        this.seed = seed;
    }

    private void require(boolean holds, String rule, Object detail) {
        if (!holds) {
            throw new AssertionError("seed " + seed + " backup: violated: " + rule + ": [" + detail + "]");
        }
    }

    Written truthOf(Path file) {
        return world.volumes.stream()
                .filter(volume -> volume.folder.equals(file.getParent()))
                .map(volume -> Objects.requireNonNull(volume.files.get(String.valueOf(file.getFileName()))))
                .findFirst()
                .orElseThrow();
    }

    void added(ModelCluster log, ModelVolume volume, String name, long historyId, boolean scheduled) {
        Written file = new Written(
                log, log.index, log.revision, log.corrupt, log.ids(), world.nextSerial(), historyId, scheduled);
        volume.files.put(name, file);
        everWritten.add(file);
    }

    /** Lets a member do what is due, and checks what it has done to its directory. */
    void tick(ModelCluster cluster, Node node) throws IOException {
        ModelVolume volume = node.volume();
        Map<String, Written> before = Map.copyOf(volume.files);
        boolean due = isDue(cluster, node);
        node.schedule().tick();
        node.schedule().tick(); // the check of the directory
        long id = Timelines.idOf(new TimelineFile(node.data).get());
        require(id == 0 || logs.computeIfAbsent(id, any -> cluster) == cluster || !node.isLeader(), WRITER, id);
        beginnings.putIfAbsent(id, world.nextSerial());
        List<String> names = volume.backups();
        for (Entry entry : new BackupCatalog(volume).list()) {
            if (!before.containsKey(entry.name())) {
                checkNew(cluster, node, entry, names.size());
            }
        }
        boolean saved = volume.files.size() > before.size();
        volume.files.keySet().retainAll(names);
        for (Map.Entry<String, Written> file : before.entrySet()) {
            if (!names.contains(file.getKey())) {
                checkDeletion(cluster, node, file.getValue(), before, id);
            }
        }
        if (node.isLeader()) {
            checkProgress(cluster, node, due, saved, id);
        }
    }

    /** Returns whether no member can find a backup of this log that looks recent to the leader. */
    private boolean isDue(ModelCluster cluster, Node node) {
        return world.volumes.stream()
                .flatMap(volume -> volume.files.entrySet().stream())
                .filter(file ->
                        file.getValue().log() == cluster && file.getValue().historyId() != 0)
                .map(file -> BackupName.millisOf(file.getKey()) - node.wallMillis())
                .noneMatch(ahead -> ahead > -BackupModel.INTERVAL.toMillis() && ahead <= 70_000);
    }

    private void checkNew(ModelCluster cluster, Node node, Entry entry, int backups) {
        KnownSnapshot record = entry.known();
        BackupOrigin origin = entry.origin();
        require(origin != null && node.isLeader(), WRITER, entry);
        require(
                Objects.requireNonNull(origin).owner().equals(node.owner())
                        && Objects.requireNonNull(record).position().equals(cluster.position())
                        && record.revision() == cluster.revision
                        && record.content().corrupt() == cluster.corrupt
                        && logs.get(origin.timeline().id().value()) == cluster,
                WRITER,
                entry);
        require(backups <= node.volume().capacity, RESERVE, entry);
        added(cluster, node.volume(), entry.name(), origin.timeline().id().value(), true);
        world.events.add("backup");
    }

    private void checkDeletion(ModelCluster cluster, Node node, Written file, Map<String, Written> before, long id)
            throws IOException {
        require(file.scheduled(), RETENTION, file);
        if (file.historyId() == 0) {
            require(file.members().contains(node.id), OWNER, file);
            world.events.add("unrecorded deleted");
        } else if (file.log() == cluster) {
            world.events.add("own deleted");
        } else {
            long began = beginnings.getOrDefault(id, Long.MAX_VALUE);
            long fork = cluster.ancestors.getOrDefault(file.log(), -1L);
            long reached = Math.max(fork, reachedBefore(file.log(), began));
            require(
                    file.index() <= fork
                            && file.log().token.equals(cluster.token)
                            && file.log().site == cluster.site
                            && before.values().stream()
                                    .noneMatch(other -> other.historyId() == file.historyId()
                                            && other.scheduled()
                                            && other.index() > reached),
                    OWNER,
                    file);
            world.events.add("ancestor deleted");
        }
        int left = 0;
        boolean restorable = file.corrupt();
        for (Map.Entry<String, Written> kept : node.volume().files.entrySet()) {
            Written other = kept.getValue();
            boolean counts = other.scheduled() && (file.corrupt() || !other.corrupt());
            left += counts ? 1 : 0;
            restorable |= counts && node.volume().isIntact(kept.getKey()) && hasWritesOf(other, file);
        }
        require(restorable && left >= cluster.retention, RETENTION, file);
    }

    /** Of a file without a record, only the revision is known. */
    private static boolean hasWritesOf(Written later, Written file) {
        if (file.historyId() == 0) {
            return later.revision() >= file.revision();
        }
        return file.index()
                <= (later.log() == file.log()
                        ? later.index()
                        : later.log().ancestors.getOrDefault(file.log(), -1L));
    }

    private long reachedBefore(ModelCluster log, long serial) {
        return everWritten.stream()
                .filter(file -> file.log() == log && file.serial() < serial)
                .mapToLong(Written::index)
                .max()
                .orElse(-1);
    }

    private void checkProgress(ModelCluster cluster, Node node, boolean due, boolean saved, long id)
            throws IOException {
        ModelVolume volume = node.volume();
        boolean full = volume.backups().size() >= volume.capacity;
        boolean reported = node.schedule().problems().stream().anyMatch(ProblemCode.BACKUP_OVERDUE::is);
        boolean damaged = hasDamagedFile(volume);
        if (due && !saved && node.clockErrorMillis == 0 && (full || reported)) {
            tally.count(Check.FAILURE_REPORTED);
            require(reported, RESERVE, node.schedule().problems());
            require(full || damaged, RETENTION, node.schedule().problems());
            world.events.add("full");
        } else if (tally.applies(Check.DUE, due && node.clockErrorMillis == 0)) {
            require(saved, OWNER, "no backup");
        }
        if (tally.applies(Check.SUCCESS_NOT_REPORTED, saved && !damaged)) {
            require(!reported, RETENTION, node.schedule().problems());
        }
        long own = volume.files.values().stream()
                .filter(file -> file.historyId() == id && file.scheduled() && !file.corrupt())
                .count();
        if (tally.applies(Check.BOUNDED, (saved || full) && !volume.immutable && !damaged)) {
            require(own <= (saved ? 3L : 1L) * cluster.retention, RETENTION, own);
        }
    }

    private boolean hasDamagedFile() throws IOException {
        for (ModelVolume volume : world.volumes) {
            if (hasDamagedFile(volume)) {
                return true;
            }
        }
        return false;
    }

    private static boolean hasDamagedFile(ModelVolume volume) throws IOException {
        for (String name : volume.backups()) {
            if (!volume.isIntact(name)) {
                return true;
            }
        }
        return false;
    }

    void checkRefusal(SnapshotException refusal) throws IOException {
        require(hasDamagedFile(), LATEST, refusal);
    }

    /**
     * Checks the decision of empty seeds.
     *
     * @param empty whether they would bootstrap an empty cluster
     */
    void checkChoice(@Nullable KnownSnapshot chosen, boolean empty, @Nullable Path named, int site, String token)
            throws IOException {
        List<Written> all = world.volumes.stream()
                .flatMap(volume -> volume.files.values().stream())
                .toList();
        require(!empty || all.isEmpty(), LATEST, "an empty cluster");
        List<Written> rivals = all.stream()
                .filter(file -> file.log().site == site && !file.corrupt())
                .filter(file -> named == null
                        || file.historyId() == 0
                        || file.log().token.equals(token))
                .toList();
        if (chosen == null) {
            boolean oneHistory =
                    rivals.stream().map(Written::historyId).distinct().count() == 1
                            && rivals.get(0).historyId() != 0
                            && rivals.get(0).log().token.equals(token);
            boolean mayHaveMoved = all.stream()
                    .map(Written::log)
                    .anyMatch(log -> log.site != site
                            && !log.ancestors.isEmpty()
                            && (log.token.equals(token)
                                    || log.ancestors.keySet().stream().anyMatch(any -> any.site == site)));
            boolean ofOtherSite = named != null && truthOf(named).log().site != site;
            if (tally.applies(Check.WAIT, !mayHaveMoved && !ofOtherSite)) {
                require(named == null ? !oneHistory : !rivals.isEmpty(), LATEST, "the seeds wait");
            }
            world.events.add("waited");
            return;
        }
        Path path = Path.of(chosen.path());
        Written file = truthOf(path);
        require(Files.readString(path).endsWith("good"), LATEST, "a damaged file");
        require(
                named != null
                        || (rivals.contains(file)
                                && (file.historyId() == 0 || file.log().token.equals(token))),
                LATEST,
                file);
        boolean recorded = file.historyId() != 0 && rivals.stream().allMatch(other -> other.historyId() != 0);
        for (Written other : rivals) {
            if (other.log() == file.log()) {
                tally.countIf(Check.LATEST_OF_LOG, !other.equals(file) && other.historyId() != 0);
                require(other.index() <= file.index() || (other.historyId() == 0 && hasDamagedFile()), LATEST, other);
            } else if (tally.applies(Check.LATEST_OF_ALL, recorded)) {
                long fork = file.log().ancestors.getOrDefault(other.log(), -1L);
                require(other.index() <= Math.max(fork, reachedBefore(other.log(), file.serial())), LATEST, other);
            }
        }
        world.events.add("restored");
    }

    /** A file has taken the place of the directory. */
    void checkUnreadable(ModelVolume volume) throws IOException {
        Files.move(volume.folder, world.work.resolve("unmounted"));
        Files.writeString(volume.folder, "");
        BackupOwner seeds = BackupOwner.of("production", ModelCluster.urlsOf(0));
        require(ExistingBackups.describe(volume, seeds).isPresent(), UNREADABLE, "without initial-snapshot");
        try {
            Path empty = Files.createDirectory(world.work.resolve("empty"));
            require(
                    false,
                    UNREADABLE,
                    new InitialSnapshots(empty, volume, Timelines.search(new TextSnapshots(), seeds)).find());
        } catch (SnapshotException e) {
            world.events.add("unreadable");
        }
    }
}
