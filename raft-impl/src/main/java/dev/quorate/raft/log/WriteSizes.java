/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

/**
 * Tracks whether the recent writes of a log were large. Zeroes save each write an allocation, but double the bytes that
 * the disk writes, so they pay only for small writes (ADR 0047). Confined to the log thread.
 */
final class WriteSizes {
    private static final int LARGE_BYTES = 12 << 10;
    private static final int WINDOW_BYTES_MAX = 1 << 20;

    private final int windowBytes;
    private long bytes; // in the current window
    private int writes;
    private boolean large;

    WriteSizes(long segmentBytes) {
        windowBytes = (int) Math.min(WINDOW_BYTES_MAX, segmentBytes / 4) & -LogFiles.ALIGNMENT;
    }

    void add(int size) {
        bytes += size;
        writes++;
        if (bytes >= windowBytes) {
            large = bytes / writes >= LARGE_BYTES;
            bytes = 0;
            writes = 0;
        }
    }

    /** Returns whether the writes of the last complete window were large on average. */
    boolean areLarge() {
        return large;
    }

    /** Returns the length of the log over which writes are averaged, a multiple of {@link LogFiles#ALIGNMENT}. */
    int windowBytes() {
        return windowBytes;
    }
}
