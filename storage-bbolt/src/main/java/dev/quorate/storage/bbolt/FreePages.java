/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Pages of a file that can be written. A page that a transaction replaces is held back as long as an earlier version is
 * in use: by a reader, or by the file itself after a crash. Confined to the thread that commits.
 *
 * <p>Adjacent free pages form a run. A request takes the start of the shortest run that is long enough, so its cost
 * does not depend on the number of shorter runs. Runs of one page are the most frequent, and take only a bit each.
 */
final class FreePages {
    private final BitSet singles;
    private final NavigableMap<Integer, Integer> lengthsByStart = new TreeMap<>(); // of runs with several pages
    private final NavigableSet<Long> byLength = new TreeSet<>(); // the same runs: length in the high half, then start
    private final Deque<Held> held = new ArrayDeque<>();
    private int firstSingle; // no lower bit is set
    private long count; // free and held pages

    /**
     * Pages that a transaction has replaced.
     *
     * @param id first page
     */
    private record Held(long transaction, long id, int pages) {}

    /** Creates the set from the pages that the current version does not use. */
    FreePages(BitSet unused) {
        singles = unused;
        count = unused.cardinality();
        for (int start = unused.nextSetBit(0); start >= 0; ) {
            int end = unused.nextClearBit(start);
            unused.clear(start, end);
            add(start, end - start);
            start = unused.nextSetBit(end);
        }
    }

    /** Adds pages that the transaction replaces. */
    void hold(long transaction, long id, long overflow) {
        int pages = (int) overflow + 1;
        held.addLast(new Held(transaction, id, pages));
        count += pages;
    }

    /** Frees the pages that were replaced up to the oldest version that is still in use. */
    void release(long oldestTransaction) {
        while (!held.isEmpty() && held.element().transaction <= oldestTransaction) {
            Held pages = held.remove();
            int start = (int) pages.id;
            int end = start + pages.pages;
            Map.Entry<Integer, Integer> before = lengthsByStart.lowerEntry(start);
            if (before != null && before.getKey() + before.getValue() == start) {
                start -= remove(before.getKey());
            } else if (singles.get(start - 1)) {
                start -= remove(start - 1);
            }
            add(start, end + remove(end) - start);
        }
    }

    private void add(int start, int length) {
        if (length == 1) {
            singles.set(start);
            firstSingle = Math.min(firstSingle, start);
        } else if (length > 1) {
            lengthsByStart.put(start, length);
            byLength.add(key(start, length));
        }
    }

    /** Removes the run that starts at a page. Returns its length, or 0 if there is none. */
    private int remove(int start) {
        if (singles.get(start)) {
            singles.clear(start);
            return 1;
        }
        Integer length = lengthsByStart.remove(start);
        if (length == null) {
            return 0;
        }
        byLength.remove(key(start, length));
        return length;
    }

    private static long key(int start, int length) {
        return (long) length << Integer.SIZE | start;
    }

    /**
     * Takes consecutive pages.
     *
     * @return the first page, or -1 if there are none
     */
    long take(int pages) {
        int start = -1;
        if (pages == 1) {
            start = singles.nextSetBit(firstSingle);
            firstSingle = start < 0 ? Integer.MAX_VALUE : start;
        }
        if (start < 0) {
            Long run = byLength.ceiling(key(0, pages));
            if (run == null) {
                return -1;
            }
            start = run.intValue();
        }
        add(start + pages, remove(start) - pages);
        count -= pages;
        return start;
    }

    /** Returns the number of pages that the current version does not use. */
    long count() {
        return count;
    }
}
