/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds a tree bottom-up from sorted rows and from unchanged pages of an earlier version of the tree.
 *
 * <p>Each level holds back at most two nodes: the current one and the full one before it. Memory is therefore limited
 * to two nodes per level. Rows at the end of a tree fill their pages completely, because most trees grow at the end.
 * Before an unchanged page, the last two nodes share their elements evenly, so that insertions do not cause a chain of
 * nearly empty pages.
 *
 * <p>A row that is larger than a page gets a leaf of its own, except in a snapshot. As in bbolt, a branch has at least
 * two children. Not thread-safe.
 */
final class TreeWriter {
    private final PageSink sink;
    private final int elementFlags;
    private final boolean packing;
    private final List<Level> levels = new ArrayList<>(); // leaves first
    private @Nullable Bytes last;

    /** Nodes of one level that are not written yet. */
    private static final class Level {
        private final int countMin;
        private Node current;
        private @Nullable Node full; // before the current node, which then has at least one element

        Level(Node first, int countMin) {
            this.current = first;
            this.countMin = countMin;
        }
    }

    /**
     * Creates an empty tree.
     *
     * @param sink receives its pages
     * @param elementFlags flags of its rows
     */
    TreeWriter(PageSink sink, int elementFlags) {
        this(sink, elementFlags, false);
    }

    private TreeWriter(PageSink sink, int elementFlags, boolean packing) {
        this.sink = sink;
        this.packing = packing;
        this.elementFlags = elementFlags;
        levels.add(new Level(newNode(0), 1));
    }

    /** Creates an empty tree for a snapshot: a leaf takes further pages if that avoids unused space. */
    static TreeWriter packing(PageSink sink) {
        return new TreeWriter(sink, 0, true);
    }

    private Node newNode(int height) {
        return height == 0 ? Node.leaf(sink.pageBytes(), elementFlags) : Node.branch(sink.pageBytes());
    }

    /** Returns whether the values of the rows are buckets. */
    boolean holdsBuckets() {
        return elementFlags == Layout.HOLDS_BUCKET;
    }

    /** Appends a row. Its key must be greater than all previous ones. */
    void add(Bytes key, Bytes value) {
        if (key.length() > Layout.KEY_BYTES_MAX) {
            throw new SnapshotException(
                    "a key of " + key.length() + " bytes is too long: the format takes " + Layout.KEY_BYTES_MAX, null);
        }
        checkOrder(key);
        nodeFor(0, key.length(), value.length()).addRow(key, value);
    }

    private void checkOrder(Bytes key) {
        if (last != null && last.compareTo(key) >= 0) {
            throw new IllegalStateException("row " + key + " is not greater than row " + last);
        }
        last = key;
    }

    /** Returns the current node of a level if the element fits, or else a new one. */
    private Node nodeFor(int height, int keyLength, int valueLength) {
        while (height >= levels.size()) {
            levels.add(new Level(newNode(levels.size()), 2));
        }
        Level level = levels.get(height);
        boolean packs = packing && height == 0 && level.current.shouldPack(keyLength, valueLength);
        if (level.current.count() >= level.countMin && !level.current.fits(keyLength, valueLength) && !packs) {
            Node spare = level.full;
            if (spare == null) {
                spare = newNode(height);
            } else {
                write(height, spare);
            }
            level.full = level.current;
            level.current = spare;
        }
        return level.current;
    }

    private void addChild(int height, Bytes key, long page) {
        nodeFor(height, key.length(), 0).addChild(key, page);
    }

    private void write(int height, Node node) {
        Bytes first = node.firstKey();
        long page = sink.append(node);
        node.clear();
        addChild(height + 1, first, page);
    }

    /**
     * Returns whether an unchanged page can follow. Otherwise, the caller must add the content of that page instead,
     * which fills the last node.
     *
     * @param height level of the page; 0 for a leaf
     */
    boolean canAttach(int height) {
        for (int i = 0; i <= height && i < levels.size(); i++) {
            Level level = levels.get(i);
            Node current = level.current;
            if (level.full == null
                    && current.count() > 0
                    && (current.size() < sink.pageBytes() / 4 || current.count() < level.countMin)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Appends an unchanged page with everything below it.
     *
     * @param height level of the page; 0 for a leaf
     * @param key its first key, greater than all previous ones
     */
    void attach(int height, Bytes key, long page) {
        checkOrder(key);
        for (int i = 0; i <= height && i < levels.size(); i++) {
            writeLevel(i, sink.pageBytes() / 2);
        }
        addChild(height + 1, key, page);
    }

    /** Writes the nodes of a level, the last one with at least this size if there are enough elements. */
    private void writeLevel(int height, int bytesMin) {
        Level level = levels.get(height);
        Node full = level.full;
        if (full != null) {
            full.moveTail(level.current, bytesMin, level.countMin);
            level.full = null;
            if (full.count() > 0) {
                write(height, full);
            }
        }
        if (level.current.count() > 0) {
            write(height, level.current);
        }
    }

    /**
     * Writes the remaining pages.
     *
     * @return the root page
     */
    long finish() {
        for (int height = 0; ; height++) {
            Level level = levels.get(height);
            if (level.full == null && height == levels.size() - 1) {
                return height > 0 && level.current.count() == 1
                        ? level.current.firstChild()
                        : sink.append(level.current);
            }
            writeLevel(height, 0);
        }
    }

    /**
     * Writes the remaining pages, or none if the only leaf is small enough to be stored with its bucket, as in bbolt.
     *
     * @return the value of the bucket in the root tree
     */
    Bytes finishBucket(long sequence) {
        Node leaf = levels.get(0).current;
        boolean inline = levels.size() == 1 && levels.get(0).full == null && leaf.size() <= sink.pageBytes() / 4;
        byte[] value = new byte[Layout.BUCKET_HEADER_BYTES + (inline ? leaf.size() : 0)];
        if (inline) {
            leaf.write(0, 0, value, Layout.BUCKET_HEADER_BYTES);
        } else {
            Layout.writeLong(value, 0, finish());
        }
        Layout.writeLong(value, 8, sequence);
        return Bytes.wrap(value);
    }
}
