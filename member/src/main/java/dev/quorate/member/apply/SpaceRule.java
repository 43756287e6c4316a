/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

/**
 * Decides whether a member that has caught up raises {@code NOSPACE} for its quota. A pure function.
 *
 * <p>A store is full only if it exceeds the quota after the member has freed what it can. A compaction or a
 * defragmentation takes space while it runs, and a compaction leaves unused space. So the member waits for both, and
 * defragments if its data fits. The writes during that time and the number of defragmentations are bounded.
 *
 * <p>An open snapshot can keep the engine from freeing space. If one defragmentation does not help, the member waits
 * for the snapshot. The duration of that wait and the growth of the store are bounded too.
 */
final class SpaceRule {
    /** Unused space up to the quota divided by this number is not worth a further defragmentation. */
    static final int MARGIN_DIVISOR = 16;

    /** While the member frees space, writes may grow the store by the quota divided by this number. */
    private static final int GROWTH_DIVISOR = 4;

    /** A reader may never finish, and snapshots may overlap without end. */
    private static final long SNAPSHOT_SECONDS_MAX = 300;

    /** Under writes, one defragmentation may free less than the sizes promise. */
    private static final int DEFRAGMENTATIONS_MAX = 3;

    enum Step {
        ADMIT,
        AWAIT_MAINTENANCE,
        /** Waits for the leader, which raises the alarm if it is full too. That saves a defragmentation here. */
        AWAIT_LEADER,
        AWAIT_SNAPSHOT,
        DEFRAGMENT,
        /**
         * The rows fill the quota, or nothing has ever left unused space. Or at most a sixteenth of the quota is
         * unused, after one defragmentation or on a leader that writes have filled since the latest compaction.
         */
        RAISE_FULL,
        /** Writes through other members have added a quarter of the quota while this one waited. */
        RAISE_OUTGROWN,
        /** The disk has no room for a copy of the rows beside the reserve and the next log file. */
        RAISE_NO_ROOM_FOR_COPY,
        /** Three defragmentations since the latest compaction or open snapshot have not helped. */
        RAISE_STILL_FRAGMENTED,
        /** Snapshots have been open for five minutes, or writes have added a quarter of the quota meanwhile. */
        RAISE_SNAPSHOT_OPEN
    }

    /** State of the oldest open snapshot. */
    enum Snapshot {
        NONE,
        /** A defragmentation may help: bbolt replaces its file, and other engines free what the snapshot lacks. */
        OPEN,
        OPEN_AFTER_DEFRAGMENTATION;

        static Snapshot of(boolean open, boolean defragmented) {
            if (!open) {
                return NONE;
            }
            return defragmented ? OPEN_AFTER_DEFRAGMENTATION : OPEN;
        }
    }

    /**
     * Measurements of a store, in bytes.
     *
     * @param quota negative if there is none
     * @param cost the size of the write that needs room; 0 if there is none
     * @param inMaintenance whether a compaction, its flush or a defragmentation runs
     * @param hasRemovedRows whether a compaction or an open snapshot may ever have left unused space
     * @param filledByWrites whether the member leads, and was well below its quota after the latest compaction
     */
    record Store(
            long quota,
            long size,
            long used,
            long cost,
            boolean inMaintenance,
            boolean hasRemovedRows,
            boolean filledByWrites) {}

    /**
     * The member's attempts to free space.
     *
     * @param grownBytes growth of the store during the attempts, which includes the space that maintenance takes
     * @param writtenBytes cost of the writes during the attempts, which overestimates small and compressible rows
     * @param defragmentations since rows were last removed, and since a snapshot was last open
     * @param awaitsLeader whether the member follows, and has not yet given its leader time to raise the alarm
     * @param snapshotSeconds time since the attempts first met an open snapshot
     */
    record Attempts(
            long grownBytes,
            long writtenBytes,
            int defragmentations,
            boolean roomForCopy,
            boolean awaitsLeader,
            Snapshot snapshot,
            long snapshotSeconds) {}

    private SpaceRule() {}

    static Step next(Store store, Attempts attempts) {
        if (store.quota < 0 || store.size + store.cost < store.quota) {
            return Step.ADMIT;
        } else if (store.inMaintenance) {
            return Math.min(attempts.grownBytes, attempts.writtenBytes) > store.quota / GROWTH_DIVISOR
                    ? Step.RAISE_OUTGROWN
                    : Step.AWAIT_MAINTENANCE;
        }
        boolean littleUnused = store.size - store.used <= store.quota / MARGIN_DIVISOR;
        if (!store.hasRemovedRows
                || store.used + store.cost >= store.quota
                || (littleUnused && (store.filledByWrites || attempts.defragmentations > 0))) {
            return Step.RAISE_FULL;
        } else if (attempts.snapshot != Snapshot.NONE) {
            // The cost of the writes is no bound here, because a small write replaces whole pages.
            boolean outgrown = attempts.writtenBytes > 0 && attempts.grownBytes > store.quota / GROWTH_DIVISOR;
            if (outgrown || attempts.snapshotSeconds >= SNAPSHOT_SECONDS_MAX) {
                return Step.RAISE_SNAPSHOT_OPEN;
            } else if (attempts.snapshot == Snapshot.OPEN_AFTER_DEFRAGMENTATION || !attempts.roomForCopy) {
                return Step.AWAIT_SNAPSHOT;
            }
        } else if (!attempts.roomForCopy) {
            return Step.RAISE_NO_ROOM_FOR_COPY;
        } else if (attempts.defragmentations >= DEFRAGMENTATIONS_MAX) {
            return Step.RAISE_STILL_FRAGMENTED;
        }
        return attempts.awaitsLeader ? Step.AWAIT_LEADER : Step.DEFRAGMENT;
    }
}
