/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.guest;

import dev.quorate.api.inbound.Health;
import dev.quorate.api.problem.Problem;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Health checks whose listeners run on an executor. Thread-safe.
 *
 * @param source the checks, with the futures of {@link GuestServices}
 * @param newProcess the request of a store that outlives its member; null to ask the source
 */
record GuestHealth(
        Health source,
        Executor executor,
        OpenCalls calls,
        @Nullable CompletionStage<String> newProcess) implements Health {
    @Override
    public Runnable whenLeaderLost(Runnable then) {
        CompletableFuture<Void> removed = new CompletableFuture<>();
        SerialCallbacks callbacks = new SerialCallbacks(executor, failure -> removed.complete(null));
        removed.thenRun(source.whenLeaderLost(() -> {
            if (callbacks.waiting() == 0) {
                callbacks.execute(() -> {
                    if (!removed.isDone()) {
                        then.run();
                    }
                });
            }
        }));
        return () -> removed.complete(null);
    }

    @Override
    public void whenServingChanges(Consumer<Boolean> listener) {
        SerialCallbacks callbacks = new SerialCallbacks(executor, failure -> {});
        callbacks.begin(() -> source.whenServingChanges(now -> callbacks.execute(() -> listener.accept(now))));
    }

    /** This listener bypasses the executor. */
    @Override
    public void whenNewProcessIsNeeded(Consumer<String> listener) {
        if (newProcess == null) {
            source.whenNewProcessIsNeeded(listener);
        } else {
            newProcess.thenAccept(listener);
        }
    }

    @Override
    public boolean hasLeader() {
        return !calls.isStopped() && source.hasLeader();
    }

    @Override
    public CompletableFuture<Check> check(String name) {
        return source.check(name);
    }

    @Override
    public CompletableFuture<String> health(boolean serializable, Set<String> excludedAlarms) {
        return source.health(serializable, excludedAlarms);
    }

    @Override
    public List<String> stalledWorkers() {
        return source.stalledWorkers();
    }

    @Override
    public List<Problem> problems() {
        return source.problems();
    }

    @Override
    public Optional<Duration> leaderUptime() {
        return source.leaderUptime();
    }

    @Override
    public boolean isLearner() {
        return source.isLearner();
    }

    @Override
    public String clusterVersion() {
        return source.clusterVersion();
    }

    @Override
    public String storageVersion() {
        return source.storageVersion();
    }

    @Override
    public Optional<String> databaseFault() {
        return source.databaseFault();
    }
}
