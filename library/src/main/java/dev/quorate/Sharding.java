/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.recipe.ShardKeys;
import dev.quorate.recipe.ShardRun;
import dev.quorate.recipe.Shards;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** An instance that runs its task on a new thread for each shard that it owns. Thread-safe. */
final class Sharding implements Subscription, Tracked {
    private static final int COUNT_MAX = 1024;

    /** A task that has run for this long begins a new series of failures. */
    private static final long STABLE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Context context;
    private final ClaimScope scope;
    private final String name;
    private final ShardTask task;
    private final Shards shards;
    private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();
    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private final CompletionStage<Void> ended;
    private final AtomicBoolean hasReturned = new AtomicBoolean();
    private final Map<Integer, Long> failures = new ConcurrentHashMap<>(); // in a row, by shard
    private final Map<Integer, TaskThread> threads = new HashMap<>(); // guarded by this, like the next field
    private boolean closing;

    private Sharding(Context context, Bytes name, int count, ShardTask task) {
        this.context = context;
        this.name = name.toUtf8();
        this.task = task;
        String kind = "the shard worker of";
        scope = new ClaimScope(context, kind, name);
        ended = scope.forUser(over);
        // A log of its own, because each renewal of the lease would end a series of failures in that of the scope.
        shards = new Shards(
                context.services(),
                context.client().turns,
                context.log(kind, name),
                new ShardKeys(name),
                count,
                Locking.PROCESS_NAME,
                this::begin);
    }

    static Subscription start(Context context, Bytes name, int count, ShardTask task) {
        if (count < 1 || count > COUNT_MAX) {
            throw new IllegalArgumentException("the count of shards is not between 1 and " + COUNT_MAX + ": " + count);
        }
        Sharding sharding = new Sharding(context, name, count, task);
        context.track(sharding);
        var _ = sharding.over.whenComplete((_, _) -> context.untrack(sharding));
        sharding.scope.begin();
        sharding.scope.closeAfter(sharding.shards.start(sharding.scope.claims), sharding.over);
        return sharding;
    }

    static SortedMap<Integer, Entry> owners(Context context, Bytes name) {
        ShardKeys keys = new ShardKeys(name);
        RangeRequest request = RangeRequest.builder(keys.owners()).build();
        context.requireOpen();
        SortedMap<Integer, Entry> owners = new TreeMap<>();
        keys.ownersIn(new Call(context).read(() -> context.kv().range(request)).kvs())
                .forEach((shard, key) -> owners.put(shard, Entry.of(key)));
        return Collections.unmodifiableSortedMap(owners);
    }

    private synchronized CompletableFuture<Void> begin(ShardRun run) {
        if (isClosing()) {
            return CompletableFuture.completedFuture(null);
        }
        ClaimHold hold = new ClaimHold(run, scope);
        TaskThread next =
                new TaskThread("quorate-shard-" + name + "-" + run.shard, loader, hold.guard(), () -> run(run, hold));
        var _ = run.lost().thenRun(next.thread::interrupt);
        var _ = run.stopping().thenRun(() -> stop(run, hold, next));
        threads.put(run.shard, next);
        next.thread.start(); // last, so that no lack of memory leaves a task that cannot be stopped
        return next.returned;
    }

    private void run(ShardRun run, ClaimHold hold) {
        long startNanos = context.scheduler().nanos();
        try {
            if (hold.isHeld()) {
                task.run(run.shard, hold);
                failures.remove(run.shard);
                if (hold.isHeld() && !run.isStopping() && !isClosing() && !hasReturned.getAndSet(true)) {
                    scope.log.warn("starts the task of shard " + run.shard + " again, because it has returned."
                            + " To avoid these pauses, a task must run until it is interrupted");
                }
            }
        } catch (Exception e) {
            if (e instanceof HoldLostException && !hold.isHeld()) {
                return; // the loss is logged
            } else if (!run.isStopping() && !isClosing()) {
                boolean stable = context.scheduler().nanos() - startNanos > STABLE_NANOS;
                long count = failures.merge(run.shard, 1L, (earlier, one) -> stable ? one : earlier + one);
                if (Long.bitCount(count) == 1) {
                    String times = count == 1 ? "" : " " + count + " times in a row";
                    scope.log.warn(
                            "starts the task of shard " + run.shard + " again, because it has failed" + times, e);
                }
            } else if (!TaskThread.isInterrupt(e)) {
                scope.log.warn("gives up shard " + run.shard + ", but its task has failed while it stopped", e);
            }
        } finally {
            hold.dismiss(); // for work that the task has left running
        }
    }

    /** Stops a task without blocking, and reports it if it hangs. */
    private void stop(ShardRun run, ClaimHold hold, TaskThread thread) {
        long limitNanos = Math.min(context.client().limitNanos, Long.MAX_VALUE / 4);
        if (!run.wasLost()) {
            thread.stopSoon(context.scheduler(), limitNanos / 2);
        }
        Runnable report = () -> {
            hold.dismiss(); // the task may have swallowed the interrupt
            scope.log.warn("delays shard " + run.shard + ", because its task has not returned after an interrupt;"
                    + " a thread dump shows where " + thread.thread.getName() + " hangs");
            var _ = thread.returned.thenRun(() -> scope.log.warn("no longer delays shard " + run.shard));
        };
        Future<?> overdue = context.scheduler().schedule(report, limitNanos);
        var _ = thread.returned.thenRun(() -> overdue.cancel(false));
    }

    private synchronized boolean isClosing() {
        return closing || context.isClosing();
    }

    private synchronized List<TaskThread> running() {
        return threads.values().stream()
                .filter(each -> each.thread.isAlive() && !each.returned.isDone())
                .toList();
    }

    private List<TaskThread> runningOnOtherThreads() {
        return running().stream()
                .filter(each -> !each.thread.equals(Thread.currentThread()))
                .toList();
    }

    @Override
    public synchronized List<TaskThread> lastTasks() {
        closing = true;
        shards.leave();
        return runningOnOtherThreads();
    }

    /** Keeps the closing store from handing over the shard of a task that still runs. */
    @Override
    public void stopUserCode() {
        runningOnOtherThreads().forEach(each -> scope.user = each.thread);
    }

    @Override
    public CompletionStage<Void> ended() {
        return ended;
    }

    /**
     * Hands over each shard when its task has returned. A task does not wait, because tasks would wait for each other.
     */
    @Override
    public void close() {
        List<TaskThread> last = lastTasks();
        if (!context.isClosed() && running().stream().noneMatch(each -> each.thread.equals(Thread.currentThread()))) {
            TaskThread.stop(last, context.scheduler(), context.client().limitNanos);
            if (running().isEmpty()) {
                scope.closeAndWait();
            }
        }
    }
}
