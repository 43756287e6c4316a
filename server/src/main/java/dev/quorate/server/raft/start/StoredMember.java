/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.EngineContext;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.digest.ComparisonRecord;
import dev.quorate.member.digest.Quarantine;
import dev.quorate.member.runtime.OpenParts;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.membership.Membership;
import dev.quorate.mvcc.IndexFile;
import dev.quorate.raft.log.MemoryLog;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.node.LogLimits;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.Marks;
import dev.quorate.server.datadir.MemberRows;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.raft.RaftBootstrap;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Persistent state of a starting member: its storage, and either its log or, without a log, its initial cluster.
 *
 * @param config configuration of the member
 * @param engine the storage engine, open
 * @param dataDir the data directory, locked; null for a member in memory
 * @param content content of the log; null if there is no log yet
 * @param bootstrap identity and initial members; null only if there is a log
 */
record StoredMember(
        MemberConfig config,
        StorageEngine engine,
        @Nullable DataDir dataDir,
        @Nullable WalContent content,
        @Nullable ClusterBootstrap bootstrap) {
    private static final Logger LOG = Logs.of(StoredMember.class);

    /**
     * Opens the storage. A member without a log contacts the other members before it writes anything. A store is
     * changed only after it has been checked against the log.
     *
     * @param cluster finds the cluster of a member without a log
     * @param starts whether the member starts next. If not, a store needs no log: a restore writes the store first
     * @param parts owner of the opened resources
     * @throws BootException if the directory is in use, belongs to another engine, contradicts the configuration, or
     *     has lost its log
     */
    static StoredMember open(
            MemberConfig config,
            StartingDirectory starting,
            Supplier<ClusterBootstrap> cluster,
            Adapters adapters,
            EngineContext context,
            boolean starts,
            OpenParts parts) {
        StorageEngineProvider provider = StorageEngines.named(config.get(Flags.STORAGE), adapters);
        Path directory = config.get(Flags.DATA_DIR);
        if (provider.durable()) {
            starting.check();
            DataDir.checkEngine(directory, provider.name());
            boolean hadStore = DataDir.storedEngine(directory).isPresent();
            ClusterBootstrap bootstrap = DataDir.holdsLog(config) ? null : cluster.get();
            DataDir dataDir = parts.own(starting.open());
            Path folder = dataDir.store(provider.name());
            long keptBytes = logLimits(config, context.memory()).catchUpBytesMax();
            WalContent content;
            try (StorageEngine preview = provider.preview(folder, Buckets.ALL).orElse(null)) {
                content = preview == null ? null : readLog(config, dataDir, preview, keptBytes, starts);
            }
            StorageEngine engine = parts.own(provider.open(folder, Buckets.ALL, context));
            starting.checkStore(engine);
            if (content == null) {
                content = readLog(config, dataDir, engine, keptBytes, starts);
            }
            maybeDefragment(engine, config.defragmentationBytes());
            boolean resumes = config.get(Flags.AUTOPILOT) && content != null && isBlank(content);
            if (resumes || (content == null && bootstrap == null)) { // the WAL files are empty
                bootstrap = cluster.get();
            }
            if (content == null && hadStore && !dataDir.hadLog() && StoreReplacement.storedIndex(engine) == 0) {
                LOG.warn("the data dir has an empty store and no log, so it starts as a new member; unless its"
                        + " first start was interrupted, the log is lost or --wal-dir is missing");
            }
            return new StoredMember(config, engine, dataDir, content, bootstrap);
        }
        if (DataDir.holdsMember(directory)) {
            throw new BootException("data dir " + directory + " holds a member, which storage "
                    + config.get(Flags.STORAGE) + " would not read: choose another data dir or storage");
        }
        ClusterBootstrap bootstrap = cluster.get();
        return new StoredMember(config, parts.own(provider.open(directory, Buckets.ALL)), null, null, bootstrap);
    }

    private static @Nullable WalContent readLog(
            MemberConfig config, DataDir dataDir, StorageEngine store, long keptBytes, boolean starts) {
        long applied = StoreReplacement.storedIndex(store);
        WalContent log = Wal.read(dataDir.wal(), applied, keptBytes).orElse(null);
        if (log != null) {
            if (config.get(Flags.FORCE_NEW_CLUSTER)) {
                MemberRows.refuseForeignWal(dataDir.wal(), log, store);
            }
            dataDir.requireContinuation(log, applied);
        } else if (starts) {
            dataDir.requireNew(applied);
        }
        return log;
    }

    static LogLimits logLimits(MemberConfig config, MemoryBudget memory) {
        return LogLimits.of(
                config.get(Flags.SNAPSHOT_COUNT),
                config.get(Flags.SNAPSHOT_CATCHUP_ENTRIES),
                memory.share(MemoryBudget.Use.ENTRIES).limitBytes());
    }

    /**
     * Defragments storage if that frees enough space.
     *
     * @param freedBytesMin minimum number of bytes to free; 0 for never
     */
    static void maybeDefragment(StorageEngine engine, long freedBytesMin) {
        if (freedBytesMin == 0) {
            return;
        }
        engine.flush(); // the size in use is known after that
        long size = engine.sizeOnDisk();
        long used = Math.min(size, engine.sizeInUse());
        if (size - used < freedBytesMin) {
            LOG.atInfo()
                    .addKeyValue("current-db-size-bytes", size)
                    .addKeyValue("current-db-size-in-use-bytes", used)
                    .addKeyValue("bootstrap-defrag-threshold-bytes", freedBytesMin)
                    .log("Skipping defragmentation");
            return;
        }
        engine.compact();
        LOG.atInfo()
                .addKeyValue("current-db-size-bytes-diff", engine.sizeOnDisk() - size)
                .addKeyValue("current-db-size-bytes", engine.sizeOnDisk())
                .log("finished defragmenting directory");
    }

    /** Returns the place of the saved key index; null for a member in memory. */
    @Nullable
    IndexFile indexFile() {
        return dataDir == null ? null : dataDir.indexFile();
    }

    static boolean isBlank(WalContent log) {
        return log.lastIndex() == 0 && log.state().equals(HardState.EMPTY);
    }

    boolean hasLog() {
        return content != null;
    }

    ClusterBootstrap.Identity identity() {
        WalContent log = content;
        return log == null
                ? Objects.requireNonNull(bootstrap).identity()
                : new ClusterBootstrap.Identity(log.memberId(), log.clusterId());
    }

    /** Opens the received snapshots, completes an install that a crash had interrupted, and corrects member rows. */
    ReceivedSnapshots receivedSnapshots(@Nullable SnapshotFormat format) {
        DataDir directory = dataDir;
        ReceivedSnapshots received = directory == null
                ? ReceivedSnapshots.temporary(Path.of(System.getProperty("java.io.tmpdir")), format)
                : ReceivedSnapshots.in(directory.snap(), format);
        WalContent log = content;
        if (log != null && directory != null) {
            received.recover(engine, log.snapshot());
            MemberRows.correct(directory.wal(), directory.snap(), engine, log.snapshot());
        }
        return received;
    }

    Marks marks() {
        return dataDir == null ? new Marks.InDirectory(null) : dataDir.marks();
    }

    /** Returns the initial members if the log lacks some of their entries, and otherwise none. */
    List<Member> unwrittenMembers() {
        WalContent log = content;
        if (log == null) {
            return Objects.requireNonNull(bootstrap).initialMembers();
        }
        if (isBlank(log) && (bootstrap != null || config.get(Flags.INITIAL_CLUSTER_STATE) == Flags.ClusterState.NEW)) {
            // The process was killed after it had created the log and before the first entry.
            ClusterBootstrap again = bootstrap != null ? bootstrap : ClusterBootstrap.ofNew(config);
            if (again.identity().equals(identity())) {
                return again.initialMembers();
            }
        }
        return ClusterBootstrap.membersOfTornLog(
                config, identity(), RaftBootstrap.of(log).log());
    }

    /**
     * Returns the log to start with.
     *
     * @param applied last entry whose effect the storage holds
     * @param stored the Raft configuration in the storage
     * @param initial the initial members, whose entries are added if the log lacks them
     */
    RaftBootstrap raftBootstrap(long applied, ConfState stored, List<Member> initial) {
        WalContent log = content;
        if (log == null) {
            return RaftBootstrap.of(initial);
        }
        log.requireEntry(applied);
        SnapshotMark mark = log.snapshot();
        if (applied > 0 && applied == mark.index() && mark.confState().equals(ConfState.EMPTY)) {
            // The snapshot records of etcd 3.4 name no members, and a member without them holds no election.
            mark = new SnapshotMark(mark.index(), mark.term(), stored);
            log = new WalContent(log.memberId(), log.clusterId(), mark, log.entries(), log.state(), log.end());
        }
        return forcesAsEtcd() && initial.isEmpty()
                ? forceNewCluster(survivorLog(log))
                : RaftBootstrap.of(log).completedWith(initial);
    }

    /** With the autopilot, a forced recovery has replaced the log before the member starts. */
    private boolean forcesAsEtcd() {
        return config.get(Flags.FORCE_NEW_CLUSTER) && !config.get(Flags.AUTOPILOT);
    }

    private RaftBootstrap forceNewCluster(SurvivorLog log) {
        if (log.isRemoved(log.commitIndex())) {
            throw new BootException(SurvivorLog.REFUSED + SurvivorLog.REMOVED);
        }
        DataDir data = dataDir();
        if (data != null
                && ComparisonRecord.decode(data.differences().readForRecovery()).isOutvoted(log.memberId())) {
            throw new BootException(SurvivorLog.REFUSED + Quarantine.noSurvivor(log.memberId()));
        }
        // etcd keeps only the entries that are known to be committed. Here, both the WAL's commit index and the store's
        // applied index can lag behind a write that this member has acknowledged.
        long kept = log.lastIndexBeforeRemoval();
        if (kept < log.lastIndex()) {
            LOG.atWarn()
                    .addKeyValue("last-kept-index", kept)
                    .addKeyValue("discarded-entries", log.lastIndex() - kept)
                    .log("--force-new-cluster discards an uncommitted removal of this member or of the last voter,"
                            + " and all later entries");
        }
        return log.aloneAfter(kept);
    }

    /** Ends the timeline if the log is forced or may be a copy. Called before the log is written. */
    void prepareTimeline(TimelineFile timeline, RaftBootstrap start, Consumer<UnaryOperator<Lineage>> autopilotRecord) {
        Position end = start.storedEnd();
        timeline.open(
                identity().clusterId(),
                config.get(Flags.INITIAL_CLUSTER_TOKEN),
                config.get(Flags.INITIAL_ADVERTISE_PEER_URLS),
                end);
        if (forcesAsEtcd()) {
            Path data = config.get(Flags.DATA_DIR);
            if (content != null && !start.bootstrap().isEmpty() && DataDir.hasAutopilotRecord(data)) {
                Lineage.Fork fork = new Lineage.Fork(
                        identity().clusterId(), survivorLog(content).commitIndex(), end);
                autopilotRecord.accept(lineage -> timeline.fork(lineage, fork, lineage.clusterId()));
            }
            // A directory without a record has only a timeline.
            timeline.set(timeline.get().forkAt(end));
        }
    }

    /** Returns the log with what the store has applied of it. */
    SurvivorLog survivorLog(WalContent log) {
        long applied = StoreReplacement.storedIndex(engine);
        log.requireEntry(applied);
        return new SurvivorLog(
                log.memberId(), log.clusterId(), RaftBootstrap.of(log).log(), applied, Membership.restore(engine));
    }

    /**
     * Returns the members that the peer transport has to reach at the start.
     *
     * @param stored the members in the storage
     */
    List<Member> initialPeers(List<Member> stored) {
        ClusterBootstrap initial = bootstrap;
        List<Member> members = stored;
        if (initial != null) {
            members = initial.known();
        } else if (forcesAsEtcd()) {
            members = List.of();
        }
        long self = identity().memberId();
        return members.stream().filter(member -> member.id() != self).toList();
    }

    Volume volume() {
        return dataDir == null ? Volume.UNLIMITED : Volume.of(config.get(Flags.DATA_DIR), config.get(Flags.AUTOPILOT));
    }

    Volume walVolume() {
        return dataDir == null ? Volume.UNLIMITED : Volume.of(dataDir.wal(), false);
    }

    /** Opens the log, or creates it. */
    RaftLog openLog(dev.quorate.member.app.Member member, long segmentBytes, Wal.Observer observer) {
        if (dataDir == null) {
            return new MemoryLog();
        }
        WalOptions options = new WalOptions(
                dataDir.wal(),
                dataDir.snap(),
                segmentBytes,
                new WalOptions.Retention(config.get(Flags.MAX_WALS), config.get(Flags.MAX_SNAPSHOTS)),
                !config.get(Flags.UNSAFE_NO_FSYNC),
                member::membershipSnapshot,
                observer);
        Wal log = content == null
                ? Wal.create(options, identity().memberId(), identity().clusterId())
                : Wal.open(options, content);
        try {
            dataDir.rememberLog();
            return log;
        } catch (IOException e) {
            log.close();
            throw new BootException(
                    "cannot write to data dir " + config.get(Flags.DATA_DIR) + ": " + FailureText.of(e), e);
        }
    }
}
