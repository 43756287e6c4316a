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
    /** The room of a small store on a large disk. */
    public static final LogRoom DEFAULT = new LogRoom(() -> 0, () -> Long.MAX_VALUE);

    private static final long SMALL_STORE_BYTES = 256L << 20;

    /** Returns whether sending this much of the log is better than sending the store. */
    boolean isWorthSending(long logBytes) {
        return logBytes <= Math.max(SMALL_STORE_BYTES, storeBytes.getAsLong());
    }

    /** Returns whether this much of the log may stay: it takes at most half of the space that would be spare. */
    boolean mayKeep(long logBytes) {
        return isWorthSending(logBytes) && logBytes <= spareBytes.getAsLong();
    }
}
