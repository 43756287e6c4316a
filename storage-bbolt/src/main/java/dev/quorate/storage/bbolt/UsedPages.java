/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import java.util.BitSet;

/**
 * Finds the pages that a version uses; all others are free. etcd stores no list of free pages either. Reads all
 * branches, but only the headers of leaves.
 */
final class UsedPages {
    private static final int HEIGHT_MAX = 64;

    private final PageSource file;
    private final long pages;
    private final PageMarks marks;
    private final BitSet leaves = new BitSet();
    private final BitSet starts = new BitSet(); // first pages, without their overflow pages
    private final BitSet ends = new BitSet(); // the page after each leaf

    private UsedPages(PageSource file, long pages) {
        this.file = file;
        this.pages = pages;
        this.marks = new PageMarks(file, pages);
    }

    /**
     * Returns the used pages.
     *
     * @throws RuntimeException if a page is used twice or does not exist; created by the file
     */
    static PageMarks of(PageSource file, Meta meta) {
        UsedPages used = new UsedPages(file, meta.pages());
        used.marks.add(0, 1);
        if (meta.freeList() != Meta.NO_FREE_LIST) {
            used.addPage(meta.freeList(), Layout.FREE_LIST);
        }
        used.addTree(meta.root(), true, 0);
        used.checkLeavesBeforeFreePages();
        return used.marks;
    }

    /** If the header of a leaf has lost overflow pages, they count as free, and a commit would overwrite them. */
    private void checkLeavesBeforeFreePages() {
        ends.andNot(starts);
        ends.stream().forEach(free -> Page.readHead(file, leaves.previousSetBit(free - 1), pages));
    }

    private void addTree(long id, boolean rootTree, int height) {
        int flags = addPage(id, Layout.BRANCH | Layout.LEAF);
        if (flags == Layout.LEAF && !rootTree) {
            return;
        }
        if (height == HEIGHT_MAX) {
            throw file.damaged(id, "is more than " + HEIGHT_MAX + " levels below its root");
        }
        Page page = Page.readWhole(file, id, pages);
        for (int i = 0; i < page.count(); i++) {
            if (!page.isLeaf()) {
                addTree(page.child(i), rootTree, height + 1);
            } else if (page.holdsBucket(i)) {
                Bytes bucket = page.value(i);
                long root = bucket.length() < Layout.BUCKET_HEADER_BYTES ? 0 : Layout.readLong(bucket.toArray(), 0);
                if (root != 0) {
                    addTree(root, false, 0);
                }
            }
        }
    }

    private int addPage(long id, int expectedFlags) {
        if (id < 2 || id >= pages) {
            throw file.damaged("it refers to page " + Long.toUnsignedString(id) + " of " + pages);
        }
        byte[] header = file.read(id * file.pageBytes(), Layout.PAGE_HEADER_BYTES);
        int flags = Layout.readShort(header, Layout.FLAGS_AT);
        long overflow = Layout.readInt(header, Layout.OVERFLOW_AT);
        if (Layout.readLong(header, 0) != id
                || Integer.bitCount(flags) != 1
                || (flags & expectedFlags) == 0
                || overflow >= pages - id) {
            throw file.damaged(id, "has an invalid header");
        }
        marks.add(id, overflow);
        starts.set(Math.toIntExact(id));
        if (flags == Layout.LEAF) {
            leaves.set((int) id);
            ends.set(Math.toIntExact(id + overflow + 1));
        }
        return flags;
    }
}
