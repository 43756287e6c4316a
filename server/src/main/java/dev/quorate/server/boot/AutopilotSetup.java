/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.EngineContext;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.autopilot.Actions;
import dev.quorate.server.autopilot.Autopilot;
import dev.quorate.server.autopilot.InstanceFolder;
import dev.quorate.server.backup.BackupLocations;
import dev.quorate.server.backup.BackupOwner;
import dev.quorate.server.backup.BackupStore;
import dev.quorate.server.backup.ExistingBackups;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.StorageConfig;
import dev.quorate.server.datadir.MemberCheck;
import dev.quorate.server.datadir.RecoverFiles;
import dev.quorate.server.node.SurvivorLog;
import dev.quorate.server.runtime.OpenParts;
import dev.quorate.server.runtime.ProblemList;
import dev.quorate.server.runtime.StartWaits;
import dev.quorate.server.runtime.Threads;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Runs the {@link Autopilot} of a starting member on real files and sockets. Confined to the starting thread. */
final class AutopilotSetup {
    private final MemberConfig config;
    private final Adapters adapters;
    private final V2Data v2;
    private final Clock clock;
    private final ProblemList problems;
    private final Actions actions;
    private final MemoryBudget memory;

    AutopilotSetup(
            MemberConfig config,
            Adapters adapters,
            V2Data v2,
            Clock clock,
            ProblemList problems,
            Actions actions,
            MemoryBudget memory) {
        this.config = config;
        this.adapters = adapters;
        this.v2 = v2;
        this.clock = clock;
        this.problems = problems;
        this.actions = actions;
        this.memory = memory;
    }

    /**
     * Waits until this instance has a cluster. Called before the storage is opened.
     *
     * @param port opens a temporary peer transport for the id of this instance
     * @return null if the autopilot is off, or the storage is not durable
     */
    @Nullable
    Autopilot findCluster(
            BackupLocations locations,
            RemoteMembers remote,
            Threads threads,
            StartWaits waits,
            MemberLifecycle lifecycle,
            LongFunction<Peers> port) {
        StorageConfig storage = config.storage();
        if (!config.cluster().autopilot().enabled()
                || !StorageEngines.named(storage.engine(), adapters).durable()) {
            return null;
        }
        Path data = storage.dataDir();
        DataDir.resumeReplacement(data);
        v2.checkIfForeign();
        try (InstanceFolder folder = new InstanceFolder(
                data,
                () -> DataDir.open(data, null)::close,
                new Storage(),
                new RecoverFiles(data, clock::wallMillis))) {
            Autopilot.Ports ports = new Autopilot.Ports(
                    folder,
                    new Network(remote, port),
                    clock,
                    threads.timer(),
                    new SecureRandom()::nextLong,
                    actions,
                    problems);
            try (Autopilot autopilot = new Autopilot(config, ports, snapshotFiles(locations), waits::setAwaited)) {
                waits.setAwaited("the seeds "
                        + String.join(", ", config.seeds().members().keySet()));
                lifecycle.reportFailureTo(autopilot::onFailure);
                for (Future<?> wait = autopilot.advance(); wait != null; wait = autopilot.advance()) {
                    await(wait, waits);
                }
                waits.setAwaited("");
                return autopilot;
            }
        }
    }

    private static void await(Future<?> wait, StartWaits waits) {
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

    private record Network(RemoteMembers remote, LongFunction<Peers> port) implements Autopilot.Network {
        @Override
        public CompletionStage<Bytes> ask(String url, Bytes request, long timeoutNanos) {
            return remote.askAutopilot(url, request, timeoutNanos);
        }

        @Override
        public List<Member> membersAt(String url) {
            return remote.find(List.of(url), RemoteMembers.REQUIRED_TIMEOUT_NANOS)
                    .map(RemoteMembers.Found::members)
                    .orElse(List.of());
        }

        @Override
        public Peers open(long memberId) {
            return port.apply(memberId);
        }
    }

    /** Opens the storage as a startup does. The store is durable then, so a new WAL can begin at it. */
    private final class Storage implements InstanceFolder.Storage {
        @Override
        public boolean holdsLog() {
            return DataDir.holdsLog(config.storage());
        }

        @Override
        public boolean holdsStore() {
            return DataDir.holdsStore(config.storage().dataDir());
        }

        @Override
        public void verify(Path folder) throws IOException {
            SnapshotFormat format = adapters.first(SnapshotFormat.class).orElse(null);
            MemberCheck.verify(folder, name -> StorageEngines.named(name, adapters), format);
        }

        @Override
        public <T> T open(BiFunction<StorageEngine, @Nullable SurvivorLog, T> work) {
            try (OpenParts parts = new OpenParts(BootException::new)) {
                StoredMember stored = StoredMember.open(
                        config,
                        v2,
                        () -> new ClusterBootstrap(
                                new ClusterBootstrap.Identity(0, 0), List.of(), List.of()), // a blank WAL
                        StorageEngines.named(config.storage().engine(), adapters),
                        new EngineContext(config.storage().commits(), clock, Metrics.NONE, memory),
                        /* starts= */ false,
                        parts);
                parts.own(stored.receivedSnapshots(
                        adapters.first(SnapshotFormat.class).orElse(null)));
                stored.engine().flush();
                WalContent log = stored.content();
                return work.apply(stored.engine(), log == null ? null : stored.survivorLog(log));
            }
        }
    }

    private Autopilot.SnapshotFiles snapshotFiles(BackupLocations locations) {
        SnapshotFormat format = adapters.first(SnapshotFormat.class).orElse(null);
        BackupOwner owner = BackupOwner.ofSeeds(config);
        if (format == null && config.cluster().autopilot().restores()) {
            throw new BootException(
                    "initial-snapshot needs a snapshot format on the class path: add quorate-storage-bbolt");
        }
        BackupStore backups = format == null ? null : locations.backups(format, 0, () -> 0);
        return new Autopilot.SnapshotFiles(
                format,
                () -> backups == null ? Optional.empty() : ExistingBackups.describe(backups, owner),
                format == null ? null : locations.initialSnapshots(format),
                locations.hasBucket());
    }
}
