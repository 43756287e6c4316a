/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Clock;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.app.Member;
import dev.quorate.server.autopilot.Actions;
import dev.quorate.server.autopilot.BlockingJoin;
import dev.quorate.server.autopilot.InstanceFolder;
import dev.quorate.server.autopilot.LocalInstance;
import dev.quorate.server.autopilot.MemberAutopilot;
import dev.quorate.server.autopilot.SeedCalls;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.StorageConfig;
import dev.quorate.server.runtime.StartSteps;
import dev.quorate.server.runtime.StartWaits;
import dev.quorate.server.runtime.Threads;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
    private @Nullable SeedCalls seeds;
    private @Nullable MemberAutopilot pilot;

    AutopilotSetup(MemberConfig config, Adapters adapters, V2Data v2, Clock clock, StartSteps steps, Actions actions) {
        this.config = config;
        this.adapters = adapters;
        this.v2 = v2;
        this.clock = clock;
        this.steps = steps;
        this.actions = actions;
    }

    /**
     * Waits until this instance has a cluster. Called before the storage is opened.
     *
     * @param port opens a temporary peer transport for the id of this instance
     */
    void findCluster(RemoteMembers remote, Threads threads, StartWaits waits, LongFunction<Peers> port) {
        StorageConfig storage = config.storage();
        if (!config.cluster().autopilot().enabled()
                || !StorageEngines.named(storage.engine(), adapters).durable()) {
            return;
        }
        Path data = storage.dataDir();
        DataDir.resumeReplacement(data);
        v2.checkIfForeign();
        try (InstanceFolder folder = new InstanceFolder(
                data,
                () -> DataDir.open(data, null)::close,
                () -> DataDir.holdsLog(storage) || DataDir.storedEngine(data).isPresent())) {
            LocalInstance self = new LocalInstance(config, folder, new SecureRandom()::nextLong);
            waits.setAwaited(
                    "the seeds " + String.join(", ", config.seeds().members().keySet()));
            SeedCalls seeds = new SeedCalls(self, remote::askAutopilot, clock, threads.timer(), waits::setAwaited);
            BlockingJoin.await(seeds, actions, port, waits);
            waits.setAwaited("");
            steps.completed("find cluster");
            this.seeds = seeds;
        }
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
        pilot = new MemberAutopilot(seeds, actions, restored, peers, lifecycle);
        lifecycle.reportRemovalTo(pilot);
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
