/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.member.app.Member;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.LogKind.Trait;
import dev.quorate.member.runtime.Threads;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.mvcc.Gaps;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.server.config.Flags;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.feature.Actions;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Runs the space management of one member. It has a thread of its own, because a measurement may wait for the disk; a
 * simulation calls {@link #tick} instead.
 *
 * <p>Without the autopilot or a database, it defragments and clears the alarm only in a cluster of one, and ignores the
 * memory for keys until that is full. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class SpaceReclaimer {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** A follower is not asked before it stores a write, so it watches its disk closely while writes arrive. */
    private static final long WRITING_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    /** History that a full store keeps, so that watchers receive the deletions. */
    private static final long FULL_HISTORY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int CALLS_MAX = 100;

    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    private final Member member;
    private final Volume volume;
    private final Actions actions;
    private final Environment environment;
    private final boolean autopilot;
    private final SpaceMonitor local;
    private final SpaceCoordinator coordinator;
    private final SnapshotSpace snapshots;
    private volatile BooleanSupplier ready = () -> false;
    private volatile @Nullable HistoryLimit history;
    private volatile boolean stopped;
    private @Nullable AutoCloseable thread; // guarded by this

    // Confined to the thread.
    private long tickNanos; // when the next tick is due
    private long seenRevision;
    private long checkNanos;
    private long markNanos;
    private long markedRevision; // the revision at markNanos
    private long agedRevision; // the revision at the mark before

    /**
     * Creates the space management, which does nothing until {@link #start}.
     *
     * @param calls the calls of a transport that has not started; used only with the autopilot
     * @param keptData names the data that was set aside, and says whether it may be deleted; empty if there is none.
     *     Called by any thread
     */
    public SpaceReclaimer(
            Member member,
            Volume volume,
            Actions actions,
            Environment environment,
            @Nullable ReceivedSnapshots received,
            PeerCalls calls,
            Supplier<String> keptData) {
        this.member = member;
        this.volume = volume;
        this.actions = actions;
        this.environment = environment;
        autopilot = member.settings().config().get(Flags.AUTOPILOT);
        tickNanos = environment.clock().monotonicNanos();
        markNanos = tickNanos;
        checkNanos = tickNanos - TICK_NANOS;
        local = new SpaceMonitor(member, volume, actions, environment, tasks::add);
        coordinator = new SpaceCoordinator(member, local, actions, tasks::add, this::discardHistory, tickNanos);
        snapshots = new SnapshotSpace(member.state().engine(), volume, environment.faults(), keptData);
        if (received != null) {
            received.checkSpace(snapshots);
        }
        coordinator.rounds.listWhileLeading(
                environment, () -> member.replication().leadingTerm());
        environment.problems().watch(snapshots::problems);
        if (autopilot) {
            calls.handle(SpaceCoordinator.CALL, this::answer);
            snapshots.register(environment.metrics());
        }
    }

    /** Creates the space management of an instance whose log is in a database. Its leader measures only itself. */
    public static SpaceReclaimer ofInstance(Member member, Volume volume, Environment environment) {
        return new SpaceReclaimer(
                member,
                volume,
                new Actions(environment.metrics(), null),
                environment,
                null,
                member.replication().calls(),
                () -> "");
    }

    /**
     * Calls {@link #enable} and starts the thread, unless it runs.
     *
     * @return the limit of the history; empty if a retention is configured
     */
    public synchronized Optional<HistoryLimit> start(
            BooleanSupplier caughtUp, HistoryLimit.State state, Threads threads) {
        if (thread == null && !stopped) {
            enable(caughtUp, state);
            thread = threads.start("quorate-space", this::run);
        }
        return Optional.ofNullable(history);
    }

    /**
     * Prepares the first {@link #tick}. Called after the member has joined its log.
     *
     * @param caughtUp returns whether the member has caught up
     */
    public void enable(BooleanSupplier caughtUp, HistoryLimit.State state) {
        ready = caughtUp;
        if (!member.settings().config().isSet(Flags.AUTO_COMPACTION_RETENTION)) {
            var services = member.services();
            HistoryLimit limit = new HistoryLimit(
                    services.kv(),
                    services.maintenance(),
                    environment.clock()::monotonicNanos,
                    member.settings().reclaimsSpace() ? services.memory().share(MemoryBudget.Use.KEYS) : null,
                    new HistoryHost(),
                    state);
            limit.compactions.listIn(environment);
            history = limit;
        }
        member.maintenance()
                .refuseWrites(
                        (cost, pending) -> !local.hasAlarm() || isInCharge() ? local.refusal(cost, pending) : null);
    }

    /** Waits for the end of the thread. Called before the storage is closed. */
    public synchronized void stop() throws Exception {
        stopped = true;
        tasks.add(() -> {});
        Optional.ofNullable(history).ifPresent(HistoryLimit::close);
        if (thread != null) {
            thread.close();
        }
    }

    private boolean isAlone() {
        return member.membership().members().size() == 1;
    }

    private boolean isInCharge() {
        return member.settings().reclaimsSpace() || isAlone();
    }

    private CompletionStage<Bytes> answer(Bytes request) {
        if (stopped || tasks.size() >= CALLS_MAX) {
            return CompletableFuture.failedFuture(
                    new PeerCallException(PeerCallException.Reason.REFUSED, "the member is busy or has stopped"));
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    if (request.equals(SpaceCoordinator.order(
                            member.replication().consensus().status().term()))) {
                        local.defragment();
                    }
                    return local.usage().encode();
                },
                tasks::add);
    }

    private void run() {
        try {
            while (!stopped) {
                long now = environment.clock().monotonicNanos();
                tick(now);
                Runnable task = tasks.poll(tickNanos - now, TimeUnit.NANOSECONDS);
                if (task != null && !stopped) {
                    task.run();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs the queued tasks and the work that is due at a time of the member's clock. Called by one thread. */
    public void tick(long now) {
        for (int left = tasks.size(); left > 0 && !stopped; left--) {
            tasks.remove().run();
        }
        if (now - tickNanos < 0) {
            return;
        }
        long revision = member.state().store().revision();
        boolean written = revision != seenRevision;
        boolean caughtUp = ready.getAsBoolean();
        local.tick(caughtUp, autopilot && written);
        if (caughtUp && now - markNanos >= FULL_HISTORY_NANOS) {
            markNanos = now;
            agedRevision = markedRevision;
            markedRevision = revision;
            checkOwnSpace(now);
        }
        HistoryLimit limit = history;
        if (caughtUp && limit != null && now - checkNanos >= TICK_NANOS) {
            checkNanos = now;
            limit.checkUnlessIdle(revision);
        }
        // Until a leader has applied the first entry of its term, its alarms and sizes may be those of the past.
        if (isInCharge() && member.replication().leaders().primaryTerm() != 0) {
            coordinator.tick(now);
        }
        tickNanos = now + (written && volume.reserveBytes() > 0 ? WRITING_TICK_NANOS : TICK_NANOS);
        seenRevision = revision;
    }

    private void checkOwnSpace(long now) {
        if (autopilot && !isAlone()) {
            snapshots.checkReplacement();
        }
        if (autopilot && !local.isVoter()) {
            local.checkLearner(now);
        }
    }

    private void discardHistory() {
        Optional.ofNullable(history).ifPresent(limit -> limit.discardBefore(agedRevision));
    }

    private final class HistoryHost implements HistoryLimit.Host {
        @Override
        public boolean isAlone() {
            return !isShortLived() && SpaceReclaimer.this.isAlone();
        }

        @Override
        public boolean isShortLived() {
            return member.settings().log().has(Trait.HOLDS_STORE);
        }

        @Override
        public long compactRevision() {
            return member.state().store().compactRevision();
        }

        @Override
        public long revisionBefore(long bytes) {
            return member.state().store().revisionBefore(bytes);
        }

        @Override
        public Gaps gaps() {
            return member.state().store().gaps();
        }

        @Override
        public void compacted(long revision, String reason) {
            if (autopilot) {
                tasks.add(() -> actions.report(Actions.Kind.COMPACT, "revision " + revision, reason));
            }
        }
    }
}
