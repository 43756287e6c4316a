/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.space;

import dev.quorate.api.model.AlarmType;
import dev.quorate.api.platform.Clock;
import dev.quorate.log.Logs;
import dev.quorate.server.app.Member;
import dev.quorate.server.apply.MemberState;
import dev.quorate.server.autopilot.Actions;
import dev.quorate.server.runtime.RetriedWork;
import dev.quorate.server.space.Usage.Work;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Measures and defragments this member, and keeps writes from filling its disk. Confined to the thread of
 * {@link SpaceCare}, except {@link #refusal}.
 */
final class LocalSpace {
    private static final Logger LOG = Logs.of(LocalSpace.class);

    /** RocksDB copies a small store as a whole at any time, and parts of a large one. That space is not free. */
    private static final long MERGE_BYTES_MAX = 1L << 30;

    private final RetriedWork defragmentations = new RetriedWork(LOG, "defragment the store");
    private final RetriedWork alarms = new RetriedWork(LOG, "raise the alarm for a disk that is nearly full");
    private final Pause pause = new Pause();
    private final AtomicLong unmeasuredBytes = new AtomicLong();
    private final Member member;
    private final MemberState state;
    private final Volume volume;
    private final Actions actions;
    private final Clock clock;
    private final Executor thread;
    private final boolean merges;
    private final boolean freesOnCommit;
    private long committedCompaction; // a revision
    private volatile boolean diskFull;
    private boolean hadAlarm;
    private boolean raising;
    private boolean defragmenting;

    LocalSpace(Member member, Volume volume, Actions actions, Clock clock, Executor thread) {
        this.member = member;
        this.volume = volume;
        this.actions = actions;
        this.clock = clock;
        this.thread = thread;
        state = member.state();
        String engine = member.settings().config().storage().engine();
        merges = volume.reserveBytes() > 0 && engine.equals("rocksdb");
        freesOnCommit = engine.equals("bbolt");
    }

    boolean hasAlarm() {
        return state.alarms().isActive(AlarmType.NOSPACE);
    }

    /**
     * Returns why a write is refused before it reaches the log, or null. Only a write that follows a thirty-second of
     * the reserve measures the disk.
     */
    @Nullable
    String refusal(long costBytes) {
        long step = volume.reserveBytes() / 32;
        if (step > 0 && !diskFull && unmeasuredBytes.addAndGet(costBytes) >= step) {
            measureDisk();
        }
        if (diskFull) {
            return "the disk is nearly full; delete keys, or enlarge the volume";
        }
        return hasAlarm() ? "the store or the disk of a member is full; delete keys, or give it more space" : null;
    }

    private void measureDisk() {
        unmeasuredBytes.set(0);
        long free = freeBytes();
        diskFull = free < volume.reserveBytes() && sizes(free, Work.NONE).isDiskFull();
    }

    private long freeBytes() {
        long free = Math.min(volume.freeBytes().getAsLong(), Volume.UNLIMITED_BYTES);
        return merges ? Math.max(0, free - Math.min(state.engine().sizeOnDisk(), MERGE_BYTES_MAX)) : free;
    }

    private Usage sizes(long free, Work work) {
        long size = state.engine().sizeOnDisk();
        return new Usage(
                size,
                Math.min(size, state.engine().sizeInUse()),
                state.quota().limitBytes(),
                free,
                volume.reserveBytes(),
                state.store().compactRevision(),
                work);
    }

    Usage usage() {
        if (defragmenting || member.maintenance().isDefragmenting()) {
            return sizes(freeBytes(), Work.DEFRAGMENTING);
        }
        long revision = state.store().compactRevision();
        boolean compacted = state.compactor().whenDone().isDone();
        if (compacted && freesOnCommit && revision != committedCompaction) {
            state.engine().flush(); // until then, the removed rows count as used
            committedCompaction = revision;
        }
        Usage usage = sizes(freeBytes(), Work.NONE);
        if (!compacted
                || usage.compacted() != revision
                || !state.compactor().whenDone().isDone()) {
            return usage.with(Work.COMPACTING);
        }
        return pause.lasts(usage, hasAlarm(), clock.monotonicNanos()) ? usage.with(Work.PAUSING) : usage;
    }

    /** Raises the alarm if the disk is nearly full. */
    void tick() {
        boolean alarm = hasAlarm();
        if (alarm && !hadAlarm) {
            pause.reset();
        }
        hadAlarm = alarm;
        if (volume.reserveBytes() > 0) {
            measureDisk();
        }
        if (diskFull && !alarm && !raising) {
            raising = true;
            String reason = "the disk is nearly full: " + usage().describe();
            then(member.maintenance().activate(AlarmType.NOSPACE), alarms, Actions.Kind.RAISE_ALARM, reason, () -> {
                raising = false;
            });
        }
    }

    /** Starts a defragmentation that the leader has ordered, unless it is no longer due. */
    void defragment() {
        Usage before = usage();
        if (SpaceDecision.isDue(before, hasAlarm())) {
            defragmenting = true;
            then(
                    member.maintenance().defragment(),
                    defragmentations,
                    Actions.Kind.DEFRAGMENT,
                    before.describe(),
                    () -> {
                        defragmenting = false;
                        pause.start(usage(), clock.monotonicNanos());
                    });
        }
    }

    private void then(CompletableFuture<?> action, RetriedWork work, Actions.Kind kind, String reason, Runnable end) {
        var unused = action.whenComplete((done, failure) -> thread.execute(() -> {
            work.report(failure);
            if (failure == null) {
                actions.report(kind, member.settings().name(), reason);
            }
            end.run();
        }));
    }
}
