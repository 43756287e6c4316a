/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.spi.Entry;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;
import org.apiguardian.api.API;

/**
 * A contiguous range of the log in memory. Entries are appended at the end and dropped at either end.
 *
 * <p>The lists that {@link #slice} returns are immutable and cost no copy: an array element that a slice may refer to
 * is never overwritten. Not thread-safe, but a slice may be read by any thread after safe publication.
 */
@API(status = API.Status.INTERNAL)
public final class EntryWindow {
    private static final int START_CAPACITY = 16;

    private Entry[] array = new Entry[0];
    private int start; // position of the first entry
    private int count;
    private int written; // positions from here on were never written
    private long firstIndex;

    /**
     * Creates an empty window.
     *
     * @param firstIndex index of the first entry that will be appended
     */
    public EntryWindow(long firstIndex) {
        this.firstIndex = firstIndex;
    }

    /**
     * Returns the index of the first entry.
     *
     * @return the index; if the window is empty, that of the next entry
     */
    public long firstIndex() {
        return firstIndex;
    }

    /** Returns the index after the last entry. */
    public long endIndexExclusive() {
        return firstIndex + count;
    }

    /**
     * Returns whether the window is empty.
     *
     * @return true if there is no entry
     */
    public boolean isEmpty() {
        return count == 0;
    }

    /**
     * Returns an entry.
     *
     * @param index its index, which must be within the window
     */
    public Entry get(long index) {
        check(index, index + 1);
        return array[start + (int) (index - firstIndex)];
    }

    /**
     * Appends entries and replaces existing ones from the first new index on.
     *
     * @param entries contiguous entries, the first one within the window or directly after it
     */
    public void append(List<Entry> entries) {
        if (entries.isEmpty()) {
            return;
        }
        long from = entries.get(0).index();
        check(firstIndex, from);
        count = (int) (from - firstIndex);
        ensureCapacity(entries.size());
        for (int i = 0; i < entries.size(); i++) {
            array[start + count + i] = entries.get(i);
        }
        count += entries.size();
        written = start + count;
    }

    /** Makes room for more entries. Allocates a new array if the positions after the last entry were written before. */
    private void ensureCapacity(int more) {
        if (start + count == written && written + more <= array.length) {
            return;
        }
        Entry[] larger = new Entry[Math.max(START_CAPACITY, count + Math.max(more, count / 2))];
        System.arraycopy(array, start, larger, 0, count);
        array = larger;
        start = 0;
        written = count;
    }

    /**
     * Drops entries from the beginning.
     *
     * @param index first entry to keep. If it is after the end, the window becomes empty and continues there
     */
    public void dropBefore(long index) {
        if (index <= firstIndex) {
            return;
        }
        int dropped = (int) Math.min(count, index - firstIndex);
        start += dropped;
        count -= dropped;
        firstIndex = index;
        if (count == 0) {
            array = new Entry[0];
            start = 0;
            written = 0;
        } else if (count < array.length / 4) {
            array = Arrays.copyOfRange(array, start, start + count);
            start = 0;
            written = count;
        }
    }

    /**
     * Returns a range of entries as an immutable list.
     *
     * @param from first index
     * @param endExclusive index after the last entry
     */
    public List<Entry> slice(long from, long endExclusive) {
        check(from, endExclusive);
        return new Slice(array, start + (int) (from - firstIndex), (int) (endExclusive - from));
    }

    /**
     * Returns a range of entries within a size limit, but at least one.
     *
     * @param from first index
     * @param endExclusive index after the last entry
     * @param bytesMax limit of the encoded size
     */
    public List<Entry> slice(long from, long endExclusive, long bytesMax) {
        long termBefore = from > firstIndex ? get(from - 1).term() : -1;
        return EntrySizes.limit(slice(from, endExclusive), termBefore, bytesMax);
    }

    private void check(long from, long endExclusive) {
        if (from > endExclusive || from < firstIndex || endExclusive > endIndexExclusive()) {
            throw new IllegalStateException("entries [" + from + ", " + endExclusive
                    + ") are requested, but the window is [" + firstIndex + ", " + endIndexExclusive() + ")");
        }
    }

    private static final class Slice extends AbstractList<Entry> implements RandomAccess {
        private final Entry[] array;
        private final int start;
        private final int size;

        Slice(Entry[] array, int start, int size) {
            this.array = array;
            this.start = start;
            this.size = size;
        }

        @Override
        public Entry get(int position) {
            return array[start + java.util.Objects.checkIndex(position, size)];
        }

        @Override
        public List<Entry> subList(int from, int to) {
            java.util.Objects.checkFromToIndex(from, to, size);
            return new Slice(array, start + from, to - from);
        }

        @Override
        public int size() {
            return size;
        }
    }
}
