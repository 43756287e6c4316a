/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.feature.backup.ModelCluster.Node;
import dev.quorate.server.feature.backup.ModelVolume.Written;
import dev.quorate.server.feature.backup.state.BackupChoice;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineState;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Clusters and their operators around real backup directories, which the members share or have one each. It draws
 * clones with equal or different tokens and URLs, recoveries, restores, writes that raise no revision, leader changes,
 * members that are down, wrong clocks, full and immutable volumes, damaged files, and files of earlier releases.
 * {@link BackupRules} checks each step against what is true of the logs.
 */
final class BackupModel {
    static final int ROUNDS = 30;
    static final Duration INTERVAL = Duration.ofHours(6);
    static final long START = Instant.parse("2026-05-01T06:00:00Z").toEpochMilli();

    final Random random;
    final Path work;
    final List<ModelVolume> volumes = new ArrayList<>();
    final Set<String> events = new TreeSet<>();
    long elapsedMillis;
    private final List<ModelCluster> running = new ArrayList<>();
    final BackupRules rules;
    private long serial;

    BackupModel(long seed, Path work) throws IOException {
        this.work = work;
        random = new Random(seed * 0x9e3779b97f4a7c15L);
        rules = new BackupRules(this, seed);
        for (int i = random.nextBoolean() ? 1 : 3; i > 0; i--) {
            volumes.add(new ModelVolume(work.resolve("backups-" + i)));
        }
    }

    /** Runs the seeds {@code FIRST} to {@code LAST}, until one violates a rule. */
    public static void main(String[] arguments) throws IOException {
        for (long seed = Long.parseLong(arguments[0]); seed <= Long.parseLong(arguments[1]); seed++) {
            Path work = Files.createTempDirectory("backup-model");
            try {
                new BackupModel(seed, work).run(ROUNDS);
            } finally {
                DurableFiles.deleteTree(work);
            }
        }
    }

    long nextSerial() {
        return ++serial;
    }

    ModelVolume volumeOf(int member) {
        return volumes.get(member % volumes.size());
    }

    /** Returns the kinds of events that have occurred. */
    Set<String> run(int rounds) throws IOException {
        running.add(started(bootstrap(0, "production")));
        for (int i = random.nextInt(5); i > 0; i--) {
            write(running.get(0));
            elapsedMillis += INTERVAL.toMillis();
            saveAsEarlierRelease(running.get(0));
        }
        for (int round = 0; round < rounds; round++) {
            elapsedMillis += INTERVAL.toMillis() + 120_000;
            changeVolume(volumeOf(random.nextInt(3)));
            operate(random.nextInt(running.size()));
            for (ModelCluster cluster : running) {
                write(cluster);
                changeMembers(cluster);
                for (Node node : cluster.nodes) {
                    if (!node.down) {
                        rules.tick(cluster, node);
                    }
                }
            }
            ModelCluster any = running.get(random.nextInt(running.size()));
            choose(null, any.site, any.token);
        }
        rules.checkUnreadable(volumeOf(0));
        return events;
    }

    /** Half of the changes are of users or leases. */
    private void write(ModelCluster cluster) {
        int entries = random.nextInt(4);
        cluster.index += entries;
        cluster.revision += random.nextBoolean() ? entries : 0;
        if (random.nextInt(cluster.corrupt ? 3 : 25) == 0) {
            cluster.corrupt = !cluster.corrupt;
            cluster.index++;
        }
    }

    private void changeMembers(ModelCluster cluster) throws IOException {
        int number = random.nextInt(3);
        Node node = cluster.nodes.get(number);
        switch (random.nextInt(14)) {
            case 0, 1, 2, 3 -> {
                node.start();
                cluster.leader = number;
                cluster.term++;
                cluster.index++;
            }
            case 4 ->
                node.down = number != cluster.leader && cluster.nodes.stream().noneMatch(any -> any.down);
            case 5 -> {
                if (number != cluster.leader) {
                    cluster.removed.add(node.id);
                    cluster.index += 2;
                    cluster.place(number, nextSerial(), null).start();
                }
            }
            case 6 ->
                node.clockErrorMillis =
                        (random.nextInt(9) - 4) * INTERVAL.toMillis() * (random.nextBoolean() ? 1 : 5000);
            case 7, 8, 9 -> node.clockErrorMillis = 0;
            case 10 -> {
                cluster.retention = 1 + random.nextInt(3);
                started(cluster);
            }
            default -> {}
        }
    }

    private void changeVolume(ModelVolume volume) throws IOException {
        List<String> names = volume.backups();
        switch (random.nextInt(16)) {
            case 0, 1 -> volume.capacity = names.size();
            case 2, 3, 4 -> volume.capacity = Integer.MAX_VALUE;
            case 5 -> volume.immutable = true;
            case 6, 7, 8, 9 -> volume.immutable = false;
            case 10 -> {
                if (random.nextBoolean()) { // the operator frees space with the lowest retention
                    volume.capacity = names.size();
                    running.forEach(cluster -> cluster.retention = 1);
                    running.forEach(BackupModel::started);
                }
                if (!names.isEmpty()) {
                    Path file = volume.folder.resolve(names.getLast());
                    Files.writeString(file, Files.readString(file).replace("good", "evil"));
                }
            }
            default -> {}
        }
    }

    private void operate(int which) throws IOException {
        ModelCluster old = running.get(which);
        int site = random.nextInt(3) == 0 ? old.site : 1 + old.site;
        String token = random.nextBoolean() ? old.token : "drill";
        ModelCluster next = null;
        switch (random.nextInt(22)) {
            case 0, 1 -> next = recover(old, old.site);
            case 2, 3 -> next = restore(null, old.site, old.token);
            case 4 -> next = restore(anyFile(), old.site, token);
            case 5 -> next = bootstrap(old.site, old.token);
            case 6 -> next = rollBack(old);
            case 7, 8 -> addClone(restore(anyFile(), site, token));
            case 9 -> {
                boolean moves = random.nextBoolean();
                int unused = 10 + (int) nextSerial();
                addClone(copy(old, moves ? unused : old.site, moves ? old.token : "copy" + unused));
            }
            case 10 -> addClone(recover(old, site));
            case 11 -> saveAsEarlierRelease(old);
            case 12 -> export(old);
            case 13, 14 -> running.retainAll(List.of(running.get(0)));
            case 15 -> addClone(bootstrap(10 + (int) nextSerial(), old.token));
            default -> {}
        }
        if (next != null) {
            running.set(which, started(next));
        }
    }

    private void addClone(@Nullable ModelCluster clone) {
        if (clone != null && running.size() < 3) {
            running.add(started(clone));
        }
    }

    private static ModelCluster started(ModelCluster cluster) {
        cluster.nodes.forEach(Node::start);
        return cluster;
    }

    /** Without the autopilot, the ids follow from token and URLs. */
    private ModelCluster bootstrap(int site, String token) throws IOException {
        long first = random.nextBoolean() ? 10 * (1_000_000L * site + Math.abs((long) token.hashCode())) : 0;
        ModelCluster cluster = new ModelCluster(this, site, token, first == 0 ? nextSerial() : first);
        for (int i = 0; i < 3; i++) {
            cluster.place(i, first == 0 ? nextSerial() : first + i, null);
        }
        return cluster;
    }

    private ModelCluster continuation(ModelCluster old, int site, String token, long clusterId, long index) {
        ModelCluster next = new ModelCluster(this, site, token, clusterId);
        next.descendFrom(old, index);
        next.removed.addAll(old.removed);
        next.term = old.term + 1;
        next.index = index + 1;
        next.revision = old.revision;
        return next;
    }

    /** The survivor may lack the last entry. Without the autopilot, the cluster id stays. */
    private ModelCluster recover(ModelCluster old, int site) throws IOException {
        long fork = old.index - random.nextInt(2);
        ModelCluster next =
                continuation(old, site, old.token, random.nextBoolean() ? old.clusterId : nextSerial(), fork);
        int survivor = random.nextInt(3);
        for (Node node : old.nodes) {
            if (node.number == survivor) {
                new TimelineFile(next.place(survivor, node.id, node).data)
                        .fork(
                                Lineage.of(old.clusterId),
                                new Lineage.Fork(old.clusterId, fork, new Position(old.term, fork)),
                                next.clusterId);
            } else {
                next.removed.add(node.id);
                next.place(node.number, nextSerial(), null);
            }
        }
        next.leader = survivor;
        next.revision += next.clusterId == old.clusterId ? 0 : 1000;
        return next;
    }

    /** Starts copies of all data directories with other addresses or another token. */
    private ModelCluster copy(ModelCluster old, int site, String token) throws IOException {
        ModelCluster next = continuation(old, site, token, old.clusterId, old.index);
        next.term = old.term;
        next.index = old.index;
        for (Node node : old.nodes) {
            next.place(node.number, node.id, node);
        }
        return next;
    }

    /** Copies all volumes, and puts them back after the next backup. The log then grows beyond that backup. */
    private @Nullable ModelCluster rollBack(ModelCluster old) throws IOException {
        ModelCluster next = copy(old, old.site, old.token);
        TimelineState copied = new TimelineFile(old.leader().data).get();
        old.index += 3;
        rules.tick(old, old.leader());
        if (old.nodes.stream().anyMatch(node -> node.down)
                || !new BackupCatalog(old.leader().volume())
                        .list().stream()
                                .map(BackupCatalog.Entry::origin)
                                .anyMatch(origin -> origin != null
                                        && copied instanceof Timeline held
                                        && origin.timeline().equals(held.withSerial(held.serial() + 1)))) {
            return null;
        }
        next.leader = old.leader;
        next.term++;
        next.index += 9;
        rules.tick(next, started(next).leader());
        elapsedMillis += INTERVAL.toMillis() + 120_000;
        events.add("rolled back");
        return next;
    }

    private @Nullable Path anyFile() throws IOException {
        ModelVolume volume = volumeOf(random.nextInt(3));
        List<String> names = volume.backups();
        return names.isEmpty() ? null : volume.folder.resolve(names.get(random.nextInt(names.size())));
    }

    private @Nullable KnownSnapshot choose(@Nullable Path named, int site, String token) throws IOException {
        BackupOwner seeds = BackupOwner.of(token, ModelCluster.urlsOf(site));
        List<KnownSnapshot> files = new ArrayList<>();
        try {
            for (ModelVolume volume : volumes) {
                Path setting = named == null ? volume.folder : named;
                files.addAll(
                        new InitialSnapshots(setting, volume, Timelines.search(new TextSnapshots(), seeds)).find());
            }
        } catch (SnapshotException e) {
            rules.checkRefusal(e);
            return null;
        }
        KnownSnapshot chosen = files.stream().anyMatch(KnownSnapshot::isRestorable)
                ? BackupChoice.among(files, seeds, TimelineSelection.NONE).snapshot()
                : null;
        rules.checkChoice(chosen, files.isEmpty(), named, site, token);
        return chosen;
    }

    private @Nullable ModelCluster restore(@Nullable Path named, int site, String token) throws IOException {
        KnownSnapshot chosen = choose(named, site, token);
        if (chosen == null) {
            return null;
        }
        Written file = rules.truthOf(Path.of(chosen.path()));
        ModelCluster next = bootstrap(site, token);
        next.descendFrom(file.log(), file.index());
        next.revision = file.revision() + 1000 * nextSerial();
        next.removed.addAll(chosen.content().memberIds());
        next.removed.removeAll(next.ids());
        new TimelineFile(next.leader().data).set(chosen.restoredAncestry());
        return next;
    }

    private String saveFile(ModelCluster cluster, Node node) throws IOException {
        return node.volume()
                .put(BackupName.from(node.wallMillis()), out -> out.write(TextSnapshots.bytes(cluster.text())));
    }

    private void saveAsEarlierRelease(ModelCluster cluster) throws IOException {
        Node node = cluster.nodes.get(random.nextInt(3));
        rules.added(cluster, node.volume(), saveFile(cluster, node), 0, true);
    }

    /** An operator copies a snapshot of {@code recover}, with its record, into a backup directory. */
    private void export(ModelCluster cluster) throws IOException {
        Node node = cluster.leader();
        if (new TimelineFile(node.data).get() instanceof Timeline history && !node.volume().immutable) {
            String name = saveFile(cluster, node);
            new BackupCatalog(node.volume())
                    .addRecord(name, new BackupOrigin(history, node.owner(), node.wallMillis(), false));
            rules.added(cluster, node.volume(), name, history.id().value(), false);
        }
    }
}
