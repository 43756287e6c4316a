/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.files.DurableFiles;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.LogReader;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.app.Member;
import dev.quorate.server.apply.Applier;
import dev.quorate.server.archive.LogMark;
import dev.quorate.server.archive.LogSource;
import dev.quorate.server.backup.BackedUpCluster;
import dev.quorate.server.backup.BackupLocations;
import dev.quorate.server.backup.BackupOwner;
import dev.quorate.server.backup.BackupSchedule;
import dev.quorate.server.backup.HistoryExchange;
import dev.quorate.server.backup.HistoryFile;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.node.Position;
import dev.quorate.server.node.RaftBootstrap;
import dev.quorate.server.runtime.Environment;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Connects the scheduled backups with the member that they read. */
final class MemberBackups implements BackedUpCluster, LogSource, AutoCloseable {
    private final ClusterBootstrap.Identity identity;
    private final MemberConfig config;
    private final Environment environment;
    private final HistoryFile history;
    private final HistoryExchange exchange;
    private final @Nullable BackupSchedule schedule;
    private volatile @Nullable RaftNode node;
    private volatile @Nullable Member member;
    private volatile @Nullable RaftLog log;
    private volatile LongPredicate skipped = revision -> false;

    /**
     * Prepares the backups, if the configuration has any. Must be called before the peer transport starts.
     *
     * @param reserveBytes returns the disk reserve of the data directory
     * @param worker runs each task on a thread of its own
     * @throws BootException if there is no snapshot format
     */
    MemberBackups(
            StoredMember stored,
            BackupLocations locations,
            LongSupplier reserveBytes,
            PeerCalls calls,
            Environment environment,
            Executor worker) {
        this.identity = stored.identity();
        this.config = stored.config();
        this.environment = environment;
        DataDir data = stored.dataDir();
        history = data == null ? new HistoryFile(null) : data.history();
        exchange = new HistoryExchange(history, this, calls, worker, () -> new SecureRandom().nextLong());
        Path folder = config.maintenance().backup().folder().orElse(null);
        SnapshotFormat format = environment.snapshots();
        if (!config.maintenance().backup().isEnabled()) {
            schedule = null;
            return;
        } else if (format == null) {
            throw new BootException("no snapshot format is on the class path: add quorate-storage-bbolt");
        }
        long reserve = reserveBytes.getAsLong();
        LongSupplier shared = () -> reserve > 0
                        && folder != null
                        && DurableFiles.isSameFileSystem(
                                folder, config.storage().dataDir())
                ? reserve
                : 0;
        schedule = new BackupSchedule(
                config.maintenance().backup(),
                this,
                Objects.requireNonNull(locations.backups(format, memberId(), shared)),
                exchange,
                this,
                new BackupSchedule.Platform(
                        environment.clock(),
                        environment.metrics(),
                        worker,
                        TimeUnit.MILLISECONDS.toNanos(config.consensus().electionMillis())));
    }

    /** Begins a new history if the log is forced or has moved. Called before the log is written. */
    void prepareHistory(RaftBootstrap start, boolean forced) {
        List<Entry> entries = start.log().entries();
        int kept = entries.size() - start.bootstrap().size();
        Position end = kept > 0
                ? new Position(
                        entries.get(kept - 1).term(), entries.get(kept - 1).index())
                : new Position(
                        start.log().snapshot().term(), start.log().snapshot().index());
        history.start(
                clusterId(),
                BackupOwner.of(config.cluster().token(), config.peers().advertiseUrls()),
                end);
        if (forced) {
            history.forkAt(end);
        }
    }

    /** Called when the log is open. */
    RaftLog readFrom(RaftLog opened) {
        log = opened;
        return opened;
    }

    @Override
    public LogReader reader() {
        return Objects.requireNonNull(log).reader().orElseThrow();
    }

    @Override
    public LogMark mark() {
        Applier.Applied last = member().applied();
        return new LogMark(last.index(), last.revision(), environment.clock().wallMillis());
    }

    /** Starts the schedule. */
    void start(Member running, RaftNode raft, LongPredicate skippedRevisions) {
        skipped = skippedRevisions;
        member = running;
        node = raft;
        if (schedule != null) {
            environment.problems().watch(schedule::problems);
            environment
                    .timer()
                    .scheduleWithFixedDelay(
                            schedule::tick, BackupSchedule.TICK_NANOS, BackupSchedule.TICK_NANOS, TimeUnit.NANOSECONDS);
        }
    }

    private Member member() {
        return Objects.requireNonNull(member, "the backups have not started");
    }

    @Override
    public long memberId() {
        return identity.memberId();
    }

    @Override
    public long clusterId() {
        return identity.clusterId();
    }

    @Override
    public boolean hasSkipped(long revision) {
        return skipped.test(revision);
    }

    @Override
    public long leaderId() {
        RaftNode raft = node;
        return raft == null ? 0 : raft.status().leaderId();
    }

    @Override
    public Position position() {
        member().services().cluster().memberList(true).join();
        ConsensusStatus status = Objects.requireNonNull(node).status();
        return new Position(status.term(), status.commitIndex());
    }

    /** Without the autopilot, {@code initial-cluster} is often outdated. So is the member's own row in a clone. */
    @Override
    public BackupOwner owner() {
        if (config.cluster().autopilot().enabled()) {
            return BackupOwner.ofSeeds(config);
        }
        List<String> urls = new ArrayList<>(config.peers().advertiseUrls());
        member().membership().members().stream()
                .filter(row -> !row.learner() && row.id() != memberId())
                .forEach(row -> urls.addAll(row.peerUrls()));
        return BackupOwner.of(config.cluster().token(), urls);
    }

    @Override
    public List<Long> otherMembers() {
        return member().membership().members().stream()
                .map(dev.quorate.api.model.Member::id)
                .filter(id -> id != memberId())
                .toList();
    }

    @Override
    public SnapshotStream snapshot() {
        return member().services().maintenance().snapshot().join();
    }

    @Override
    public void close() {
        if (schedule != null) {
            schedule.close();
        }
        exchange.close();
    }
}
