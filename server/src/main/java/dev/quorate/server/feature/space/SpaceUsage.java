/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.server.datadir.Volume;

/**
 * The space of one member, in bytes.
 *
 * @param size size of the store
 * @param used size of its rows
 * @param quota negative for none
 * @param free space of the volume that new rows and the reserve can use
 * @param reserve see {@link Volume#reserveBytes}
 * @param compacted revision of the last compaction
 * @param keysFull whether the memory for keys refuses new ones
 */
// More than seven components: one per field of the message
record SpaceUsage(
        long size, long used, long quota, long free, long reserve, long compacted, Work work, boolean keysFull) {
    private static final long MIB = 1 << 20;
    private static final long ROUTINE_BYTES_MIN = 64 * MIB;

    /** What the member does. The order is part of the encoding. */
    enum Work {
        NONE,
        /** It has defragmented recently, and does not yet do so again. */
        BACKING_OFF,
        COMPACTING,
        DEFRAGMENTING
    }

    SpaceUsage with(Work other) {
        return new SpaceUsage(size, used, quota, free, reserve, compacted, other, keysFull);
    }

    long unused() {
        return size - used;
    }

    boolean isDiskFull() {
        return free < freeMin();
    }

    /**
     * An engine fills its unused space first, so a store that has some may take up to half of the reserve. A deletion
     * thus gives room also on a disk that has none for a defragmentation.
     */
    private long freeMin() {
        return reserve - (long) (reserve * Math.min(0.5, (double) unused() / Math.max(1, size)));
    }

    /** Returns whether the alarm may end. The margins keep the next small write from raising it again. */
    boolean hasRoom() {
        return fitsQuota(size) && free >= freeMin() + diskMargin();
    }

    /**
     * Returns whether the member is full, and a smaller store would end that. It would not if other files fill the
     * disk.
     */
    boolean needsCompaction(boolean alarm) {
        return keysFull || (alarm && !hasRoom() && !isFilledByOtherFiles());
    }

    boolean isFilledByOtherFiles() {
        return free < freeMin() + diskMargin() && free + size < reserve + diskMargin();
    }

    /**
     * Returns whether a learner cannot go on: its rows exceed its quota, or less than a quarter of its reserve is free.
     * A learner with the limits of the voters never gets that far.
     */
    boolean isExhausted() {
        return free < reserve / 4 || (quota >= 0 && used > quota);
    }

    String remedy() {
        return isFilledByOtherFiles()
                ? "move other files off its volume, or enlarge the volume"
                : "raise its quota-backend-bytes or the size of its volume, or save a snapshot and delete keys";
    }

    private boolean fitsQuota(long bytes) {
        return quota < 0 || bytes + quotaMargin() < quota;
    }

    private long quotaMargin() {
        return Math.min(quota / 16, 64 * MIB);
    }

    private long diskMargin() {
        return reserve / 32;
    }

    /**
     * Returns whether a defragmentation is useful, and the disk has room for the copy that it may make. It is useful if
     * more than half of the store and at least 64 MiB are unused, or if it frees enough to end the alarm.
     */
    boolean needsDefragmentation(boolean alarm) {
        long spare = Volume.freeBesideCopy(free, used, reserve);
        if (unused() > size / 2 && unused() >= ROUTINE_BYTES_MIN && spare >= reserve) {
            return true;
        }
        long wanted = reserve + diskMargin();
        boolean lacksRoom = !fitsQuota(size) || free < wanted;
        return alarm && lacksRoom && fitsQuota(used) && free + unused() >= wanted && spare >= 0;
    }

    /** Returns whether deletions have left noticeably more unused space than an earlier measurement shows. */
    boolean hasMoreUnusedThan(SpaceUsage earlier) {
        return unused() - earlier.unused() > size / 32;
    }

    String describe() {
        return "the store has " + size + " bytes, of which " + used + " are in use"
                + (quota < 0 ? "" : ", and a quota of " + quota)
                + (free == Volume.UNLIMITED_BYTES ? "" : "; its disk has " + free + " bytes available")
                + (reserve == 0 ? "" : ", and a reserve of " + reserve);
    }

    Bytes encode() {
        return new ProtoWriter()
                .varint(1, size)
                .varint(2, used)
                .varint(3, quota)
                .varint(4, free)
                .varint(5, reserve)
                .varint(6, compacted)
                .varint(7, work.ordinal())
                .varint(8, keysFull ? 1 : 0)
                .toBytes();
    }

    static SpaceUsage decode(Bytes bytes) {
        long[] fields = new long[9];
        for (ProtoReader in = new ProtoReader(bytes); in.next(); ) {
            if (in.field() < fields.length) {
                fields[in.field()] = in.varint();
            } else {
                in.skip();
            }
        }
        if (fields[7] < 0 || fields[7] >= Work.values().length) {
            throw new MalformedProtoException("work " + fields[7] + " is unknown");
        }
        return new SpaceUsage(
                fields[1],
                fields[2],
                fields[3],
                fields[4],
                fields[5],
                fields[6],
                Work.values()[(int) fields[7]],
                fields[8] != 0);
    }
}
