/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.member.digest.Verdict;
import dev.quorate.member.runtime.CountedMetrics;
import dev.quorate.member.transfer.SnapshotView;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.LogReader;
import dev.quorate.raft.spi.LogReader.Slice;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.LogSource;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.TimelineState;
import dev.quorate.server.timeline.io.TimelineExchange;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** One process of a member in the {@link ArchiveModel}, with the real schedule and archiver. */
final class ArchiveMember implements BackedUpCluster, LogSource, LogReader, Clock, PeerCalls {
    final Cluster cluster;
    final long id;
    final ArchiveLocation location;
    final TimelineFile history = new TimelineFile(null);
    final CountedMetrics metrics = new CountedMetrics();
    final BackupSchedule schedule;
    boolean killed;
    long applied;
    long durable;
    long dropped; // the WAL begins after this entry
    long slowDiskUntil;
    long cutOffUntil; // from its peers, but not from the location
    long deposedUntil; // it still acts as the leader
    long leaderSince;
    long clockErrorMillis;
    long fastestClockMillis; // the highest error that a running task may have read
    boolean hasLed; // a running task, or the next tick, may be that of a leader
    boolean lackedSpace; // a running task may have found the location full
    private final ArchiveModel world;
    private final Map<String, Handler> handlers = new HashMap<>();

    /** The members of one log. */
    static final class Cluster {
        final ArchiveLog log;
        final List<ArchiveMember> members = new ArrayList<>();
        final Map<Long, ArchiveLog> wrongData = new HashMap<>(); // by member
        final Map<Long, Long> snapshots = new HashMap<>(); // the last installed index, by member
        List<Verdict> verdicts = List.of();
        Set<Long> lifts = Set.of();
        int leader;
        long misledMillis; // when the names in a location last promised more than this log can restore
        long restorable; // the last index that the locations have
        long progressMillis; // when that index last changed

        Cluster(ArchiveLog log) {
            this.log = log;
        }

        ArchiveMember leader() {
            return members.get(leader);
        }

        void kill() {
            members.forEach(member -> member.killed = true);
        }
    }

    /** Starts a process in a place of the cluster, and kills the one that was there. */
    ArchiveMember(ArchiveModel world, Cluster cluster, int place, long id, TimelineState stored, long dropped) {
        this.world = world;
        this.cluster = cluster;
        this.id = id;
        this.dropped = dropped;
        applied = cluster.log.lastIndex();
        durable = applied;
        location = world.locations.get(place % world.locations.size());
        history.set(stored, Timelines.idOf(stored) == 0 ? history.firstSerial() : 0);
        MemberConfig config = MemberConfig.DEFAULTS
                .with(Flags.BACKUP_INTERVAL, world.interval)
                .with(Flags.BACKUP_RETENTION, world.retention)
                .with(Flags.BACKUP_LOG_INTERVAL, world.logInterval);
        TimelineExchange exchange = new TimelineExchange(history, this, this, Runnable::run, world.random::nextLong);
        schedule = new BackupSchedule(
                new BackupHost(config, this, exchange, this, metrics, world.turns, world.electionMillis * 1_000_000),
                location.openFor(this),
                this);
        if (place < cluster.members.size()) {
            cluster.members.set(place, this).killed = true;
        } else {
            cluster.members.add(this);
        }
    }

    private ArchiveLog.State state() {
        return cluster.wrongData
                .getOrDefault(id, cluster.log)
                .following(cluster.log)
                .at(applied);
    }

    boolean isConnected() {
        return !killed && world.nowMillis >= cutOffUntil;
    }

    /** Called when no task runs, so that none acts on an earlier observation. */
    void idle() {
        fastestClockMillis = clockErrorMillis;
        hasLed = isLeader();
        lackedSpace = false;
    }

    void tick() {
        fastestClockMillis = Math.max(fastestClockMillis, clockErrorMillis);
        hasLed |= isLeader();
        if (hasLed) {
            world.clocks.used(clockErrorMillis, world.nowMillis);
        }
        schedule.tick();
    }

    /** Applies the committed entries. Its disk may lag behind. */
    void applyCommitted() {
        applied = isConnected() ? cluster.log.lastIndex() : applied;
        durable = world.nowMillis < slowDiskUntil ? Math.min(applied, durable + world.random.nextInt(3)) : applied;
    }

    @Override
    public long memberId() {
        return id;
    }

    @Override
    public long clusterId() {
        return 1;
    }

    @Override
    public List<Verdict> verdicts() {
        return cluster.verdicts;
    }

    @Override
    public Set<Long> lifts() {
        return cluster.lifts;
    }

    @Override
    public long snapshotIndex() {
        return cluster.snapshots.getOrDefault(id, 0L);
    }

    @Override
    public int removals() {
        return BackupContent.of(state().rows()).removals();
    }

    @Override
    public boolean hasCorruptAlarm() {
        return false;
    }

    @Override
    public Lineage lineage() {
        return new Lineage(1, world.skipped, null, 0);
    }

    @Override
    public long leaderId() {
        return isConnected() ? cluster.leader().id : !killed && world.nowMillis < deposedUntil ? id : 0;
    }

    @Override
    public Position catchUp() {
        if (!isConnected()) {
            throw new IllegalStateException("request timed out");
        }
        applied = cluster.log.lastIndex();
        return new Position(cluster.log.term, applied);
    }

    @Override
    public BackupOwner owner() {
        return ArchiveModel.ownerAt(cluster.log.site);
    }

    @Override
    public List<Long> otherMembers() {
        return cluster.members.stream()
                .map(member -> member.id)
                .filter(other -> other != id)
                .toList();
    }

    @Override
    public SnapshotStream snapshot() {
        StorageReader rows = state().rows();
        byte[] image;
        try (InputStream in = ArchiveModel.FORMAT.image(rows, Buckets.ALL).content()) {
            image = in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Iterator<SnapshotResponse> chunks = List.of(
                        new SnapshotResponse(0, Bytes.wrap(image), ""),
                        new SnapshotResponse(
                                0, Bytes.wrap(VerifiedSnapshots.sha256().digest(image)), ""))
                .iterator();
        return new SnapshotView() {
            @Override
            public StorageReader rows() {
                return rows;
            }

            @Override
            public @Nullable SnapshotResponse next() {
                return chunks.hasNext() ? chunks.next() : null;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public LogReader reader() {
        return this;
    }

    @Override
    public LogMark mark() {
        return new LogMark(applied, state().revision(), wallMillis());
    }

    /** Short slices take the place of large entries. */
    @Override
    public Optional<Slice> read(long first, long committed, long bytesMax) {
        world.require(first <= committed && committed <= durable, "the archive reads only durable entries", committed);
        if (first <= dropped) {
            return Optional.empty();
        }
        List<Entry> entries = LongStream.rangeClosed(first, Math.min(committed, first + world.sliceEntries - 1))
                .mapToObj(index -> cluster.log.at(index).entry())
                .toList();
        return Optional.of(new Slice(term(first - 1), entries));
    }

    @Override
    public long durableIndex() {
        return durable;
    }

    @Override
    public long term(long index) {
        return index < dropped || index > durable
                ? -1
                : cluster.log.at(index).entry().term();
    }

    @Override
    public long bytesFrom(long index) {
        throw new UnsupportedOperationException("only Raft asks for that");
    }

    @Override
    public long monotonicNanos() {
        return world.nowMillis * 1_000_000;
    }

    @Override
    public long wallMillis() {
        return BackupModel.START + world.nowMillis + clockErrorMillis;
    }

    @Override
    public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
        return cluster.members.stream()
                .filter(peer -> peer.id == memberId && peer.isConnected() && isConnected())
                .findFirst()
                .map(peer -> Objects.requireNonNull(peer.handlers.get(name)).answer(request))
                .orElseGet(() -> CompletableFuture.failedFuture(
                        new PeerCallException(PeerCallException.Reason.UNREACHABLE, "cut off")));
    }

    @Override
    public void handle(String name, Handler next) {
        handlers.put(name, next);
    }
}
