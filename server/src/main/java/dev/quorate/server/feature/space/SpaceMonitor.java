/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.storage.StorageException;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.RetriedWork;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.feature.Actions;
import dev.quorate.server.feature.space.SpaceUsage.Work;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Measures and defragments this member. A full voter raises the alarm, and a full learner stops. Confined to the thread
 * of {@link SpaceReclaimer}, except {@link #refusal}.
 */
final class SpaceMonitor {
    private static final Logger LOG = Logs.of(SpaceMonitor.class);

    /** Time for the voters to raise the alarm, and for the engine to release temporary files. */
    private static final long LEARNER_GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Until it is synced, a write takes the WAL, an engine's journal and file, and a copy of a neighbour row. */
    private static final int COPIES_OF_A_WRITE = 4;

    private final RetriedWork defragmentations = new RetriedWork(LOG, "defragment the store");
    private final RetriedWork alarms = new RetriedWork(LOG, "raise the alarm NOSPACE");
    private final DefragBackoff backoff = new DefragBackoff();
    private final AtomicLong unmeasuredBytes = new AtomicLong();
    private final Set<String> raising = new HashSet<>(); // causes of pending alarms, so neither blocks the other
    private final Member member;
    private final MemberState state;
    private final Volume volume;
    private final Actions actions;
    private final Environment environment;
    private final Executor thread;
    private final AlarmMember ownAlarm;
    private long flushedCompaction; // a revision
    private @Nullable CompletableFuture<?> exhaustion; // completes when a learner without space is known to be current
    private long exhaustedNanos; // since when
    private volatile boolean diskFull;
    private boolean filledByReplay; // the disk was already full while this member was behind
    private boolean warned;
    private boolean hadAlarm;
    private boolean writtenSinceAlarm; // the engine may count a write only some ticks later
    private boolean defragmenting;

    SpaceMonitor(Member member, Volume volume, Actions actions, Environment environment, Executor thread) {
        this.member = member;
        this.volume = volume;
        this.actions = actions;
        this.environment = environment;
        this.thread = thread;
        state = member.state();
        ownAlarm = new AlarmMember(member.settings().memberId(), AlarmType.NOSPACE);
        defragmentations.listIn(environment);
        alarms.listIn(environment);
    }

    boolean isVoter() {
        return member.membership().isVoter(member.settings().memberId());
    }

    boolean hasAlarm() {
        return state.alarms().isActive(AlarmType.NOSPACE);
    }

    /**
     * Returns why a write is refused before it reaches the log, or null. The disk is measured after each thirty-second
     * of the reserve, whether written or pending.
     */
    @Nullable
    String refusal(long costBytes, long pendingBytes) {
        long step = volume.reserveBytes() / 32;
        if (step > 0 && !diskFull && unmeasuredBytes.addAndGet(costBytes) + pendingBytes >= step) {
            long left = measureDisk() - COPIES_OF_A_WRITE * (pendingBytes + costBytes);
            if (pendingBytes > 0 && left < volume.reserveBytes() / 4 && isVoter()) {
                return "the disk is nearly full, and pending writes need the rest; retry, or enlarge the volume";
            }
        }
        if (diskFull && isVoter()) {
            return "the disk is nearly full; " + ProblemCode.DISK_REPLACEMENT.remedy();
        }
        return hasAlarm()
                ? "the store or the disk of a member is full; "
                        + state.keyMemory()
                                .remedyForExpiringKeys("its quota or disk space")
                                .orElse("give it more space, or save a snapshot and delete keys")
                : null;
    }

    private long measureDisk() {
        unmeasuredBytes.set(0);
        long free = freeBytes();
        diskFull = free < volume.reserveBytes() && sizes(free, Work.NONE).isDiskFull();
        return free;
    }

    private long freeBytes() {
        // The engine is asked first, so that a commit in between is counted twice instead of not at all.
        long needed = volume.reserveBytes() > 0 ? state.engine().diskBytesNeeded() : 0;
        return Math.max(0, Math.min(volume.freeBytes().getAsLong(), Volume.UNLIMITED_BYTES) - needed);
    }

    private SpaceUsage sizes(long free, Work work) {
        long size = state.engine().sizeOnDisk();
        return new SpaceUsage(
                size,
                Math.min(size, state.engine().sizeInUse()),
                state.quota().limitBytes(),
                free,
                volume.reserveBytes(),
                state.store().compactRevision(),
                work,
                state.keyMemory().problem().isPresent());
    }

    SpaceUsage usage() {
        if (defragmenting || member.maintenance().isDefragmenting()) {
            return sizes(freeBytes(), Work.DEFRAGMENTING);
        }
        long revision = state.store().compactRevision();
        boolean compacted = state.compactor().whenDone().isDone();
        if (compacted && revision > flushedCompaction) {
            state.engine().flush(); // until then, the removed rows may count as used
            flushedCompaction = revision;
        }
        SpaceUsage usage = sizes(freeBytes(), Work.NONE);
        if (!compacted
                || usage.compacted() != revision
                || !state.compactor().whenDone().isDone()) {
            return usage.with(Work.COMPACTING);
        }
        return backoff.lasts(usage, hasAlarm(), environment.clock().monotonicNanos())
                ? usage.with(Work.BACKING_OFF)
                : usage;
    }

    /**
     * Raises the alarm if this member votes and is full.
     *
     * @param caughtUp false until the member has caught up after its startup
     * @param written true after writes: those that other members have admitted pass no check of this quota
     */
    void tick(boolean caughtUp, boolean written) {
        boolean alarm = hasAlarm();
        if (alarm && !hadAlarm) {
            backoff.reset();
        }
        hadAlarm = alarm;
        if (volume.reserveBytes() > 0) {
            measureDisk();
        }
        filledByReplay = diskFull && (filledByReplay || !caughtUp);
        writtenSinceAlarm = (writtenSinceAlarm || written) && !(alarm && caughtUp);
        long quota = state.quota().limitBytes();
        boolean exceeds =
                writtenSinceAlarm && caughtUp && quota >= 0 && state.engine().sizeOnDisk() >= quota;
        String cause = diskFull ? "the disk is nearly full: " : "the store has reached its quota: ";
        if (!alarm && isVoter() && (diskFull || exceeds) && raising.add(cause)) {
            String reason = cause + sizes(freeBytes(), Work.NONE).describe();
            whenDone(diskFull ? raiseForDisk() : member.spaceAlarm().raiseIfFull(0), (full, failure) -> {
                alarms.report(failure);
                if (failure == null && full && state.alarms().isActive(ownAlarm)) {
                    actions.report(Actions.Kind.RAISE_ALARM, member.settings().name(), reason);
                }
                raising.remove(cause);
            });
        }
    }

    /** Returns whether it has raised the alarm. A member that was behind first frees the space of the past. */
    private CompletableFuture<Boolean> raiseForDisk() {
        long compaction = state.store().compactRevision();
        return member.replication()
                .reads()
                .confirmHoweverLate()
                .handleAsync(
                        (current, failure) -> {
                            filledByReplay |= failure != null || state.store().compactRevision() != compaction;
                            if (failure != null) {
                                return CompletableFuture.<Boolean>failedFuture(failure);
                            }
                            measureDisk();
                            return !diskFull || (filledByReplay && freesSpace())
                                    ? CompletableFuture.completedFuture(false)
                                    : member.maintenance()
                                            .activate(AlarmType.NOSPACE)
                                            .thenApply(raised -> true);
                        },
                        thread)
                .thenCompose(raised -> raised);
    }

    /** Starts a defragmentation if it is due, and returns whether that or a compaction is running. */
    private boolean freesSpace() {
        boolean compacting = usage().work() == Work.COMPACTING;
        defragment();
        return defragmenting || compacting;
    }

    /**
     * Called periodically on a learner that has caught up. It defragments by itself, and stops if that does not help.
     */
    void checkLearner(long now) {
        SpaceUsage usage = usage();
        if (usage.isDiskFull() && !warned) {
            LOG.atWarn()
                    .addKeyValue("space", usage.describe())
                    .addKeyValue("remedy", usage.remedy())
                    .log("the disk of this learner is nearly full; it stops when a quarter of the reserve is left");
        }
        warned = usage.isDiskFull() || (warned && !usage.hasRoom());
        CompletableFuture<?> current = exhaustion;
        if (freesSpace() || !usage.isExhausted() || hasAlarm()) {
            exhaustion = null;
        } else if (current == null || current.isCompletedExceptionally()) {
            exhaustion = member.replication().reads().confirmHoweverLate();
            exhaustedNanos = now;
        } else if (current.isDone() && now - exhaustedNanos >= LEARNER_GRACE_NANOS) {
            String text = "this learner has run out of space, and the cluster continues without it: " + usage.describe()
                    + "; " + usage.remedy() + ", then restart it";
            environment.faults().fail(new StorageException(text, new DiskFullException(text)));
        }
    }

    /** Starts a defragmentation if it is due. A voter waits for the order of the leader, unless it was behind. */
    void defragment() {
        SpaceUsage before = usage();
        if (SpaceDecision.isDue(before, hasAlarm() || !isVoter() || filledByReplay)) {
            defragmenting = true;
            CompletableFuture<Void> call = CompletableFuture.completedFuture(member.maintenance())
                    .thenCompose(maintenance -> maintenance.defragment()); // throws if the pool is full
            whenDone(call, (done, failure) -> {
                defragmentations.report(failure);
                if (failure == null) {
                    actions.report(Actions.Kind.DEFRAGMENT, member.settings().name(), before.describe());
                }
                defragmenting = false;
                backoff.start(usage(), environment.clock().monotonicNanos());
            });
        }
    }

    /** Passes the outcome of a call to a step on the thread. */
    <T> void whenDone(CompletionStage<T> call, BiConsumer<T, @Nullable Throwable> step) {
        var _ = call.whenComplete((result, failure) -> {
            try {
                thread.execute(() -> step.accept(result, failure));
            } catch (Error e) { // the future would swallow it, and the work would count as running for ever
                environment.faults().fail(e);
            }
        });
    }
}
