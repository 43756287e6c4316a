/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import org.jspecify.annotations.Nullable;

/**
 * One state of the tree. The instance that {@link TreeWriter} works on changes and is confined to the writer thread.
 * Copies never change and are thread-safe.
 *
 * <p>{@link #count} visits only the nodes at both ends of the range and uses the stored numbers for all nodes in
 * between. At an older revision, this works for every subtree in which no key was created or deleted since. In other
 * subtrees each key is checked. So the cost grows with the number of later changes, up to the cost of a scan.
 */
final class TreeView implements VersionIndex.View {
    Object root;
    long live; // number of live keys
    long newest; // last main revision at which a key was created or deleted
    VersionHistory history;

    TreeView(Object root, long live, long newest, VersionHistory history) {
        this.root = root;
        this.live = live;
        this.newest = newest;
        this.history = history;
    }

    TreeView copy() {
        return new TreeView(root, live, newest, history);
    }

    @Override
    public boolean find(Bytes key, long atMain, VersionIndex.Version into) {
        Object node = root;
        while (node instanceof InnerNode inner) {
            node = inner.child(inner.childOf(key));
        }
        byte[] page = (byte[]) node;
        int i = KeyPage.search(page, key);
        return i >= 0 && read(page, i, atMain, into);
    }

    /** Reads the version of a key at a revision; returns false if the key did not exist then. */
    private boolean read(byte[] page, int i, long atMain, VersionIndex.Version into) {
        KeyPage.readVersion(page, i, into);
        return into.main() <= atMain ? into.isLive() : history.find(into.previous(), atMain, into);
    }

    @Override
    public long count(KeyRange range, long atMain) {
        if (range.isSingle()) {
            return find(range.key(), atMain, new VersionIndex.Version()) ? 1 : 0;
        }
        if (range.isEmpty()) {
            return 0;
        }
        return new Count(atMain).countSubtree(root, live, newest, from(range), to(range));
    }

    @Override
    public void scan(KeyRange range, long atMain, VersionIndex.Visitor visitor) {
        if (range.isSingle()) {
            Bytes key = range.key();
            VersionIndex.Version version = new VersionIndex.Version();
            if (find(key, atMain, version)) {
                visitor.visit(key.sharedArray(), key.sharedOffset(), key.length(), version);
            }
        } else if (!range.isEmpty()) {
            new Scan(atMain, false, visitor).scanSubtree(root, from(range), to(range));
        }
    }

    @Override
    public void scanDeleted(long afterMain, VersionIndex.Visitor visitor) {
        new Scan(afterMain, true, visitor).scanSubtree(root, null, null);
    }

    /** Reads the version before a key's deletion; returns false unless the key was deleted after a revision. */
    private boolean readDeleted(byte[] page, int i, long afterMain, VersionIndex.Version into) {
        KeyPage.readVersion(page, i, into);
        return !into.isLive() && into.main() > afterMain && history.find(into.previous(), into.main() - 1, into);
    }

    /** Returns the first key of a range, or null if the range has no lower bound. */
    private static @Nullable Bytes from(KeyRange range) {
        return range.key().isEmpty() ? null : range.key();
    }

    /** Returns the exclusive end of a range, or null if the range has no upper bound. */
    private static @Nullable Bytes to(KeyRange range) {
        return range.isFromKey() ? null : range.end();
    }

    private static int first(byte[] page, @Nullable Bytes from) {
        return from == null ? 0 : KeyPage.rank(page, from);
    }

    private static int end(byte[] page, @Nullable Bytes to) {
        return to == null ? KeyPage.count(page) : KeyPage.rank(page, to);
    }

    private static int first(InnerNode inner, @Nullable Bytes from) {
        return from == null ? 0 : inner.childOf(from);
    }

    private static int last(InnerNode inner, @Nullable Bytes to) {
        return to == null ? inner.size() - 1 : inner.childOf(to);
    }

    /** Counts the live keys of a range. */
    private final class Count {
        private final long atMain;
        private final VersionIndex.Version version = new VersionIndex.Version();

        Count(long atMain) {
            this.atMain = atMain;
        }

        long countSubtree(Object node, long liveBelow, long newestBelow, @Nullable Bytes from, @Nullable Bytes to) {
            boolean unchanged = newestBelow <= atMain;
            if (unchanged && from == null && to == null) {
                return liveBelow;
            }
            if (node instanceof byte[] page) {
                return countPage(page, unchanged, first(page, from), end(page, to));
            }
            InnerNode inner = (InnerNode) node;
            int first = first(inner, from);
            int last = last(inner, to);
            long sum = 0;
            for (int i = first; i <= last; i++) {
                Bytes childFrom = i == first ? from : null;
                Bytes childTo = i == last ? to : null;
                sum += countSubtree(inner.child(i), inner.live(i), inner.newest(i), childFrom, childTo);
            }
            return sum;
        }

        private long countPage(byte[] page, boolean unchanged, int first, int end) {
            if (unchanged && KeyPage.tombstones(page) == 0) {
                return (long) end - first;
            }
            long sum = 0;
            for (int i = first; i < end; i++) {
                if (unchanged ? KeyPage.isLive(page, i) : wasLive(page, i)) {
                    sum++;
                }
            }
            return sum;
        }

        private boolean wasLive(byte[] page, int i) {
            KeyPage.readVersion(page, i, version);
            if (version.main() <= atMain || (version.isLive() && version.create() <= atMain)) {
                return version.isLive();
            }
            return history.find(version.previous(), atMain, version);
        }
    }

    /** Passes the live keys of a range to a visitor, or the keys that were deleted after the revision. */
    private final class Scan {
        private final long atMain;
        private final boolean deleted;
        private final VersionIndex.Visitor visitor;
        private final VersionIndex.Version version = new VersionIndex.Version();
        private byte[] key = new byte[128];

        Scan(long atMain, boolean deleted, VersionIndex.Visitor visitor) {
            this.deleted = deleted;
            this.atMain = atMain;
            this.visitor = visitor;
        }

        /** Returns false if the visitor has stopped the scan. */
        boolean scanSubtree(Object node, @Nullable Bytes from, @Nullable Bytes to) {
            if (node instanceof byte[] page) {
                return scanPage(page, first(page, from), end(page, to));
            }
            InnerNode inner = (InnerNode) node;
            int first = first(inner, from);
            int last = last(inner, to);
            for (int i = first; i <= last; i++) {
                // A busy lock leaves many deleted keys under its prefix, which each acquisition would visit.
                boolean empty = !deleted && inner.live(i) == 0 && inner.newest(i) <= atMain;
                if (!empty && !scanSubtree(inner.child(i), i == first ? from : null, i == last ? to : null)) {
                    return false;
                }
            }
            return true;
        }

        private boolean scanPage(byte[] page, int first, int end) {
            boolean hasPrefix = false;
            for (int i = first; i < end; i++) {
                if (deleted ? readDeleted(page, i, atMain, version) : read(page, i, atMain, version)) {
                    int length = KeyPage.keyLength(page, i);
                    if (length > key.length) {
                        key = new byte[Math.max(length, 2 * key.length)];
                        hasPrefix = false;
                    }
                    if (!hasPrefix) {
                        KeyPage.copyPrefix(page, key);
                        hasPrefix = true;
                    }
                    KeyPage.copySuffix(page, i, key);
                    if (!visitor.visit(key, 0, length, version)) {
                        return false;
                    }
                }
            }
            return true;
        }
    }
}
