/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyValue;
import java.util.Iterator;
import java.util.stream.IntStream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Immutable key-value pairs in the order of their keys, as a weight-balanced tree. A change copies one path and shares
 * all other nodes, so it takes logarithmic time.
 */
@API(status = API.Status.INTERNAL)
public final class KeyTree implements Iterable<KeyValue> {
    static final KeyTree EMPTY = new KeyTree(null);

    /** Largest ratio of the weights of two siblings. */
    private static final int DELTA = 3;

    /** Ratio of an inner to an outer grandchild from which a rotation is double. */
    private static final int GAMMA = 2;

    private final @Nullable Node root;

    private static final class Node {
        final @Nullable Node left;
        final KeyValue pair;
        final @Nullable Node right;
        final int weight;

        Node(@Nullable Node left, KeyValue pair, @Nullable Node right) {
            this.left = left;
            this.pair = pair;
            this.right = right;
            this.weight = weight(left) + weight(right);
        }
    }

    private KeyTree(@Nullable Node root) {
        this.root = root;
    }

    /** Returns the number of keys. */
    public int size() {
        return weight(root) - 1;
    }

    /** Returns the pair of a key, or null. */
    public @Nullable KeyValue get(Bytes key) {
        Node node = root;
        while (node != null) {
            int order = key.compareTo(node.pair.key());
            if (order == 0) {
                return node.pair;
            }
            node = order < 0 ? node.left : node.right;
        }
        return null;
    }

    /** Returns the number of keys below a key, which need not exist. */
    public int countBelow(Bytes key) {
        int count = 0;
        for (Node node = root; node != null; ) {
            boolean below = node.pair.key().compareTo(key) < 0;
            count += below ? weight(node.left) : 0;
            node = below ? node.right : node.left;
        }
        return count;
    }

    /** Returns the pair at a position in the order of the keys. */
    public KeyValue at(int index) {
        Node node = root;
        int remaining = index;
        while (node != null) {
            int before = weight(node.left) - 1;
            if (remaining == before) {
                return node.pair;
            } else if (remaining < before) {
                node = node.left;
            } else {
                remaining -= before + 1;
                node = node.right;
            }
        }
        throw new IndexOutOfBoundsException(index);
    }

    @Override
    public Iterator<KeyValue> iterator() {
        return IntStream.range(0, size()).mapToObj(this::at).iterator();
    }

    /** Returns the tree after a change. It copies key and value, which share the array of a whole response. */
    KeyTree apply(Event event) {
        KeyValue kv = event.kv();
        if (event.type() == EventType.DELETE) {
            return new KeyTree(remove(root, kv.key()));
        }
        return new KeyTree(put(
                root,
                new KeyValue(
                        kv.key().compact(),
                        kv.createRevision(),
                        kv.modRevision(),
                        kv.version(),
                        kv.value().compact(),
                        kv.lease())));
    }

    int height() {
        return height(root);
    }

    private static int height(@Nullable Node node) {
        return node == null ? 0 : 1 + Math.max(height(node.left), height(node.right));
    }

    private static int weight(@Nullable Node node) {
        return node == null ? 1 : node.weight;
    }

    private static Node put(@Nullable Node node, KeyValue pair) {
        if (node == null) {
            return new Node(null, pair, null);
        }
        int order = pair.key().compareTo(node.pair.key());
        if (order == 0) {
            return new Node(node.left, pair, node.right);
        }
        return order < 0
                ? balance(put(node.left, pair), node.pair, node.right)
                : balance(node.left, node.pair, put(node.right, pair));
    }

    private static @Nullable Node remove(@Nullable Node node, Bytes key) {
        if (node == null) {
            return null;
        }
        int order = key.compareTo(node.pair.key());
        if (order != 0) {
            return order < 0
                    ? balance(remove(node.left, key), node.pair, node.right)
                    : balance(node.left, node.pair, remove(node.right, key));
        }
        Node next = node.right;
        if (next == null) {
            return node.left;
        }
        while (next.left != null) {
            next = next.left;
        }
        return balance(node.left, next.pair, remove(node.right, next.pair.key()));
    }

    private static Node balance(@Nullable Node left, KeyValue pair, @Nullable Node right) {
        if (right != null && right.weight > (long) DELTA * weight(left)) {
            Node inner = right.left;
            return inner == null || inner.weight < (long) GAMMA * weight(right.right)
                    ? new Node(new Node(left, pair, inner), right.pair, right.right)
                    : new Node(
                            new Node(left, pair, inner.left),
                            inner.pair,
                            new Node(inner.right, right.pair, right.right));
        }
        if (left != null && left.weight > (long) DELTA * weight(right)) {
            Node inner = left.right;
            return inner == null || inner.weight < (long) GAMMA * weight(left.left)
                    ? new Node(left.left, left.pair, new Node(inner, pair, right))
                    : new Node(
                            new Node(left.left, left.pair, inner.left), inner.pair, new Node(inner.right, pair, right));
        }
        return new Node(left, pair, right);
    }
}
