/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.mvcc.index.VersionIndex.Version;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Changes the tree, one key at a time. Confined to the writer thread.
 *
 * <p>A change descends from the root to a page and returns upwards. Each level returns the node that replaces the old
 * one: the same node if it was changed in place, a copy, or {@link SiblingNodes} after a split, a merge or the removal
 * of the last key.
 */
final class TreeWriter {
    /** Memory of a page beside its content: the array header, and its place in an inner node. */
    private static final int PAGE_BYTES = 64;

    private final TreeLimits limits;
    private final TreeView tree;
    private final VersionHistoryWriter history;
    private final Version old = new Version();
    private final byte[] encoded = new byte[VersionCodec.LENGTH_MAX];
    private long epoch = 1;
    private long sizeBytes; // of the pages, and the reserve for long keys

    // The current change and its effects so far.
    private Bytes key = Bytes.EMPTY;
    private @Nullable Change change; // null: remove the key if it is a tombstone
    private long main;
    private long liveDelta; // change of the number of live keys
    private boolean changed;

    /** Data of a put or a deletion. */
    private static final class Change {
        long sub;
        long create;
        long version;
    }

    private final Change reusedChange = new Change();

    TreeWriter(TreeLimits limits, VersionHistoryWriter history) {
        this.limits = limits;
        this.history = history;
        tree = new TreeView(emptyPage(), 0, 0, history.versions());
    }

    private byte[] emptyPage() {
        return KeyPage.fill(epoch, new PageEntries(0), 0, 0);
    }

    /** Returns the current state. */
    TreeView tree() {
        return tree;
    }

    /** Returns an immutable view of the current state, and starts a new epoch. */
    TreeView publish() {
        epoch++;
        return tree.copy();
    }

    /** Replaces the empty tree by one with the given pages. */
    void restore(SiblingNodes pages, long reserveBytes) {
        sizeBytes = sizeOf(pages) + reserveBytes;
        SiblingNodes level = pages;
        while (level.size() > 1) {
            level = InnerNode.parentsOf(epoch, limits, level);
        }
        if (level.size() == 1) {
            tree.root = level.node(0);
            tree.live = level.live(0);
            tree.newest = level.newest(0);
        }
        tree.history = history.versions();
    }

    /** Adds a version of a key. Returns false if it is a tombstone of an unknown key. */
    boolean put(Bytes newKey, long newMain, long sub, long create, long version) {
        reusedChange.sub = sub;
        reusedChange.create = create;
        reusedChange.version = version;
        change = reusedChange;
        apply(newKey, newMain);
        return changed;
    }

    /** Drops old versions that reads at {@code atMain} and later do not need. */
    void compactHistory(long atMain) {
        history.compact(atMain);
        tree.history = history.versions();
    }

    /** Removes a key if its newest version is a tombstone at {@code atMain} or earlier. */
    void remove(Bytes oldKey, long atMain) {
        change = null;
        apply(oldKey, atMain);
    }

    private void apply(Bytes newKey, long newMain) {
        key = newKey;
        main = newMain;
        liveDelta = 0;
        changed = false;
        Object root = edit(tree.root, tree.newest);
        while (root instanceof SiblingNodes nodes) {
            root = nodes.size() == 0 ? emptyPage() : single(InnerNode.parentsOf(epoch, limits, nodes));
        }
        while (root instanceof InnerNode inner && inner.size() == 1) {
            root = inner.child(0);
        }
        tree.root = root;
        tree.history = history.versions();
        if (liveDelta != 0) {
            tree.live += liveDelta;
            tree.newest = main;
        }
        key = Bytes.EMPTY;
    }

    /** Applies the change below a node and returns the replacement of the node. */
    @SuppressWarnings("ReferenceEquality") // a node that has not changed is the same object
    private Object edit(Object node, long newest) {
        if (node instanceof byte[] page) {
            long before = sizeOf(page);
            Object next = change == null ? remove(page) : put(page, change, newest);
            sizeBytes += sizeOf(next) - before;
            return next;
        }
        InnerNode inner = (InnerNode) node;
        int i = inner.childOf(key);
        Object child = inner.child(i);
        Object next = edit(child, inner.newest(i));
        if (!changed || (next == child && liveDelta == 0 && change != null)) {
            return inner;
        }
        inner = inner.writable(epoch);
        if (liveDelta != 0) {
            inner.addLive(i, liveDelta, main);
        }
        if (next instanceof SiblingNodes nodes) {
            return single(inner.replace(limits, i, i + 1, nodes));
        }
        inner.setChild(i, next);
        return change == null ? merge(inner, i) : inner;
    }

    /** Returns the memory of a page or of several. Only an empty tree has an empty page, which is not counted. */
    static long sizeOf(Object pages) {
        if (pages instanceof byte[] page) {
            return KeyPage.count(page) == 0 ? 0 : (long) PAGE_BYTES + page.length;
        }
        SiblingNodes nodes = (SiblingNodes) pages;
        long sum = 0;
        for (int i = 0; i < nodes.size(); i++) {
            sum += sizeOf(nodes.node(i));
        }
        return sum;
    }

    long sizeBytes() {
        return sizeBytes;
    }

    private static Object single(SiblingNodes nodes) {
        return nodes.size() == 1 ? nodes.node(0) : nodes;
    }

    private Object put(byte[] page, Change put, long newest) {
        int i = KeyPage.search(page, key);
        if (i < 0) {
            return put.version == 0 ? page : insert(page, -1 - i, put, newest);
        }
        changed = true;
        KeyPage.readVersion(page, i, old);
        long previous = old.main() == main ? old.previous() : history.add(old, main);
        int length = VersionCodec.write(encoded, main, put.sub, put.create, put.version, previous);
        liveDelta = (put.version == 0 ? 0L : 1L) - (old.isLive() ? 1L : 0L);
        int growth = length - KeyPage.valueLength(page, i);
        if (growth > 0 && KeyPage.size(page) + growth > limits.pageBytesMax()) {
            PageEntries entries = new PageEntries(KeyPage.count(page)).addAll(page);
            entries.setValue(i, Arrays.copyOf(encoded, length));
            SiblingNodes nodes = new SiblingNodes(2);
            split(entries, 0, entries.size(), newest, nodes);
            return single(nodes);
        }
        byte[] target = KeyPage.writable(page, epoch, growth);
        KeyPage.setValue(target, i, encoded, length);
        KeyPage.addTombstones(target, (int) -liveDelta);
        return target;
    }

    private Object insert(byte[] page, int i, Change put, long newest) {
        changed = true;
        liveDelta = 1;
        sizeBytes += IndexSize.reserveFor(key.length());
        int length = VersionCodec.write(encoded, main, put.sub, put.create, put.version, 0);
        if (KeyPage.fitsPrefix(page, key)) {
            int growth = KeyPage.growth(page, key.length(), length);
            if (KeyPage.size(page) + growth <= limits.pageBytesMax()) {
                byte[] target = KeyPage.writable(page, epoch, growth);
                KeyPage.insert(target, i, key, encoded, length);
                return target;
            }
        }
        int count = KeyPage.count(page) + 1;
        PageEntries entries = new PageEntries(count).addAll(page);
        entries.add(i, key.toArray(), Arrays.copyOf(encoded, length));
        SiblingNodes nodes = new SiblingNodes(2);
        if ((i > 0 && i < count - 1) || entries.pageSize(0, count) <= limits.pageBytesMax()) {
            split(entries, 0, count, newest, nodes);
        } else {
            // A key at either end of a full page starts a new page. So keys inserted in order fill their pages.
            int middle = i == 0 ? Math.min(1, count - 1) : i;
            split(entries, 0, middle, newest, nodes);
            split(entries, middle, count, newest, nodes);
        }
        return single(nodes);
    }

    /** Creates pages from some entries: one if they fit, else one or more from each half. */
    private void split(PageEntries entries, int from, int to, long newest, SiblingNodes into) {
        if (to - from > 1 && entries.pageSize(from, to) > limits.pageBytesMax()) {
            int middle = entries.middle(from, to);
            split(entries, from, middle, newest, into);
            split(entries, middle, to, newest, into);
        } else if (from < to) {
            byte[] page = KeyPage.fill(epoch, entries, from, to);
            byte[] separator = from == 0 ? page : entries.separator(from);
            into.add(separator, page, to - from - KeyPage.tombstones(page), liveDelta == 0 ? newest : main);
        }
    }

    private Object remove(byte[] page) {
        int i = KeyPage.search(page, key);
        if (i < 0) {
            return page;
        }
        KeyPage.readVersion(page, i, old);
        if (old.isLive() || old.main() > main) {
            return page;
        }
        changed = true;
        sizeBytes -= IndexSize.reserveFor(key.length());
        if (KeyPage.count(page) == 1) {
            return new SiblingNodes(0);
        }
        byte[] target = KeyPage.writable(page, epoch, 0);
        KeyPage.remove(target, i);
        KeyPage.addTombstones(target, -1);
        return target;
    }

    /** Merges a small child with a neighbour, if the merged node has space left for insertions. */
    private Object merge(InnerNode inner, int i) {
        if (inner.size() == 1) {
            return inner;
        }
        int left = Math.max(0, i - 1);
        Object one = inner.child(left);
        Object other = inner.child(left + 1);
        SiblingNodes merged = null;
        if (one instanceof InnerNode leftNode && other instanceof InnerNode rightNode) {
            boolean small = ((InnerNode) inner.child(i)).size() < limits.childrenMin();
            if (small && leftNode.size() + rightNode.size() <= limits.mergedChildrenMax()) {
                byte[] separator = KeyPage.key(inner.separators(), left);
                merged = InnerNode.merge(epoch, limits, leftNode, separator, rightNode);
            }
        } else if (one instanceof byte[] leftPage && other instanceof byte[] rightPage) {
            boolean small = KeyPage.size((byte[]) inner.child(i)) < limits.pageBytesMin();
            int bytesMax = limits.mergedPageBytesMax();
            if (small && KeyPage.size(leftPage) + KeyPage.size(rightPage) <= bytesMax) {
                long newest = Math.max(inner.newest(left), inner.newest(left + 1));
                merged = merge(leftPage, rightPage, newest, bytesMax);
            }
        }
        return merged == null ? inner : single(inner.replace(limits, left, left + 2, merged));
    }

    private @Nullable SiblingNodes merge(byte[] left, byte[] right, long newest, int bytesMax) {
        int count = KeyPage.count(left) + KeyPage.count(right);
        PageEntries entries = new PageEntries(count).addAll(left).addAll(right);
        if (entries.pageSize(0, count) > bytesMax) {
            return null;
        }
        SiblingNodes nodes = new SiblingNodes(2);
        split(entries, 0, count, newest, nodes);
        sizeBytes += sizeOf(nodes) - sizeOf(left) - sizeOf(right);
        return nodes;
    }
}
