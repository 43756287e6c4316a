/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.EngineContext;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.app.Member;
import dev.quorate.server.autopilot.Actions;
import dev.quorate.server.autopilot.BlockingJoin;
import dev.quorate.server.autopilot.Instance;
import dev.quorate.server.autopilot.InstanceFolder;
import dev.quorate.server.autopilot.KnownData;
import dev.quorate.server.autopilot.LocalInstance;
import dev.quorate.server.autopilot.MemberAutopilot;
import dev.quorate.server.autopilot.RepairSteps;
import dev.quorate.server.autopilot.SeedCalls;
import dev.quorate.server.backup.BackupFolder;
import dev.quorate.server.backup.BackupOwner;
import dev.quorate.server.backup.ExistingBackups;
import dev.quorate.server.backup.InitialSnapshots;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.StorageConfig;
import dev.quorate.server.datadir.MemberCheck;
import dev.quorate.server.datadir.RecoverFiles;
import dev.quorate.server.node.SurvivorLog;
import dev.quorate.server.runtime.OpenParts;
import dev.quorate.server.runtime.StartSteps;
import dev.quorate.server.runtime.StartWaits;
import dev.quorate.server.runtime.Threads;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a startup that belong to the autopilot. They do nothing if it is off, or the storage is not durable.
 *
 * <p>Confined to the starting thread.
 */
final class AutopilotSetup {
    private final MemberConfig config;
    private final Adapters adapters;
    private final V2Data v2;
    private final Clock clock;
    private final StartSteps steps;
    private final Actions actions;
    private final MemoryBudget memory;
    private volatile @Nullable SeedCalls seeds;
    private @Nullable MemberAutopilot pilot;

    AutopilotSetup(
            MemberConfig config,
            Adapters adapters,
            V2Data v2,
            Clock clock,
            StartSteps steps,
            Actions actions,
            MemoryBudget memory) {
        this.config = config;
        this.adapters = adapters;
        this.v2 = v2;
        this.clock = clock;
        this.steps = steps;
        this.actions = actions;
        this.memory = memory;
    }

    /**
     * Waits until this instance has a cluster. Called before the storage is opened.
     *
     * @param port opens a temporary peer transport for the id of this instance
     */
    void findCluster(
            RemoteMembers remote,
            Threads threads,
            StartWaits waits,
            MemberLifecycle lifecycle,
            LongFunction<Peers> port) {
        StorageConfig storage = config.storage();
        if (!config.cluster().autopilot().enabled()
                || !StorageEngines.named(storage.engine(), adapters).durable()) {
            return;
        }
        Path data = storage.dataDir();
        DataDir.resumeReplacement(data);
        v2.checkIfForeign();
        SnapshotFormat format = adapters.first(SnapshotFormat.class).orElse(null);
        try (InstanceFolder folder = new InstanceFolder(
                data,
                () -> DataDir.open(data, null)::close,
                new Storage(),
                new RecoverFiles(data, clock::wallMillis))) {
            LocalInstance self = new LocalInstance(
                    config,
                    folder,
                    new SecureRandom()::nextLong,
                    url -> remote.find(List.of(url), RemoteMembers.REQUIRED_TIMEOUT_NANOS)
                            .map(RemoteMembers.Found::members)
                            .orElse(List.of()));
            waits.setAwaited(
                    "the seeds " + String.join(", ", config.seeds().members().keySet()));
            SeedCalls calls =
                    new SeedCalls(self, remote::askAutopilot, actions, clock, threads.timer(), waits::setAwaited);
            seeds = calls;
            lifecycle.reportFailureTo(self::onFailure);
            BlockingJoin.await(calls, knownData(calls, format), new RepairSteps(calls, format), port, waits);
            waits.setAwaited("");
            steps.completed("find cluster");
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
                        parts);
                parts.own(stored.receivedSnapshots(
                        adapters.first(SnapshotFormat.class).orElse(null)));
                stored.engine().flush();
                WalContent log = stored.content();
                return work.apply(stored.engine(), log == null ? null : stored.survivorLog(log));
            }
        }
    }

    private KnownData knownData(SeedCalls calls, @Nullable SnapshotFormat format) {
        BackupOwner owner = BackupOwner.ofSeeds(config);
        Path backups = config.maintenance().backup().folder().orElse(null);
        Path initial = config.cluster().autopilot().initialSnapshot().orElse(null);
        if (format == null && initial != null) {
            throw new BootException(
                    "initial-snapshot needs a snapshot format on the class path: add quorate-storage-bbolt");
        }
        return new KnownData(
                calls,
                () -> format == null || backups == null
                        ? ""
                        : ExistingBackups.describe(new BackupFolder(backups, format), owner),
                format == null || initial == null ? null : new InitialSnapshots(initial, backups, format, owner)::find);
    }

    /** Thread-safe. */
    List<Problem> problems() {
        SeedCalls calls = seeds;
        return calls == null ? List.of() : calls.currentProblems();
    }

    /** Returns the cluster of a member without a WAL. */
    ClusterBootstrap cluster(RemoteMembers remote) {
        return seeds == null
                ? ClusterBootstrap.of(config, remote)
                : ClusterBootstrap.of(config, seeds.self().stored());
    }

    /** Creates the autopilot of the restored member. Called before Raft starts. */
    void attach(ClusterBootstrap.Identity ids, Member restored, Peers peers, MemberLifecycle lifecycle) {
        if (seeds == null) {
            return;
        }
        seeds.self()
                .adopt(ids.memberId(), ids.clusterId(), restored.membership().member(ids.memberId()));
        pilot = new MemberAutopilot(seeds, restored, peers, lifecycle);
        lifecycle.reportFailureTo(pilot::onFailure);
    }

    /** Returns whether a recovery has skipped a revision. Thread-safe once the member has started. */
    boolean hasSkipped(long revision) {
        Instance own = seeds == null ? null : seeds.self().stored();
        return own != null && own.history().hasSkipped(revision);
    }

    /** Returns the initial members, if the autopilot has bootstrapped the cluster with this member. */
    List<dev.quorate.api.model.Member> founders() {
        return pilot == null ? List.of() : pilot.founders();
    }

    /** Returns the task that publishes the member to its cluster, and starts the autopilot if it is on. */
    Supplier<CompletableFuture<?>> publication(Member restored) {
        return pilot == null ? restored::publish : pilot::start;
    }
}
