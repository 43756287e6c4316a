/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.store;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** File or directory in a v2 store. Changes with the store. Not thread-safe. */
@API(status = API.Status.STABLE)
public final class V2Node {
    /**
     * State of a node.
     *
     * @param createdIndex index of the creation
     * @param modifiedIndex index of the last change
     * @param expiryNanos time at which the node expires, in nanoseconds since 1970; 0 if it does not
     * @param value value of a file; empty for a directory
     * @param directory whether the node is a directory
     */
    public record State(long createdIndex, long modifiedIndex, long expiryNanos, Bytes value, boolean directory) {}

    private final @Nullable V2Node parent;
    private final String name;
    private final @Nullable Map<String, V2Node> children; // null for a file
    private final long createdIndex;
    private long modifiedIndex;
    private long expiryNanos;
    private Bytes value;

    V2Node(@Nullable V2Node parent, String name, State state) {
        this.parent = parent;
        this.name = name;
        this.children = state.directory() ? new HashMap<>(4) : null;
        this.createdIndex = state.createdIndex();
        this.modifiedIndex = state.modifiedIndex();
        this.expiryNanos = state.expiryNanos();
        this.value = state.value();
    }

    /**
     * Returns the path.
     *
     * @return {@linkplain ByteText raw text}; empty for the root
     */
    public String path() {
        List<String> names = new ArrayList<>();
        V2Node node = this;
        for (V2Node above = parent; above != null; above = above.parent) {
            names.add(node.name);
            node = above;
        }
        StringBuilder path = new StringBuilder();
        for (int i = names.size() - 1; i >= 0; i--) {
            path.append('/').append(names.get(i));
        }
        return path.toString();
    }

    /**
     * Returns whether the node is a directory.
     *
     * @return false for a file
     */
    public boolean isDirectory() {
        return children != null;
    }

    /**
     * Returns whether listings omit the node. They omit all nodes below it, too.
     *
     * @return whether the name begins with an underscore
     */
    public boolean isHidden() {
        return name.startsWith("_");
    }

    /**
     * Returns the nodes in a directory.
     *
     * @return the nodes by name in byte order; empty for a file
     */
    public List<V2Node> list() {
        Map<String, V2Node> nodes = children;
        return nodes == null
                ? List.of()
                : nodes.values().stream()
                        .sorted((one, other) -> one.name.compareTo(other.name))
                        .toList();
    }

    /**
     * Returns the name.
     *
     * @return the last part of the path, {@linkplain ByteText raw text}
     */
    public String name() {
        return name;
    }

    /** Returns the index of the creation. */
    public long createdIndex() {
        return createdIndex;
    }

    /** Returns the index of the last change. */
    public long modifiedIndex() {
        return modifiedIndex;
    }

    /**
     * Returns the time at which the node expires.
     *
     * @return nanoseconds since 1970; 0 if it does not expire
     */
    public long expiryNanos() {
        return expiryNanos;
    }

    /**
     * Returns the value.
     *
     * @return the value; empty for a directory
     */
    public Bytes value() {
        return value;
    }

    /**
     * Returns the directory that contains the node.
     *
     * @return the directory; null for the root
     */
    public @Nullable V2Node parent() {
        return parent;
    }

    @Nullable
    V2Node child(String childName) {
        Map<String, V2Node> nodes = children;
        return nodes == null ? null : nodes.get(childName);
    }

    boolean isEmpty() {
        Map<String, V2Node> nodes = children;
        return nodes == null || nodes.isEmpty();
    }

    /** Adds a node to this directory, in place of one of the same name. */
    V2Node add(String childName, State state) {
        Map<String, V2Node> nodes = children;
        if (nodes == null) {
            throw new IllegalStateException(path() + " is a file");
        }
        V2Node child = new V2Node(this, childName, state);
        nodes.put(childName, child);
        return child;
    }

    void removeFromParent() {
        V2Node above = parent;
        if (above != null && above.children != null) {
            above.children.remove(name, this);
        }
    }

    void write(Bytes newValue, long index) {
        value = newValue;
        modifiedIndex = index;
    }

    void expireAt(long nanos) {
        expiryNanos = nanos;
    }
}
