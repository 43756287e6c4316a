/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import java.util.function.LongSupplier;
import org.apiguardian.api.API;

/**
 * The disk space that a leader may use to keep entries for its followers. The suppliers may wait for a disk.
 *
 * @param storeBytes returns the size of the store
 * @param spareBytes returns the free space above the reserve of the volume; negative if the reserve is used
 */
@API(status = API.Status.INTERNAL)
public record LogRoom(LongSupplier storeBytes, LongSupplier spareBytes) {
    private static final long SMALL_STORE_BYTES = 256L << 20;

    /** The log is measured in whole files, and even a few entries may lie in two of them. */
    private static final long SHORT_LOG_BYTES = 128L << 20;

    /** The room of a small store on a large disk. */
    public static final LogRoom DEFAULT = new LogRoom(() -> SMALL_STORE_BYTES, () -> Long.MAX_VALUE);

    /** Returns whether sending this much of the log is better than sending the store. */
    boolean isWorthSending(long logBytes) {
        return logBytes <= Math.max(SMALL_STORE_BYTES, storeBytes.getAsLong());
    }

    /** Returns whether the store is much smaller than this much of the log, most of which is then compacted history. */
    boolean prefersSnapshot(long logBytes) {
        return logBytes > SHORT_LOG_BYTES && logBytes / 4 > storeBytes.getAsLong();
    }

    /** Returns whether this much of the log may stay, although a snapshot could replace it. */
    boolean mayKeep(long logBytes) {
        return isWorthSending(logBytes) && fits(logBytes);
    }

    /** Returns whether this much of the log is no larger than the free space above the disk reserve. */
    boolean fits(long logBytes) {
        return logBytes != Long.MAX_VALUE && logBytes <= spareBytes.getAsLong();
    }
}
