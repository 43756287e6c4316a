/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import java.util.BitSet;

/**
 * Set of the pages that a check has visited. Throws an exception if a page is visited twice. Confined to one thread.
 */
final class PageMarks {
    private final PageSource file;
    private final long[] bits;
    private final long pages;

    /**
     * Creates an empty set.
     *
     * @param pages number of pages; the file is at least this large
     */
    PageMarks(PageSource file, long pages) {
        this.file = file;
        this.pages = pages;
        this.bits = new long[Math.toIntExact((pages + 63) / 64)];
    }

    /** Adds a page and its overflow pages. */
    void add(long id, long overflow) {
        for (long page = id; page <= id + overflow; page++) {
            int word = (int) (page >>> 6);
            long bit = 1L << page;
            if ((bits[word] & bit) != 0) {
                throw file.damaged(page, "is used twice");
            }
            bits[word] |= bit;
        }
    }

    /** Returns the pages that are not in the set. */
    BitSet missing() {
        BitSet missing = BitSet.valueOf(bits);
        missing.flip(0, Math.toIntExact(pages));
        return missing;
    }

    /** Returns the first page that is not in the set, or -1. */
    long firstMissing() {
        for (int word = 0; word < bits.length; word++) {
            if (bits[word] != -1) {
                long page = 64L * word + Long.numberOfTrailingZeros(~bits[word]);
                return page < pages ? page : -1;
            }
        }
        return -1;
    }
}
