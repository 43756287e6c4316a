/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * One of the instances that divide a set of shards. A {@link StandingClaim} keeps its key and its lease. Thread-safe.
 *
 * <p>Only a view of the {@link ShardKeys} decides, never the response to a write. Each key with this instance's lease
 * gets a task or is deleted, so a late write or a lost response needs no handling. Each transaction compares and
 * rewrites the instance's key, so that at most one of those that were decided on the same state is applied.
 *
 * <p>A tick retries failed writes, and makes up for callbacks that a {@link FullHeap} has dropped. While the assignment
 * is complete, it sends nothing.
 */
@API(status = API.Status.INTERNAL)
public final class Shards {
    private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long WRITE_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    /** Length of a run after which the pauses start again with the shortest. */
    private static final long STABLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    final Scheduler scheduler;
    final WorkLog log;
    private final Services services;
    private final Turns turns;
    private final ShardKeys keys;
    private final Bytes count;
    private final Bytes process;
    private final Function<ShardRun, CompletableFuture<?>> task;
    private final List<Slot> slots;
    private final Attempts writes;
    private final Steps steps = new Steps(this::crash);
    private final AtomicBoolean woken = new AtomicBoolean();
    private volatile @Nullable StandingClaim membership;
    private volatile @Nullable Claim instance;
    private volatile Future<?> timer = CompletableFuture.completedFuture(null);
    private volatile boolean leaving;
    private volatile boolean ended;

    // Only steps use the fields below.
    private @Nullable LocalView view;
    private CompletableFuture<?> viewEnd = CompletableFuture.completedFuture(null);
    private Future<?> write = CompletableFuture.completedFuture(null);
    private long awaitedRevision; // a write that is decided on an earlier state would fail
    private int batchSize = 64; // falls if the store has a low max-txn-ops
    private boolean waiting;

    /**
     * Creates it.
     *
     * @param process the value of an owner's key
     * @param task starts a run, and must not block. The shard is not handed over before the result is complete
     */
    public Shards(
            Services services,
            Turns turns,
            WorkLog log,
            ShardKeys keys,
            int count,
            Bytes process,
            Function<ShardRun, CompletableFuture<?>> task) {
        this.services = services;
        this.turns = turns;
        this.log = log;
        this.keys = keys;
        this.count = Bytes.utf8(Integer.toString(count));
        this.process = process;
        this.task = task;
        scheduler = turns.scheduler;
        slots = IntStream.range(0, count).mapToObj(Slot::new).toList();
        writes = new Attempts(scheduler, false, log);
    }

    /** Joins the instances. The result ends after {@link #leave}, once all tasks have returned. */
    public StandingClaim start(Claims claims) {
        StandingClaim standing = claims.join(services, keys.instances().name(), count, claim -> {
            instance = claim;
            steps.after(claim.lost(), this::reconcile);
            wake();
            return claim.lost();
        });
        membership = standing;
        tick();
        FullHeap.whenDone(scheduler, standing::ended, (_, _) -> steps.execute(this::end));
        return standing;
    }

    /** Stops all tasks, and hands over each shard when its task has returned. */
    public void leave() {
        leaving = true;
        wake();
    }

    private void end() {
        ended = true;
        timer.cancel(false);
        writes.cancel();
        if (view != null) {
            view.close();
        }
        slots.forEach(slot -> slot.follow(null));
    }

    private void crash(Throwable cause) {
        if (!FullHeap.note(cause)) {
            Objects.requireNonNull(membership).end(cause);
        }
    }

    /** Reconciles soon and on the timer's thread, so that many changes cost one pass, and none delays a member. */
    void wake() {
        if (!ended && !woken.getAndSet(true)) {
            var _ = scheduler.schedule(() -> steps.execute(this::reconcile), 0);
        }
    }

    private void tick() {
        if (ended) {
            return;
        }
        timer = scheduler.schedule(this::tick, TICK_NANOS);
        steps.execute(() -> {
            if (viewEnd.isDone() && !ended) {
                var _ = viewEnd.exceptionally(failure -> {
                    log.failed(failure);
                    return null;
                });
                view = LocalView.start(services, turns, keys.all(), PageSizes.KEYS_MAX, log, (_, _) -> {
                    wake();
                    return CompletableFuture.completedFuture(null);
                });
                viewEnd = view.ended().toCompletableFuture();
            }
            awaitedRevision = 0;
            reconcile();
        });
    }

    private void reconcile() {
        woken.set(false);
        if (ended || view == null) {
            return;
        }
        Claim claim = instance;
        LocalView.State seen = view.state();
        ShardTable table = new ShardTable(keys, seen.keys());
        KeyValue own = claim == null ? null : table.instances.get(claim.key().lease());
        if (claim != null && claim.isHeld() && own != null) {
            ShardTable.Share share = leaving ? ShardTable.Share.NONE : table.shareOf(own, slots.size());
            int kept = 0;
            for (Slot slot : slots) {
                KeyValue key = table.owners.get(slot.shard);
                slot.follow(key != null && key.lease() == own.lease() ? key : null);
                kept += slot.proceed(claim, kept < share.quota()) ? 1 : 0;
            }
            reportWait(table);
            if (write.isDone() && seen.revision() >= awaitedRevision) {
                write(table, own, share, seen.revision());
            }
        } else if (claim == null || !claim.isHeld() || seen.revision() > 0) { // a view that starts again shows no loss
            slots.forEach(slot -> slot.follow(null));
        }
        if (leaving && slots.stream().allMatch(slot -> slot.returned.isDone())) {
            var _ = Objects.requireNonNull(membership).close();
        }
    }

    private void reportWait(ShardTable table) {
        KeyValue record = table.record;
        if (record != null && record.value().equals(count)) {
            if (waiting) {
                log.warn("no longer waits, because its count of " + slots.size() + " shards applies");
            }
            waiting = false;
        } else if (record != null && !waiting && table.isInUse()) {
            waiting = true;
            log.warn("waits with its count of " + slots.size() + " shards, until the instances with the count "
                    + record.value().toUtf8() + " have stopped");
        }
    }

    /** Sends the next changes, if there are any. */
    private void write(ShardTable table, KeyValue own, ShardTable.Share share, long revision) {
        Bytes value = leaving ? count.concat(Bytes.utf8(ShardKeys.LEAVING)) : count;
        List<Compare> conditions =
                new ArrayList<>(List.of(unchanged(own.key(), own), unchanged(keys.count(), table.record)));
        List<RequestOp> changes =
                new ArrayList<>(List.of(PutRequest.of(own.key(), value).withLease(own.lease())));
        // A key without the lease of an instance was overwritten, or its instance's key was. It might never expire.
        Stream<KeyValue> orphans =
                table.owners.values().stream().filter(key -> !table.instances.containsKey(key.lease()));
        Stream.concat(slots.stream().flatMap(Slot::releasable), orphans)
                .limit(batchSize)
                .forEach(key -> {
                    conditions.add(unchanged(key.key(), key));
                    changes.add(DeleteRangeRequest.of(KeyRange.single(key.key())));
                });
        share.free().stream().limit(batchSize + 1L - changes.size()).forEach(shard -> {
            conditions.add(unchanged(keys.owner(shard), null));
            changes.add(PutRequest.of(keys.owner(shard), process).withLease(own.lease()));
        });
        if (!leaving && table.mayRecord(own)) {
            conditions.add(new Compare(CompareTarget.MOD, CompareResult.LESS, keys.all(), revision + 1, Bytes.EMPTY));
            changes.add(PutRequest.of(keys.count(), count));
        }
        if (changes.size() > 1 || !own.value().equals(value)) {
            awaitedRevision = revision + 1;
            send(new TxnRequest(conditions, changes, List.of()));
        }
    }

    private static Compare unchanged(Bytes key, @Nullable KeyValue seen) {
        return Compare.number(key, CompareTarget.MOD, CompareResult.EQUAL, seen == null ? 0 : seen.modRevision());
    }

    /** Takes a turn of the background work, so that a hand-over does not wait behind the writes of the tasks. */
    private void send(TxnRequest request) {
        CompletableFuture<TxnResponse> call =
                writes.once(() -> turns.read(() -> services.kv().txn(request)), WRITE_NANOS_MAX);
        write = call;
        steps.when(call, (response, failure) -> {
            if (failure == null) {
                log.succeeded();
                awaitedRevision = response.succeeded() ? response.header().revision() : awaitedRevision;
            } else if (batchSize > 1
                    && EtcdException.causeOf(failure) instanceof EtcdException known
                    && known.is(EtcdError.TOO_MANY_OPS)) {
                batchSize /= 2;
                awaitedRevision = 0;
            } else if (!ended) {
                log.failed(failure);
            }
            wake();
        });
    }

    /** One shard in this instance. Its task can outlast its key, and even the instance's lease. */
    private final class Slot {
        final int shard;
        CompletableFuture<?> returned = CompletableFuture.completedFuture(null);
        private @Nullable KeyValue key; // while this instance owns the shard
        private @Nullable ShardRun run; // the latest with that key
        private long token; // of the latest key, also when that is gone
        private boolean outgoing; // final for a key, because its deletion may be in flight
        private boolean restarting; // the latest run has not been stopped, so a pause precedes the next one
        private @Nullable Long dueNanos; // the end of that pause, once it has begun
        private long startNanos;
        private int restarts;

        Slot(int shard) {
            this.shard = shard;
        }

        void follow(@Nullable KeyValue now) {
            if (key != null && (now == null || now.createRevision() != key.createRevision())) {
                if (run != null) {
                    run.end(ended || (outgoing && returned.isDone()) ? null : ShardRun.DELETED);
                }
                run = null;
                key = null;
            }
            if (key == null && now != null) {
                outgoing = now.createRevision() <= token; // a restore has brought back a key, with its outdated token
                token = now.createRevision();
            }
            key = now;
        }

        /** Starts or stops the task, and returns whether this instance keeps the shard. */
        boolean proceed(Claim claim, boolean withinQuota) {
            if (key == null) {
                return false;
            }
            restarting &= withinQuota;
            outgoing |= !withinQuota || (run != null && run.isSurrendered());
            if (outgoing && run != null) {
                run.stop();
            } else if (!outgoing && returned.isDone() && hasPaused()) {
                if (run != null) {
                    run.end(null);
                }
                run = new ShardRun(shard, key, claim, Shards.this);
                restarting = true;
                dueNanos = null;
                startNanos = scheduler.nanos();
                returned = task.apply(run);
                var _ = returned.whenComplete((_, _) -> wake());
            }
            return !outgoing;
        }

        private boolean hasPaused() {
            long now = scheduler.nanos();
            if (dueNanos == null) {
                restarts = restarting && now - startNanos < STABLE_NANOS ? restarts + 1 : 0;
                long nanos = restarting ? Transients.recipePauseNanos(restarts) : 0;
                dueNanos = now + nanos;
                var _ = scheduler.schedule(Shards.this::wake, nanos);
            }
            return now - dueNanos >= 0;
        }

        /** Returns the key if it is to be deleted now. */
        Stream<KeyValue> releasable() {
            boolean free = run == null || returned.isDone() || run.isSurrendered();
            return Stream.ofNullable(outgoing && free ? key : null);
        }
    }
}
