/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static java.util.Objects.requireNonNull;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Model of etcd's v2 store. Time does not pass: a node expires when a test says so. Not thread-safe. */
final class V2Tree {
    final NavigableMap<String, Node> nodes = new TreeMap<>();
    long index;

    /** A file, or a directory if the value is null. A TTL of 0 is none. */
    record Node(@Nullable String value, long ttl, long modified) {}

    /** A write, named after the action of its event. The action {@code refresh} only sets a TTL, and has no event. */
    record Change(String action, String path, @Nullable String value, long ttl) {}

    V2Tree(long index) {
        this.index = index;
    }

    /** Returns whether the store accepts the change. */
    boolean apply(Change change) {
        String path = change.path();
        Node old = nodes.get(path);
        boolean isFile = old != null && old.value() != null;
        boolean accepted = switch (change.action()) {
            case "set" -> (old == null || isFile) && !isBelowFile(path);
            case "update" -> old != null && isFile == (change.value() != null);
            case "compareAndDelete" -> isFile;
            default -> old != null;
        };
        if (!accepted) {
            return false;
        }
        index++;
        switch (change.action()) {
            case "set", "update" -> {
                for (String above = parent(path); !above.isEmpty(); above = parent(above)) {
                    nodes.putIfAbsent(above, new Node(null, 0, index));
                }
                nodes.put(path, new Node(change.value(), change.ttl(), index));
            }
            case "refresh" -> nodes.put(path, new Node(requireNonNull(old).value(), change.ttl(), index));
            default -> {
                nodes.remove(path);
                below(path).clear();
            }
        }
        return true;
    }

    static String parent(String path) {
        return path.substring(0, path.lastIndexOf('/'));
    }

    Map<String, Node> below(String path) {
        return nodes.subMap(path + "/", path + "0");
    }

    private boolean isBelowFile(String path) {
        String above = parent(path);
        return !above.isEmpty()
                && ((nodes.containsKey(above) && nodes.get(above).value() != null) || isBelowFile(above));
    }

    /** Returns the time until a node or a directory above it expires; 0 if none does. */
    long ttl(String path) {
        if (path.isEmpty()) {
            return 0;
        }
        long own = requireNonNull(nodes.get(path)).ttl();
        long above = ttl(parent(path));
        return own == 0 || above == 0 ? own + above : Math.min(own, above);
    }

    /** Returns the TTL of a node, or else of the closest directory above it that has one; 0 if none does. */
    long closestTtl(String path) {
        long own = path.isEmpty() ? 0 : requireNonNull(nodes.get(path)).ttl();
        return own > 0 || path.isEmpty() ? own : closestTtl(parent(path));
    }

    /** Returns the values that a copy must have. */
    Map<String, String> files(String prefix, String ttlMode) {
        Map<String, String> files = new TreeMap<>();
        nodes.forEach((path, node) -> {
            boolean dropped = ttlMode.equals("drop") && ttl(path) > 0;
            if (node.value() != null && path.startsWith(prefix) && !path.contains("/_") && !dropped) {
                files.put(path, node.value());
            }
        });
        return files;
    }
}
