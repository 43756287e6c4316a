/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.api.bytes.Bytes;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** An immutable search tree, which random ranks keep balanced (a treap). The empty tree is null. */
record Tree(
        Bytes key,
        Bytes value,
        int rank,
        @Nullable Tree left,
        @Nullable Tree right) {
    private Tree with(@Nullable Tree newLeft, @Nullable Tree newRight) {
        return new Tree(key, value, rank, newLeft, newRight);
    }

    /** Returns the row with the key, or else the nearest one in a direction. With {@code strict}, it skips the key. */
    static @Nullable Tree nearest(@Nullable Tree root, Bytes key, boolean below, boolean strict) {
        Tree found = null;
        for (Tree node = root; node != null; ) {
            int order = below ? key.compareTo(node.key) : node.key.compareTo(key);
            boolean fits = order > 0 || (order == 0 && !strict);
            found = fits ? node : found;
            node = fits == below ? node.right : node.left;
        }
        return found;
    }

    static @Nullable Bytes get(@Nullable Tree root, Bytes key) {
        Tree node = nearest(root, key, false, false);
        return node != null && node.key.equals(key) ? node.value : null;
    }

    static Tree put(@Nullable Tree node, Bytes key, Bytes value) {
        if (node == null) {
            return new Tree(key, value, ThreadLocalRandom.current().nextInt(), null, null);
        } else if (key.compareTo(node.key) < 0) {
            Tree left = put(node.left, key, value);
            return left.rank > node.rank
                    ? left.with(left.left, node.with(left.right, node.right))
                    : node.with(left, node.right);
        } else if (key.compareTo(node.key) > 0) {
            Tree right = put(node.right, key, value);
            return right.rank > node.rank
                    ? right.with(node.with(node.left, right.left), right.right)
                    : node.with(node.left, right);
        }
        return new Tree(key, value, node.rank, node.left, node.right);
    }

    static @Nullable Tree remove(@Nullable Tree node, Bytes key) {
        if (node == null) {
            return null;
        } else if (key.equals(node.key)) {
            return join(node.left, node.right);
        }
        return key.compareTo(node.key) < 0
                ? node.with(remove(node.left, key), node.right)
                : node.with(node.left, remove(node.right, key));
    }

    private static @Nullable Tree join(@Nullable Tree left, @Nullable Tree right) {
        if (left == null || right == null) {
            return left == null ? right : left;
        }
        return left.rank > right.rank
                ? left.with(left.left, join(left.right, right))
                : right.with(join(left, right.left), right.right);
    }
}
