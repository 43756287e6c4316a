/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;

/**
 * Pages of a file that can be written. A page that a transaction replaces is held back as long as an earlier version is
 * in use: by a reader, or by the file itself after a crash. Confined to the thread that commits.
 */
final class FreePages {
    private final BitSet free;
    private final Deque<Held> held = new ArrayDeque<>();
    private int firstFree; // no lower page is free
    private long count; // free and held pages

    /**
     * Pages that a transaction has replaced.
     *
     * @param transaction number of the transaction
     * @param id first page
     * @param pages number of pages
     */
    private record Held(long transaction, long id, int pages) {}

    /** Creates the set from the pages that the current version does not use. */
    FreePages(BitSet unused) {
        free = unused;
        count = unused.cardinality();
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
            int id = (int) pages.id;
            free.set(id, id + pages.pages);
            firstFree = Math.min(firstFree, id);
        }
    }

    /**
     * Takes consecutive pages.
     *
     * @return the first page, or -1 if there are none
     */
    long take(int pages) {
        int id = free.nextSetBit(firstFree);
        firstFree = id < 0 ? free.size() : id;
        while (id >= 0) {
            int end = pages == 1 ? id + 1 : free.nextClearBit(id);
            if (end - id >= pages) {
                free.clear(id, id + pages);
                count -= pages;
                return id;
            }
            id = free.nextSetBit(end);
        }
        return -1;
    }

    /** Returns the number of pages that the current version does not use. */
    long count() {
        return count;
    }
}
