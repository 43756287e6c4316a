/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core.tracker;

import java.util.Arrays;
import org.apiguardian.api.API;

/**
 * Sliding window of the appends that were sent to a follower and are not acknowledged yet. Each is identified by its
 * last entry. The number of appends is bounded, and so is their size. The size limit is soft: the last message may
 * exceed it.
 *
 * <p>A ring buffer that grows on demand. Source: etcd-io/raft v3.7.0, {@code tracker/inflights.go}.
 */
@API(status = API.Status.INTERNAL)
public final class Inflights {
    private static final int START_CAPACITY = 4;

    private final int countMax;
    private final long bytesMax;
    private long[] lastIndexes = new long[0];
    private long[] sizes = new long[0];
    private int start;
    private int count;
    private long bytes;

    Inflights(int countMax, long bytesMax) {
        this.countMax = countMax;
        this.bytesMax = bytesMax;
    }

    /** Adds an append by the index of its last entry. Indexes must increase, and the window must not be full. */
    void add(long lastIndex, long size) {
        if (isFull()) {
            throw new IllegalStateException("an append up to entry " + lastIndex + " is sent, but " + count
                    + " appends with " + bytes + " bytes are in flight already");
        }
        if (count == lastIndexes.length) {
            grow();
        }
        int at = (start + count) % lastIndexes.length;
        lastIndexes[at] = lastIndex;
        sizes[at] = size;
        count++;
        bytes += size;
    }

    private void grow() {
        int capacity = Math.min(countMax, Math.max(START_CAPACITY, 2 * count));
        lastIndexes = linearized(lastIndexes, capacity);
        sizes = linearized(sizes, capacity);
        start = 0;
    }

    private long[] linearized(long[] ring, int capacity) {
        long[] line = Arrays.copyOfRange(ring, start, start + capacity);
        System.arraycopy(ring, 0, line, count - start, start);
        return line;
    }

    /** Removes the appends up to an acknowledged entry. */
    public void freeUpTo(long index) {
        while (count > 0 && lastIndexes[start] <= index) {
            bytes -= sizes[start];
            start = (start + 1) % lastIndexes.length;
            count--;
        }
    }

    /**
     * Returns whether the limit of appends or of their size is reached.
     *
     * @return true if no append may be sent
     */
    public boolean isFull() {
        return count == countMax || (bytesMax != 0 && bytes >= bytesMax);
    }

    int count() {
        return count;
    }

    long bytes() {
        return bytes;
    }

    void reset() {
        start = 0;
        count = 0;
        bytes = 0;
    }
}
