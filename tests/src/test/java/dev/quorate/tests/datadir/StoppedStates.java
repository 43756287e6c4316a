/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.files.DurableFiles;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.mvcc.LeaseAttachments;
import dev.quorate.mvcc.SavedIndex;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.schema.Buckets;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.ConvertedStore;
import dev.quorate.server.datadir.KeyIndexFile;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.datadir.StoreFolders;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.io.TimelineFile;
import dev.quorate.tests.snapshot.PendingSnapshots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Creates the states in which the only member of a cluster can be stopped. Together they have each kind of file. */
final class StoppedStates {
    /** Its reserve makes the WAL files as small as they can be. */
    private static final Volume VOLUME = new Volume(16 << 20, () -> 1L << 40);

    private static final long LEASE = 77;

    /**
     * A data directory.
     *
     * @param content the result of {@link #content} that is right
     * @param focus the files that matter more in this state than in the others
     */
    record State(String name, FileTree files, MemberConfig config, String content, Predicate<String> focus) {}

    private final Path data;
    private final Path member;
    private final String storeName;
    private final String engine;
    private final MemberConfig config;
    private final Random random;

    StoppedStates(Path data, String storeName, Random random) {
        this.data = data;
        this.member = data.resolve("member");
        this.storeName = storeName;
        this.engine = StoreFolders.engineOf(storeName);
        this.random = random;
        config = MemberConfig.DEFAULTS
                .with(Flags.STORAGE, engine)
                .with(Flags.DATA_DIR, data)
                .with(Flags.UNSAFE_NO_FSYNC, true);
    }

    static RunningMember start(MemberConfig config) {
        Adapters adapters = Adapters.INSTALLED.with(Volume.class, VOLUME);
        return RunningMember.launch(LaunchSettings.of(config), Metrics.NONE, adapters, new StartWaits())
                .awaitReady();
    }

    /** Returns the keys, the hash of their history, the lease, the roles and the members. */
    static String content(Services services) {
        HashKvResponse hash = services.maintenance().hashKv(0).join();
        return List.of(
                        hash.header().clusterId(),
                        hash.hashRevision(),
                        hash.compactRevision(),
                        hash.hash(),
                        services.kv().range(RangeRequest.of(KeyRange.prefix(Bytes.EMPTY))).join().kvs().stream()
                                .map(row -> row.key() + "@" + row.modRevision() + "="
                                        + row.value().hashCode())
                                .toList(),
                        services.leases().timeToLive(LEASE, true).join().keys().stream()
                                .sorted()
                                .toList(),
                        services.auth().roleList().join().names(),
                        services.cluster().memberList(false).join().members())
                .toString();
    }

    List<State> create() throws IOException {
        List<State> states = new ArrayList<>();
        Files.createDirectories(ConvertedStore.folder(member, storeName)); // selects the layout
        writeOlderFiles();
        String content = run(config, LEASE);
        FileTree stopped = FileTree.read(data);
        states.add(new State("stopped", stopped, config, content, file -> !isStore(file)));

        content = run(config, LEASE);
        FileTree latest = FileTree.read(data);
        String lastWal = latest.entries().keySet().stream()
                .filter(file -> file.endsWith(".wal"))
                .reduce("", (earlier, later) -> later);
        FileTree killed = withStore(latest, stopped);
        states.add(new State("killed", killed, config, content, file -> isStore(file) || file.equals(lastWal)));

        FileTree empty = new FileTree(new TreeMap<>());
        FileTree receivedFile = receive(latest, killed, false);
        FileTree receivedRows = receive(latest, withStore(latest, empty), true);
        states.add(new State("received a file", receivedFile, config, content, StoppedStates::isReceived));
        states.add(new State("received rows", receivedRows, config, content, StoppedStates::isReceived));

        FileTree onlyStore = withStore(receivedFile, latest);
        onlyStore.entries().keySet().removeIf(StoppedStates::isReceived);
        states.add(new State("no entries after the snapshot", onlyStore, config, content, this::isStore));

        FileTree interrupted = interruptCommands(latest);
        states.add(new State("interrupted commands", interrupted, config, content, StoppedStates::isLeftover));

        latest.write(data);
        MemberConfig piloted = config.with(Flags.AUTOPILOT, true);
        content = run(piloted, 0);
        states.add(new State("autopilot", FileTree.read(data), piloted, content, file -> file.endsWith("/autopilot")));
        return states;
    }

    /** Writes a full WAL file, Raft snapshots, a saved key index and the history of the backups. */
    private void writeOlderFiles() throws IOException {
        try (RunningMember running = start(config.with(Flags.SNAPSHOT_COUNT, 5))) {
            Services services = running.services();
            services.leases().grant(new LeaseGrantRequest(3600, LEASE)).join();
            services.auth().roleAdd("role").join();
            write(services, 0);
            services.kv().compact(new CompactionRequest(3, true)).join();
            PutRequest unused = PutRequest.of(Bytes.utf8("unused"), value((int) VOLUME.segmentBytes()));
            services.kv()
                    .txn(new TxnRequest(List.of(), List.of(), List.of(unused)))
                    .join();
        }
        try (StorageEngine store = openStore(member)) {
            SavedIndex index = new SavedIndex(store, LeaseAttachments.NONE, new KeyIndexFile(member));
            Objects.requireNonNull(index.copy()).save();
        }
        new TimelineFile(member).set(Ancestry.RESTORED);
    }

    private String run(MemberConfig settings, long lease) {
        try (RunningMember running = start(settings)) {
            write(running.services(), lease);
            return content(running.services());
        }
    }

    /** The last write is acknowledged, but no later batch of the WAL shows that. */
    private void write(Services services, long lease) {
        services.kv().deleteRange(DeleteRangeRequest.of(KeyRange.single(key()))).join();
        for (int size : List.of(random.nextInt(100), 5000 + random.nextInt(5000), random.nextInt(100))) {
            services.kv()
                    .put(PutRequest.of(key(), value(size)).withLease(lease))
                    .join();
        }
    }

    private Bytes key() {
        return Bytes.utf8("key" + random.nextInt(6));
    }

    private Bytes value(int size) {
        byte[] value = new byte[size];
        random.nextBytes(value);
        return Bytes.wrap(value);
    }

    /** Returns the files of a member whose WAL begins at a snapshot that it has received, but not installed. */
    private FileTree receive(FileTree source, FileTree target, boolean asRows) throws IOException {
        Path sender = data.resolveSibling("sender");
        source.write(sender);
        target.write(data);
        Path snap = member.resolve("snap");
        Snapshot snapshot;
        try (StorageEngine from = openStore(sender.resolve("member"));
                StorageEngine to = openStore(member)) {
            snapshot = PendingSnapshots.send(from, to, snap, asRows);
        }
        DurableFiles.deleteTree(sender);
        try (Wal wal = openLog(member)) {
            wal.install(snapshot);
        }
        return FileTree.read(data);
    }

    /** Adds the log that a forced recovery has not installed, and the store that a conversion has not deleted. */
    private FileTree interruptCommands(FileTree files) throws IOException {
        files.write(data);
        WalContent log = Wal.read(member.resolve("wal")).orElseThrow();
        WalOptions options = options(
                Files.createDirectories(member.resolve("recovered/wal")),
                Files.createDirectories(data.resolveSibling("unused-snap")),
                2 * VOLUME.segmentBytes()); // all entries fit into one file
        try (Wal wal = Wal.create(options, log.memberId(), log.clusterId())) {
            wal.install(new Snapshot(log.snapshot(), Bytes.EMPTY));
            wal.append(log.entries(), log.state());
        }
        String old = engine.equals("h2") ? "rocksdb" : "h2";
        Path store = Files.createDirectories(ConvertedStore.folder(member, old));
        StorageEngines.named(old).open(store, Buckets.ALL).close();
        Files.createFile(member.resolve("discard-" + old));
        return FileTree.read(data);
    }

    static Wal openLog(Path member) {
        WalOptions options = options(member.resolve("wal"), member.resolve("snap"), VOLUME.segmentBytes());
        return Wal.open(options, Wal.read(options.folder()).orElseThrow());
    }

    private static WalOptions options(Path wal, Path snap, long segmentBytes) {
        return new WalOptions(
                wal, snap, segmentBytes, WalOptions.Retention.ALL, false, () -> Bytes.EMPTY, Wal.Observer.NONE);
    }

    private StorageEngine openStore(Path owner) throws IOException {
        Path folder = Files.createDirectories(ConvertedStore.folder(owner, storeName));
        return StorageEngines.named(engine).open(folder, Buckets.ALL);
    }

    private FileTree withStore(FileTree others, FileTree store) {
        FileTree tree = new FileTree(new TreeMap<>(others.entries()));
        tree.entries().keySet().removeIf(this::isStore);
        store.entries().forEach((file, entry) -> {
            if (isStore(file)) {
                tree.entries().put(file, entry);
            }
        });
        return tree;
    }

    private boolean isStore(String file) {
        return data.resolve(file).startsWith(StoreFolders.store(member, storeName));
    }

    private static boolean isLeftover(String file) {
        return file.contains("/recovered/") || file.contains("/discard-");
    }

    private static boolean isReceived(String file) {
        return file.endsWith(".snap.db") || file.contains(".rows");
    }
}
