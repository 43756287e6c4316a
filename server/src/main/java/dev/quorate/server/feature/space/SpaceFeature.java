/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import dev.quorate.member.runtime.Environment;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.feature.Actions;
import dev.quorate.server.feature.FeatureHost;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.feature.RestoredMember;
import dev.quorate.server.raft.MemberAssembly;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * Runs the {@link SpaceReclaimer} of a member. Every member has it, since it checks whether a snapshot fits. Its thread
 * runs only with the autopilot, with a database, or in an embedded store.
 */
@API(status = API.Status.INTERNAL)
public final class SpaceFeature implements MemberFeature {
    private final boolean autopilot;
    private final Supplier<String> keptData;
    private final HistoryLimit.State history;
    private final CompletableFuture<FeatureHost> host = new CompletableFuture<>();
    private final CompletableFuture<SpaceReclaimer> reclaimer = new CompletableFuture<>();
    private volatile BooleanSupplier ready = () -> false;

    /** @param keptData names the data that was set aside, and says whether it may be deleted; empty if there is none */
    public SpaceFeature(boolean autopilot, Supplier<String> keptData, HistoryLimit.State history) {
        this.autopilot = autopilot;
        this.keptData = keptData;
        this.history = history;
    }

    @Override
    public void prepare(FeatureHost starting) {
        host.complete(starting);
    }

    @Override
    public void attach(RestoredMember restored) {
        MemberAssembly.Ports ports = restored.ports();
        Environment environment = ports.environment();
        Actions actions = new Actions(environment.metrics(), autopilot ? environment.audit() : null);
        reclaimer.complete(new SpaceReclaimer(
                restored.member(),
                restored.volume(),
                actions,
                environment,
                ports.received(),
                ports.peers().calls(),
                keptData));
    }

    @Override
    public void start(RaftLog log, BooleanSupplier caughtUp) {
        ready = caughtUp;
        if (autopilot) {
            reclaim();
        }
    }

    @Override
    public void startInstance(StartingInstance instance, BooleanSupplier caughtUp) {
        reclaimer.complete(SpaceReclaimer.ofInstance(instance.member(), instance.volume(), instance.environment()));
        ready = caughtUp;
        reclaim();
    }

    /**
     * Starts the thread, unless it runs. Returns the limit of the history, if there is one. Called after the startup.
     */
    public Optional<HistoryLimit> reclaim() {
        return reclaimer.join().start(ready, history, host.join().threads());
    }

    @Override
    public void stop() throws Exception {
        reclaimer.join().stop();
    }
}
