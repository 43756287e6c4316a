/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.recipe.ShardKeys;
import dev.quorate.recipe.ShardRun;
import dev.quorate.recipe.Shards;
import dev.quorate.recipe.WorkLog;
import dev.quorate.server.simulation.ShardSimulation.Event;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** An instance of a sharded service. Each task makes a last guarded write when it is told to stop. */
final class ShardInstance {
    static final String NAME = "jobs";

    record Task(ShardInstance instance, ShardRun run, CompletableFuture<Void> returned) {
        long token() {
            return run.key().createRevision();
        }

        @Override
        public String toString() {
            return run.shard + "@" + token() + (run.isStopping() ? " stopping" : "");
        }
    }

    final Application app;
    final int count;
    final Map<Integer, Task> running = new TreeMap<>();
    final CompletableFuture<Void> ended;
    boolean leaving;

    /** The time that each task needs to stop. */
    int stopMillis = 50;

    /** Whether the next task that is told to stop keeps running, until the simulation completes it. */
    boolean hangs;

    private final Shards shards;
    private final Tally<Event> tally;
    private final Consumer<Task> onStart;

    ShardInstance(Application app, int count, Tally<Event> tally, Consumer<Task> onStart) {
        this.app = app;
        this.count = count;
        this.tally = tally;
        this.onStart = onStart;
        shards = new Shards(
                app.services,
                app.turns,
                new WorkLog(app.process, null),
                new ShardKeys(Bytes.utf8(NAME)),
                count,
                Bytes.utf8(app.name),
                this::start);
        ended = shards.start(app.claims).ended();
    }

    private CompletableFuture<?> start(ShardRun run) {
        Task task = new Task(this, run, new CompletableFuture<>());
        app.require(running.put(run.shard, task) == null, "an instance runs one task for a shard", task);
        onStart.accept(task);
        app.when(run.stopping(), (_, _) -> stop(task));
        return task.returned.thenRun(() -> running.remove(run.shard));
    }

    private void stop(Task task) {
        if (task.returned.isDone()) {
            return;
        } else if (hangs) {
            hangs = false;
            return;
        }
        tally.count(task.run.wasLost() ? Event.LOSS : Event.HAND_OVER);
        PutRequest put = PutRequest.of(Bytes.utf8("last/" + task.run.shard), Bytes.utf8(Long.toString(task.token())));
        TxnRequest last = new TxnRequest(List.of(task.run.guard()), List.of(put), List.of());
        app.process.after(
                stopMillis, () -> app.when(app.services.kv().txn(last), (_, _) -> task.returned.complete(null)));
    }

    void leave() {
        leaving = true;
        shards.leave();
    }

    boolean isLive() {
        return !leaving && !app.process.isDead();
    }

    @Override
    public String toString() {
        return app.name + " of " + count + (isLive() ? " " : " (gone) ") + running.values();
    }
}
