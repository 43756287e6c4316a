/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import org.apiguardian.api.API;

/**
 * Limits for the length of the log, on disk and in memory. Sizes are those of entry data. For entries in memory, the
 * size of the surrounding objects is added.
 *
 * @param snapshotEntries number of applied entries after which the log records a snapshot
 * @param snapshotBytes size of applied entries after which the log records a snapshot
 * @param catchUpEntries number of applied entries to keep in memory for slow followers
 * @param catchUpBytes more applied entries are kept while their total size is below this
 * @param catchUpBytesMax fewer applied entries are kept if their total size is above this
 * @param transferBytesMax limit of the applied entries that are kept for followers that are receiving a snapshot
 * @param pendingBytesMax limit of the proposals that are not applied yet; others are dropped
 */
@API(status = API.Status.INTERNAL)
public record LogLimits(
        long snapshotEntries,
        long snapshotBytes,
        long catchUpEntries,
        long catchUpBytes,
        long catchUpBytesMax,
        long transferBytesMax,
        long pendingBytesMax) {
    /**
     * The smallest machines give the server a heap of 400 MiB. A member that was killed reads the entries that its
     * storage had not made durable into memory, about twice this size.
     */
    private static final long SNAPSHOT_BYTES = 64L << 20;

    /** Default of etcd's {@code --snapshot-catchup-entries}. */
    private static final long CATCH_UP_ENTRIES = 5_000;

    /**
     * Returns the limits for a process.
     *
     * @param snapshotEntries number of entries between two snapshots of the log
     * @param catchUpEntries number of applied entries to keep for slow followers. If it is below etcd's default, it is
     *     an upper limit too
     * @param heapBytes maximum heap size
     * @return the limits
     */
    public static LogLimits of(long snapshotEntries, long catchUpEntries, long heapBytes) {
        return new LogLimits(
                snapshotEntries,
                SNAPSHOT_BYTES,
                catchUpEntries,
                catchUpEntries < CATCH_UP_ENTRIES ? 0 : Math.min(32L << 20, heapBytes / 16),
                Math.min(64L << 20, heapBytes / 8),
                Math.min(256L << 20, heapBytes / 4),
                Math.min(256L << 20, heapBytes / 8));
    }
}
