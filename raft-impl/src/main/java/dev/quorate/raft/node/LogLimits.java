/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.api.memory.MemoryShare;
import org.apiguardian.api.API;

/**
 * Limits for the length of the log, on disk and in memory. The size of an entry is that of its data and of the objects
 * around it.
 *
 * @param snapshotEntries number of applied entries after which the log records a snapshot
 * @param snapshotBytes size of applied entries after which the log records a snapshot
 * @param catchUpEntries number of applied entries to keep in memory for slow followers
 * @param catchUpBytes a leader keeps more applied entries for a member that lacks them, up to this total size
 * @param catchUpBytesMax fewer applied entries are kept if their total size is above this
 * @param transferBytesMax limit of the applied entries in memory for followers that are receiving a snapshot, if the
 *     log cannot be read
 * @param pendingBytesMax limit of the proposals and entries that are not applied yet; others are dropped
 * @param room limits the entries that are kept on disk for followers
 */
@API(status = API.Status.INTERNAL)
// More than seven components: one per limit
public record LogLimits(
        long snapshotEntries,
        long snapshotBytes,
        long catchUpEntries,
        long catchUpBytes,
        long catchUpBytesMax,
        long transferBytesMax,
        long pendingBytesMax,
        LogRoom room) {
    /**
     * A member that was killed reads the entries that its storage had not made durable into memory, about twice this
     * size. A small budget lowers it.
     */
    private static final long SNAPSHOT_BYTES = 64L << 20;

    /** Default of etcd's {@code --snapshot-catchup-entries}. */
    private static final long CATCH_UP_ENTRIES = 5_000;

    /** Proposals up to this size, such as grants and revocations of leases, may use all of the room. */
    private static final int TINY_BYTES = 1024;

    /** Creates limits with the default room on disk. */
    public LogLimits(
            long snapshotEntries,
            long snapshotBytes,
            long catchUpEntries,
            long catchUpBytes,
            long catchUpBytesMax,
            long transferBytesMax,
            long pendingBytesMax) {
        this(
                snapshotEntries,
                snapshotBytes,
                catchUpEntries,
                catchUpBytes,
                catchUpBytesMax,
                transferBytesMax,
                pendingBytesMax,
                LogRoom.DEFAULT);
    }

    public LogLimits with(LogRoom other) {
        return new LogLimits(
                snapshotEntries,
                snapshotBytes,
                catchUpEntries,
                catchUpBytes,
                catchUpBytesMax,
                transferBytesMax,
                pendingBytesMax,
                other);
    }

    /** Returns false if {@code catchUpEntries} is an upper limit. */
    boolean keepsMoreOnDemand() {
        return catchUpBytes > 0;
    }

    /**
     * Returns the limits for a member.
     *
     * @param snapshotEntries number of entries between two snapshots of the log
     * @param catchUpEntries number of applied entries to keep for slow followers. If it is below etcd's default, it is
     *     an upper limit too
     * @param shareBytes share of the memory budget for entries
     */
    public static LogLimits of(long snapshotEntries, long catchUpEntries, long shareBytes) {
        return new LogLimits(
                snapshotEntries,
                Math.min(SNAPSHOT_BYTES, shareBytes),
                catchUpEntries,
                catchUpEntries < CATCH_UP_ENTRIES ? 0 : Math.min(32L << 20, shareBytes / 2),
                Math.min(64L << 20, shareBytes),
                Math.min(256L << 20, shareBytes),
                Math.min(256L << 20, shareBytes));
    }

    /**
     * Returns the size of the pending entries up to which one more proposal is accepted. Larger proposals stop earlier,
     * so that they cannot lock out smaller ones.
     */
    long ceilingBytes(int proposalBytes) {
        if (proposalBytes <= TINY_BYTES) {
            return pendingBytesMax;
        }
        return proposalBytes <= MemoryShare.SMALL_BYTES ? pendingBytesMax / 4 * 3 : pendingBytesMax / 2;
    }
}
