/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.auth;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import org.jspecify.annotations.Nullable;

/**
 * Key ranges that a user may access, as an interval tree.
 *
 * <p>All members of a cluster must give the same answer when they apply a transaction. For an empty range, etcd's
 * answer depends on the shape of its tree. Therefore this is the same red-black tree, from "Introduction to Algorithms"
 * by Cormen et al., third edition, chapters 13 and 14.3, and it has to be filled in the same order.
 *
 * <p>Thread-safe after the last {@link #add}. Source: etcd v3.7.1, {@code pkg/adt/interval_tree.go} and
 * {@code server/auth/range_perm_cache.go}.
 */
final class PermittedRanges {
    /** End of an unbounded range; greater than any key. */
    private static final Bytes OPEN = Bytes.EMPTY;

    private @Nullable Node root;

    private static final class Node {
        private final Interval range;
        private Bytes maxEnd;
        private boolean red = true;
        private @Nullable Node parent;
        private @Nullable Node left;
        private @Nullable Node right;

        Node(Interval range, @Nullable Node parent) {
            this.range = range;
            this.maxEnd = range.end;
            this.parent = parent;
        }

        @Nullable
        Node child(boolean onLeft) {
            return onLeft ? left : right;
        }

        void setChild(boolean onLeft, @Nullable Node child) {
            if (onLeft) {
                left = child;
            } else {
                right = child;
            }
            if (child != null) {
                child.parent = this;
            }
        }
    }

    private record Interval(Bytes start, Bytes end) {
        static Interval of(KeyRange range) {
            if (range.isSingle()) {
                return new Interval(range.key(), range.key().concat(KeyRange.FROM_KEY)); // up to the next possible key
            }
            return new Interval(range.key(), range.isFromKey() ? OPEN : range.end());
        }

        /** Returns 0 if the intervals overlap, less than 0 if this one is before the other, greater than 0 if after. */
        int compareTo(Interval other) {
            if (compare(start, other.start) < 0 && compare(end, other.start) <= 0) {
                return -1;
            }
            return compare(start, other.end) >= 0 ? 1 : 0;
        }
    }

    private static int compare(Bytes one, Bytes other) {
        if (one.isEmpty() || other.isEmpty()) {
            return Boolean.compare(one.isEmpty(), other.isEmpty());
        }
        return one.compareTo(other);
    }

    /** Adds a range. */
    void add(KeyRange range) {
        Interval interval = Interval.of(range);
        Node parent = null;
        boolean onLeft = false;
        for (Node node = root; node != null; node = node.child(onLeft)) {
            parent = node;
            int order = compare(interval.start, node.range.start);
            onLeft = order < 0 || (order == 0 && compare(interval.end, node.range.end) < 0);
        }
        Node added = new Node(interval, parent);
        if (parent == null) {
            root = added;
        } else {
            parent.setChild(onLeft, added);
            updateMaxEnd(parent);
        }
        balance(added);
    }

    private static void updateMaxEnd(@Nullable Node changed) {
        for (Node node = changed; node != null; node = node.parent) {
            Bytes maxEnd = max(max(node.range.end, node.left), node.right);
            if (maxEnd.equals(node.maxEnd)) {
                return;
            }
            node.maxEnd = maxEnd;
        }
    }

    private static Bytes max(Bytes end, @Nullable Node child) {
        return child != null && compare(child.maxEnd, end) > 0 ? child.maxEnd : end;
    }

    private void balance(Node added) {
        Node node = added;
        for (Node parent = node.parent; parent != null && parent.red; parent = node.parent) {
            Node grandparent = parent.parent;
            if (grandparent == null) {
                break; // the root, which becomes black
            }
            boolean onLeft = parent == grandparent.left;
            Node uncle = grandparent.child(!onLeft);
            if (uncle != null && uncle.red) {
                parent.red = false;
                uncle.red = false;
                grandparent.red = true;
                node = grandparent;
                continue;
            }
            if (node == parent.child(!onLeft)) {
                rotate(parent, onLeft);
                Node lowered = parent;
                parent = node;
                node = lowered;
            }
            parent.red = false;
            grandparent.red = true;
            rotate(grandparent, !onLeft);
        }
        if (root != null) {
            root.red = false;
        }
    }

    /** Rotates the subtree of a node: its child on the opposite side becomes its parent. */
    private void rotate(Node node, boolean toLeft) {
        Node child = node.child(!toLeft);
        if (child == null) {
            return;
        }
        Node parent = node.parent;
        node.setChild(!toLeft, child.child(toLeft));
        if (parent == null) {
            root = child;
            child.parent = null;
        } else {
            parent.setChild(node == parent.left, child);
        }
        child.setChild(toLeft, node);
        updateMaxEnd(node);
        updateMaxEnd(child);
    }

    /**
     * Returns whether the union of all ranges contains a range.
     *
     * @param wanted a single key or a range, which can be empty
     */
    boolean contain(KeyRange wanted) {
        Interval interval = Interval.of(wanted);
        if (wanted.isSingle()) {
            Node node = root;
            while (node != null && interval.compareTo(node.range) != 0) {
                boolean onLeft = node.left != null && compare(node.left.maxEnd, interval.start) > 0;
                node = node.child(onLeft);
            }
            return node != null;
        }
        Union union = new Union();
        collect(root, interval, union);
        return union.contains(interval);
    }

    /** Adds the ranges that overlap with a range to a union, in ascending order. */
    private static void collect(@Nullable Node node, Interval wanted, Union union) {
        if (node == null) {
            return;
        }
        int order = wanted.compareTo(node.range);
        if (order < 0) {
            collect(node.left, wanted, union);
        } else if (order == 0 || new Interval(node.range.start, node.maxEnd).compareTo(wanted) == 0) {
            collect(node.left, wanted, union);
            if (order == 0) {
                union.add(node.range);
            }
            collect(node.right, wanted, union);
        }
    }

    /** Union of ranges in ascending order. */
    private static final class Union {
        private @Nullable Bytes start;
        private Bytes end = OPEN;
        private boolean interrupted;

        void add(Interval range) {
            if (start == null) {
                start = range.start;
                end = range.end;
            } else if (compare(end, range.start) < 0) {
                interrupted = true;
            } else if (compare(range.end, end) > 0) {
                end = range.end;
            }
        }

        boolean contains(Interval wanted) {
            return start != null && !interrupted && compare(end, wanted.end) >= 0 && compare(start, wanted.start) <= 0;
        }
    }
}
