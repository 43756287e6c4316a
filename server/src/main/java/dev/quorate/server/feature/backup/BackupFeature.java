/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.files.DurableFiles;
import dev.quorate.member.app.Member;
import dev.quorate.member.apply.Applier;
import dev.quorate.member.digest.Verdict;
import dev.quorate.raft.spi.LogReader;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.FeatureHost;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.feature.RestoredMember;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.LogSource;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.io.TimelineExchange;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/** Runs the {@link BackupSchedule} of a member. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class BackupFeature implements MemberFeature {
    private final MemberConfig config;
    private final Supplier<Lineage> lineage;
    private final SnapshotFormat format;
    private final BackupLocations locations;
    private final CompletableFuture<FeatureHost> host = new CompletableFuture<>();
    private final CompletableFuture<BackupSchedule> schedule = new CompletableFuture<>();
    private final CompletableFuture<RaftLog> log = new CompletableFuture<>();

    public BackupFeature(MemberConfig config, Adapters adapters, BackupLocations locations, Supplier<Lineage> lineage) {
        this.config = config;
        this.lineage = lineage;
        format = adapters.first(SnapshotFormat.class)
                .orElseThrow(
                        () -> new BootException("no snapshot format is on the class path: add quorate-storage-bbolt"));
        this.locations = locations;
    }

    @Override
    public void prepare(FeatureHost starting) {
        host.complete(starting);
    }

    @Override
    public void attach(RestoredMember restored) {
        FeatureHost services = host.join();
        View view = new View(restored.member(), restored.timeline().cluster());
        Path folder = config.get(Flags.BACKUP_DIR).orElse(null);
        long reserve = restored.volume().reserveBytes();
        LongSupplier sharedReserve =
                () -> reserve > 0 && folder != null && DurableFiles.isSameFileSystem(folder, config.get(Flags.DATA_DIR))
                        ? reserve
                        : 0;
        BackupHost backups = new BackupHost(
                config,
                view,
                restored.timeline(),
                services.clock(),
                services.metrics(),
                task -> services.threads().start("quorate-backup", task),
                TimeUnit.MILLISECONDS.toNanos(config.get(Flags.ELECTION_TIMEOUT)));
        schedule.complete(new BackupSchedule(
                backups, Objects.requireNonNull(locations.backups(format, view.memberId(), sharedReserve)), view));
    }

    @Override
    public void start(RaftLog opened, BooleanSupplier ready) {
        log.complete(opened);
        host.join().problems().watch(schedule.join()::problems);
        host.join()
                .threads()
                .timer()
                .scheduleWithFixedDelay(
                        schedule.join()::tick,
                        BackupSchedule.TICK_NANOS,
                        BackupSchedule.TICK_NANOS,
                        TimeUnit.NANOSECONDS);
    }

    @Override
    public void startInstance(StartingInstance instance, BooleanSupplier ready) {
        throw new IllegalStateException("scheduled backups need Raft");
    }

    @Override
    public void stop() {
        schedule.join().close();
    }

    @Override
    public void close() {
        locations.close();
    }

    /** The member as the backups see it. */
    private final class View implements BackedUpCluster, LogSource {
        private final Member member;
        private final TimelineExchange.Cluster cluster;

        View(Member member, TimelineExchange.Cluster cluster) {
            this.member = member;
            this.cluster = cluster;
        }

        @Override
        public long memberId() {
            return cluster.memberId();
        }

        @Override
        public long leaderId() {
            return cluster.leaderId();
        }

        @Override
        public List<Long> otherMembers() {
            return cluster.otherMembers();
        }

        @Override
        public Position catchUp() {
            return cluster.catchUp();
        }

        @Override
        public long clusterId() {
            return member.settings().clusterId();
        }

        @Override
        public List<Verdict> verdicts() {
            return member.verdicts();
        }

        @Override
        public Set<Long> lifts() {
            return member.quarantine().lifts();
        }

        @Override
        public long snapshotIndex() {
            return member.quarantine().snapshotIndex();
        }

        @Override
        public int removals() {
            return member.membership().removed().size();
        }

        @Override
        public boolean hasCorruptAlarm() {
            return member.state().alarms().isActive(AlarmType.CORRUPT);
        }

        @Override
        public Lineage lineage() {
            return lineage.get();
        }

        /** Without the autopilot, {@code initial-cluster} is often outdated. So is the member's own row in a clone. */
        @Override
        public BackupOwner owner() {
            if (config.get(Flags.AUTOPILOT)) {
                return BackupOwner.ofSeeds(config);
            }
            List<String> urls = new ArrayList<>(config.get(Flags.INITIAL_ADVERTISE_PEER_URLS));
            member.membership().members().stream()
                    .filter(row -> !row.learner() && row.id() != memberId())
                    .forEach(row -> urls.addAll(row.peerUrls()));
            return BackupOwner.of(config.get(Flags.INITIAL_CLUSTER_TOKEN), urls);
        }

        @Override
        public SnapshotStream snapshot() {
            return member.services().maintenance().snapshot().join();
        }

        @Override
        public LogReader reader() {
            return Optional.ofNullable(log.getNow(null))
                    .flatMap(RaftLog::reader)
                    .orElse(LogSource.NO_ENTRIES);
        }

        @Override
        public LogMark mark() {
            Applier.Applied last = member.applied();
            return new LogMark(
                    last.index(), last.revision(), host.join().clock().wallMillis());
        }
    }
}
