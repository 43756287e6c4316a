/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.space;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Clock;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.server.app.Member;
import dev.quorate.server.autopilot.Actions;
import dev.quorate.server.runtime.Threads;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The care of one member's space. It has a thread of its own, because a measurement may wait for the disk.
 *
 * <p>Without the autopilot, it defragments and clears the alarm only in a cluster of one, and ignores the memory for
 * keys until that is full. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class SpaceCare {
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
    private final Clock clock;
    private final Threads threads;
    private final boolean autopilot;
    private final LocalSpace local;
    private volatile @Nullable HistoryLimit history;
    private volatile boolean stopped;
    private @Nullable AutoCloseable thread; // guarded by this

    // Confined to the thread.
    private long checkNanos;
    private long markNanos;
    private long markedRevision; // the revision at markNanos

    /** @param calls the calls of a transport that has not started; used only with the autopilot */
    public SpaceCare(Member member, Volume volume, Actions actions, Clock clock, Threads threads, PeerCalls calls) {
        this.member = member;
        this.volume = volume;
        this.actions = actions;
        this.clock = clock;
        this.threads = threads;
        autopilot = member.settings().config().cluster().autopilot().enabled();
        local = new LocalSpace(member, volume, actions, clock, tasks::add);
        if (autopilot) {
            calls.handle(SpaceRounds.CALL, this::answer);
        }
    }

    /**
     * Starts the care, unless it runs. Called after the member has joined its log.
     *
     * @param ready returns whether the member has caught up
     * @return the limit of the history; empty if a retention is configured
     */
    public synchronized Optional<HistoryLimit> start(BooleanSupplier ready) {
        if (thread != null || stopped) {
            return Optional.ofNullable(history);
        }
        var compaction = member.settings().config().service().compaction();
        if (compaction.autoRetention() == 0 && !compaction.keepsAll()) {
            var services = member.services();
            history = new HistoryLimit(
                    services.kv(),
                    services.maintenance(),
                    clock::monotonicNanos,
                    autopilot ? services.memory().share(MemoryBudget.Use.KEYS) : null,
                    this::reportCompaction);
        }
        member.maintenance().refuseWrites(cost -> !local.hasAlarm() || isInCharge() ? local.refusal(cost) : null);
        thread = threads.start("quorate-space", () -> run(ready));
        return Optional.ofNullable(history);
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

    private void reportCompaction(long revision, String reason) {
        if (autopilot) {
            tasks.add(() -> actions.report(Actions.Kind.COMPACT, "revision " + revision, reason));
        }
    }

    private boolean isInCharge() {
        return autopilot || member.membership().members().size() == 1;
    }

    private CompletionStage<Bytes> answer(Bytes request) {
        if (stopped || tasks.size() >= CALLS_MAX) {
            return CompletableFuture.failedFuture(
                    new PeerCallException(PeerCallException.Reason.REFUSED, "the member is busy or has stopped"));
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    if (request.equals(SpaceRounds.order(
                            member.replication().consensus().status().term()))) {
                        local.defragment();
                    }
                    return local.usage().encode();
                },
                tasks::add);
    }

    private void run(BooleanSupplier ready) {
        long tickNanos = clock.monotonicNanos();
        SpaceRounds rounds = new SpaceRounds(member, local, actions, tasks::add, tickNanos);
        markNanos = tickNanos;
        checkNanos = tickNanos - TICK_NANOS;
        long seenRevision = 0;
        try {
            while (!stopped) {
                long now = clock.monotonicNanos();
                if (now - tickNanos >= 0) {
                    long revision = member.state().store().revision();
                    local.tick();
                    if (ready.getAsBoolean()) {
                        limitHistory(revision, now);
                    }
                    if (isInCharge()
                            && member.replication().consensus().status().isLeader()) {
                        rounds.tick(now);
                    }
                    boolean writing = revision != seenRevision && volume.reserveBytes() > 0;
                    tickNanos = now + (writing ? WRITING_TICK_NANOS : TICK_NANOS);
                    seenRevision = revision;
                }
                Runnable task = tasks.poll(tickNanos - now, TimeUnit.NANOSECONDS);
                if (task != null && !stopped) {
                    task.run();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void limitHistory(long revision, long now) {
        HistoryLimit limit = history;
        if (limit == null || now - checkNanos < TICK_NANOS) {
            return;
        }
        checkNanos = now;
        if (now - markNanos >= FULL_HISTORY_NANOS) {
            boolean full = member.state().keyMemory().problem().isPresent()
                    || (local.hasAlarm() && !local.usage().hasRoom());
            if (full && isInCharge()) {
                limit.discardBefore(markedRevision);
            }
            markNanos = now;
            markedRevision = revision;
        }
        limit.checkUnlessIdle(revision);
    }
}
