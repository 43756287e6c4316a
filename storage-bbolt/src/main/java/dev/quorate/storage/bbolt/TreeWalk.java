/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the rows of a tree in key order. Checks the checksums of the pages that have one, that keys increase,
 * and that the keys below a branch element are between its key and that of the next element. Confined to one thread.
 */
final class TreeWalk {
    /** Real trees have only a few levels; this limit detects cycles. */
    private static final int HEIGHT_MAX = 64;

    private final PageSource file;
    private final long pages;
    private final @Nullable PageMarks marks;
    private final Deque<Place> stack = new ArrayDeque<>();
    private Bytes floor = Bytes.EMPTY;
    private @Nullable Bytes last;

    /** Position in a page. */
    private static final class Place {
        private final Page page;
        private int index = -1;

        Place(Page page) {
            this.page = page;
        }
    }

    /**
     * Creates a walk that starts before the first row.
     *
     * @param marks records all visited pages; null if this is not needed
     */
    TreeWalk(PageSource file, long pages, @Nullable PageMarks marks) {
        this.file = file;
        this.pages = pages;
        this.marks = marks;
    }

    /** Starts at the root of a tree. */
    TreeWalk from(long root) {
        if (!isThere(root)) {
            throw file.wrong("is damaged: the root of a tree is page " + Long.toUnsignedString(root) + " of " + pages);
        }
        enter(root);
        return this;
    }

    private boolean isThere(long id) {
        return id >= 2 && id < pages;
    }

    /** Starts at a leaf that is stored in the value of its bucket. */
    TreeWalk over(Page leaf) {
        stack.push(new Place(leaf));
        return this;
    }

    private void enter(long id) {
        Page page = Page.readWhole(file, id, pages);
        if (marks != null) {
            marks.add(id, page.overflow());
        }
        if (stack.size() == HEIGHT_MAX) {
            throw page.damaged("is more than " + HEIGHT_MAX + " levels below its root");
        }
        if (page.count() == 0 && !stack.isEmpty()) {
            throw page.damaged("is an empty leaf, but not the root");
        }
        stack.push(new Place(page));
    }

    /**
     * Moves to the next row.
     *
     * @return false if there is none
     */
    boolean next() {
        while (!stack.isEmpty()) {
            Place place = stack.element();
            place.index++;
            Page page = place.page;
            if (place.index == page.count()) {
                stack.pop();
                continue;
            }
            Bytes key = page.key(place.index);
            if (key.compareTo(floor) < 0 || (last != null && key.compareTo(last) <= 0)) {
                throw page.damaged("the key of element " + place.index + " is out of order");
            }
            if (page.isLeaf()) {
                last = key;
                return true;
            }
            floor = key;
            long child = page.child(place.index);
            if (!isThere(child)) {
                throw page.damaged("refers to page " + Long.toUnsignedString(child) + " of " + pages);
            }
            enter(child);
        }
        return false;
    }

    private Place place() {
        return stack.element();
    }

    /** Returns the page that contains the current row. */
    Page page() {
        return place().page;
    }

    Bytes key() {
        return page().key(place().index);
    }

    Bytes value() {
        return page().value(place().index);
    }

    boolean holdsBucket() {
        return page().holdsBucket(place().index);
    }
}
