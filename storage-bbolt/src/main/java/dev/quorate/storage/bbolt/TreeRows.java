/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Iterates over a range of one bucket of a {@link Version}. */
final class TreeRows implements Rows {
    /** Real trees have only a few levels; this limit detects cycles. */
    private static final int HEIGHT_MAX = 64;

    private final Version version;
    private final Bytes from;
    private final @Nullable Bytes to;
    private final int step;
    private final Deque<Place> stack = new ArrayDeque<>();

    /** Position in a page. */
    private static final class Place {
        private final Page page;
        private int index;

        Place(Page page, int index) {
            this.page = page;
            this.index = index;
        }
    }

    /**
     * Creates an iterator before the first row.
     *
     * @param from first key, inclusive
     * @param to last key, exclusive; null for the end of the bucket
     * @param reverse whether to iterate in descending order
     */
    TreeRows(Version version, Version.BucketRoot root, Bytes from, @Nullable Bytes to, boolean reverse) {
        this.version = version;
        this.from = from;
        this.to = to;
        this.step = reverse ? -1 : 1;
        Page page = version.top(root);
        if (reverse && to == null) {
            stack.push(new Place(page, page.count()));
            return;
        }
        Bytes start = to == null || !reverse ? from : to;
        byte[] key = start.sharedArray();
        while (!page.isLeaf()) {
            int index = page.childIndex(key, start.sharedOffset(), start.length());
            push(new Place(page, index));
            page = version.pageOfScan(page.child(index));
        }
        int found = page.search(key, start.sharedOffset(), start.length());
        int next = found >= 0 ? found : -1 - found;
        stack.push(new Place(page, reverse ? next : next - 1));
    }

    private void push(Place place) {
        if (stack.size() == HEIGHT_MAX) {
            throw place.page.damaged("is more than " + HEIGHT_MAX + " levels below its root");
        }
        stack.push(place);
    }

    @Override
    public boolean next() {
        while (!stack.isEmpty()) {
            Place place = stack.element();
            place.index += step;
            if (place.index < 0 || place.index >= place.page.count()) {
                stack.pop();
            } else if (place.page.isLeaf()) {
                if (isInRange()) {
                    return true;
                }
                stack.clear();
            } else {
                Page child = version.pageOfScan(place.page.child(place.index));
                push(new Place(child, step < 0 ? child.count() : -1));
            }
        }
        return false;
    }

    private boolean isInRange() {
        return step < 0 ? key().compareTo(from) >= 0 : to == null || key().compareTo(to) < 0;
    }

    private Place place() {
        return stack.element();
    }

    /** Returns the page that contains the current row. */
    Page page() {
        return place().page;
    }

    /** Returns whether the value of the current row is a bucket. */
    boolean holdsBucket() {
        return page().holdsBucket(place().index);
    }

    @Override
    public Bytes key() {
        return page().key(place().index);
    }

    @Override
    public Bytes value() {
        return Objects.requireNonNull(page().value(place().index));
    }
}
