/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.DirectoryLock;
import dev.quorate.server.datadir.MemberCheck;
import dev.quorate.server.datadir.RecoverFiles;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.feature.Actions;
import dev.quorate.server.feature.FeatureHost;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.feature.MemberFeature.KnownCluster;
import dev.quorate.server.feature.RaftHost;
import dev.quorate.server.feature.RestoredMember;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.backup.BackupLocations;
import dev.quorate.server.feature.backup.ExistingBackups;
import dev.quorate.server.feature.backup.RestoreContext;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Lineage;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Runs the {@link Autopilot} of a member on real files and sockets. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class AutopilotFeature implements MemberFeature {
    private final MemberConfig config;
    private final boolean embedded;
    private final Adapters adapters;
    private final @Nullable SnapshotFormat format;
    private final BackupLocations locations;
    private final DirectoryLock lock;
    private volatile @Nullable Autopilot autopilot; // null until it has read the data directory

    public AutopilotFeature(LaunchSettings settings, Adapters adapters, BackupLocations locations, DirectoryLock lock) {
        this.lock = lock;
        config = settings.config();
        embedded = settings.embedded();
        this.adapters = adapters;
        format = adapters.first(SnapshotFormat.class).orElse(null);
        if (format == null && config.get(Flags.INITIAL_SNAPSHOT).isPresent()) {
            throw new BootException(
                    "initial-snapshot needs a snapshot format on the class path: add quorate-storage-bbolt");
        }
        this.locations = locations;
    }

    /** Waits until this instance has a cluster. */
    @Override
    public void findCluster(FeatureHost host, RaftHost raft) {
        Actions actions = new Actions(host.metrics(), host.audit());
        Path data = config.get(Flags.DATA_DIR);
        raft.checkDirectory();
        Path spool = data.resolve("initial-snapshot.spool");
        RecoverFiles requests = new RecoverFiles(data, host.clock()::wallMillis);
        InstanceFolder folder = new InstanceFolder(data, lock, new Storage(raft), requests);
        requests.refuseIfOfAnotherBoot();
        Autopilot.Ports ports = new Autopilot.Ports(
                folder,
                new Network(raft),
                host.clock(),
                host.threads().timer(),
                new SecureRandom()::nextLong,
                actions,
                host.problems());
        try (Autopilot starting =
                new Autopilot(config, embedded, ports, snapshotFiles(host, spool), host.waits()::setAwaited)) {
            host.waits()
                    .setAwaited("the seeds "
                            + String.join(", ", config.seeds().members().keySet()));
            autopilot = starting;
            for (Future<?> wait = starting.advance(); wait != null; wait = starting.advance()) {
                await(wait, host.waits());
            }
            host.waits().setAwaited("");
        } finally {
            deleteSpool(spool);
        }
    }

    private static void deleteSpool(Path spool) {
        try {
            DurableFiles.deleteTree(spool);
        } catch (IOException e) {
            Logs.of(AutopilotFeature.class)
                    .atWarn()
                    .addKeyValue("error", FailureText.of(e))
                    .log("cannot delete the downloads of the restore");
        }
    }

    static void await(Future<?> wait, StartWaits waits) {
        waits.await(() -> {
            try {
                return Optional.ofNullable(wait.get());
            } catch (ExecutionException e) {
                throw new IllegalStateException(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new BootException("the start of the member was interrupted", e);
            }
        });
    }

    private Autopilot.SnapshotFiles snapshotFiles(FeatureHost host, Path spool) {
        deleteSpool(spool); // of a process that was killed
        SeedPatience patience = new SeedPatience(host.waits());
        host.problems().watch(patience::problems);
        RestoreContext context =
                new RestoreContext(patience, task -> host.threads().start("quorate-restore", task));
        BackupOwner owner = BackupOwner.ofSeeds(config);
        BackupStore backups = format == null ? null : locations.backups(format, 0, () -> 0);
        return new Autopilot.SnapshotFiles(
                format,
                () -> backups == null ? Optional.empty() : ExistingBackups.describe(backups, owner),
                format == null ? null : locations.initialSnapshots(format, context, host.clock(), spool),
                locations.listingPause());
    }

    private Autopilot prepared() {
        return Objects.requireNonNull(autopilot);
    }

    /** Returns the forced recoveries that this instance has recorded. */
    public Lineage lineage() {
        Instance own = prepared().record();
        return own == null ? Lineage.of(0) : own.lineage();
    }

    /** See {@link Autopilot#describeCopies}. */
    public String describeCopies() {
        return prepared().describeCopies();
    }

    @Override
    public Optional<KnownCluster> cluster() {
        return Optional.ofNullable(autopilot).flatMap(Autopilot::cluster);
    }

    @Override
    public void attach(RestoredMember member) {
        prepared().attach(member);
    }

    @Override
    public CompletableFuture<?> join(CompletableFuture<Void> published) {
        return prepared().join(published);
    }

    @Override
    public void start(RaftLog log, BooleanSupplier ready) {} // join() starts the background work

    @Override
    public void startInstance(StartingInstance instance, BooleanSupplier ready) {
        throw new IllegalStateException("the autopilot needs Raft");
    }

    @Override
    public void ready() {
        prepared().ready();
    }

    @Override
    public Throwable onFailure(Throwable cause) {
        return autopilot == null ? cause : prepared().onFailure(cause);
    }

    @Override
    public void close() {
        locations.close();
    }

    private record Network(RaftHost host) implements Autopilot.Network {
        @Override
        public CompletionStage<Bytes> ask(String url, Bytes request, long timeoutNanos) {
            return host.ask(url, Report.CALL, request, timeoutNanos);
        }

        @Override
        public List<Member> membersAt(String url) {
            return host.membersAt(url);
        }

        @Override
        public Peers open(long memberId) {
            return host.openPeerPort(memberId);
        }
    }

    private final class Storage implements InstanceFolder.Storage {
        private final RaftHost host;

        Storage(RaftHost host) {
            this.host = host;
        }

        @Override
        public boolean holdsLog() {
            return DataDir.holdsLog(config);
        }

        @Override
        public boolean holdsStore() {
            return DataDir.holdsStore(config.get(Flags.DATA_DIR));
        }

        @Override
        public void verify(Path folder) throws IOException {
            MemberCheck.verify(folder, name -> StorageEngines.named(name, adapters), format);
        }

        @Override
        public <T> T open(BiFunction<StorageEngine, @Nullable SurvivorLog, T> work) {
            return host.withStore(work);
        }
    }
}
