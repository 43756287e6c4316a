/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.seed.Tally;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.recipe.ClaimPool;
import dev.quorate.recipe.Claims;
import dev.quorate.recipe.LockQueues;
import dev.quorate.recipe.Scheduler;
import dev.quorate.recipe.Turns;
import dev.quorate.recipe.WorkLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Remote client with the default TTL and timeout, whose own work takes simulated time. Like a real client, it has a
 * timer thread and an event loop, and a second pair for renewals.
 */
final class SlowClient {
    static final long TTL_SECONDS = 10;

    /** A task of a timer costs this fraction of a call. */
    private static final int TASKS_PER_CALL = 50;

    final ServerWorld world;
    final long callNanos;
    final Traffic traffic = new Traffic();
    final Scheduler scheduler;
    final RemoteServices services;
    final Turns turns;
    final LockQueues queues = new LockQueues();
    private final ClaimPool pool;
    private final ClientProcess process;
    private final List<SlowThread> threads = new ArrayList<>();
    private final List<SimulatedChannel> wires = new ArrayList<>();
    private @Nullable ServerMember used;

    /** Starts a client whose event loop needs {@code callNanos} for the request and the response of a small call. */
    SlowClient(ServerWorld world, List<ServerMember> members, long callNanos) {
        this.world = world;
        this.callNanos = callNanos;
        process = new ClientProcess(world);
        scheduler = new Timer(new Timer(null));
        SlowThread loop = newThread();
        SlowThread renewalLoop = newThread();
        List<String> urls = members.stream()
                .map(member -> ServerSettings.clientUrl(member.id()))
                .toList();
        services = RemoteServices.create(
                urls,
                url -> {
                    ServerMember member = members.get(urls.indexOf(url));
                    SlowChannel renewals = new SlowChannel(this, newWire(member), renewalLoop, process, null);
                    return new SlowChannel(this, newWire(member), loop, process, renewals);
                },
                RemoteSettings.defaults().withScheduler(scheduler));
        turns = new Turns(scheduler);
        pool = ClaimPool.of(services, scheduler);
    }

    private SlowThread newThread() {
        threads.add(new SlowThread(world));
        return threads.getLast();
    }

    private SimulatedChannel newWire(ServerMember member) {
        wires.add(new SimulatedChannel(world, process, member, new Tally<>(RecipeEvent.class)));
        wires.getLast().serveCombinedCallsReliably();
        return wires.getLast();
    }

    /** Returns the member that has got the latest call. */
    ServerMember usedMember() {
        return Objects.requireNonNull(used);
    }

    /** Called at the start of each call. */
    void uses(ServerMember member) {
        used = member;
    }

    /** Returns the owner of the claims of one call. */
    Claims newClaims() {
        return new Claims(scheduler, TTL_SECONDS, false, newLog(), pool, turns.place());
    }

    WorkLog newLog() {
        return new WorkLog(scheduler, null);
    }

    /** Passes an outcome to a thread of the application, which waits for none of the client's threads. */
    <T> void when(CompletionStage<T> stage, BiConsumer<T, @Nullable Throwable> then) {
        var _ = stage.whenComplete((value, failure) -> process.after(0, () -> then.accept(value, failure)));
    }

    /** Does the work that fits into the time since the last call. */
    void proceed() {
        for (SimulatedChannel wire : wires) {
            for (boolean busy = true; busy; ) {
                busy = wire.deliver();
            }
        }
        for (boolean busy = true; busy; ) {
            busy = process.runOne();
        }
        threads.forEach(SlowThread::proceed);
    }

    @Override
    public String toString() {
        return traffic + ", backlogs "
                + threads.stream().map(SlowThread::backlog).toList();
    }

    /** Timer whose due tasks wait for its thread. */
    private final class Timer implements Scheduler {
        private final SlowThread thread = newThread();
        private final @Nullable Timer renewals;

        Timer(@Nullable Timer renewals) {
            this.renewals = renewals;
        }

        @Override
        public Scheduler renewals() {
            return renewals == null ? this : renewals;
        }

        @Override
        public long nanos() {
            return process.nanos();
        }

        @Override
        public Future<?> schedule(Runnable task, long delayNanos) {
            CompletableFuture<Void> handle = new CompletableFuture<>();
            Runnable unlessCanceled = () -> {
                if (handle.complete(null)) {
                    task.run();
                }
            };
            Future<?> due =
                    process.schedule(() -> thread.execute(callNanos / TASKS_PER_CALL, unlessCanceled), delayNanos);
            var _ = handle.whenComplete((_, _) -> due.cancel(false));
            return handle;
        }
    }
}
