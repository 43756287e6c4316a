/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.migrate.Differences.Kind;
import dev.quorate.migrate.MigrationReport.Omitted;
import dev.quorate.migrate.MigrationReport.Reason;
import dev.quorate.migrate.store.V2Node;
import dev.quorate.migrate.store.V2Store;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** Selects the nodes to migrate, in the order of a recursive listing, and notes the omitted ones. */
final class VisibleNodes {
    private final String prefix;
    private final TtlMode ttl;
    private final boolean withHidden;
    private final Differences differences;
    private final List<V2Node> selected = new ArrayList<>();
    private final List<Omitted> omitted = new ArrayList<>();

    /**
     * Creates the selection.
     *
     * @param prefix prefix of the keys to migrate, empty for all keys
     * @param ttl treatment of nodes with a TTL
     * @param withHidden whether to select the nodes that a listing omits
     * @param differences receives the keys that are outside the prefix, or that change
     */
    VisibleNodes(Bytes prefix, TtlMode ttl, boolean withHidden, Differences differences) {
        this.differences = differences;
        this.withHidden = withHidden;
        this.prefix = ByteText.raw(prefix);
        this.ttl = ttl;
    }

    /** Adds a directory and all nodes below it. */
    void add(V2Node directory) {
        Deque<V2Node> pending = new ArrayDeque<>(List.of(directory));
        while (!pending.isEmpty()) {
            V2Node node = pending.pop();
            List<V2Node> children = node.list();
            String key = node.path().substring(V2Store.KEYS.length());
            boolean wanted = node.isDirectory() ? overlaps(key + "/") : key.startsWith(prefix);
            if (!wanted) {
                noteOutside(node);
                continue;
            }
            if (node.isHidden() && !withHidden) {
                omit(Reason.HIDDEN, key);
                continue;
            }
            if (ttl == TtlMode.DROP && node.expiryNanos() != 0) {
                omit(Reason.TTL, key);
            } else {
                selected.add(node);
                if (!node.isDirectory()) {
                    noteChanges(node);
                }
                boolean marked = ttl == TtlMode.LEASE && Leases.closestWithTtl(node) != null;
                if (node.isDirectory() && children.isEmpty() && node != directory && !marked) {
                    omit(Reason.EMPTY_DIRECTORY, key);
                }
            }
            for (int i = children.size() - 1; i >= 0; i--) {
                pending.push(children.get(i));
            }
        }
    }

    private void noteOutside(V2Node top) {
        Deque<V2Node> pending = new ArrayDeque<>(List.of(top));
        while (!pending.isEmpty()) {
            V2Node node = pending.pop();
            pending.addAll(node.list());
            if (!node.isDirectory()) {
                differences.add(Kind.OUTSIDE, name(node));
            }
        }
    }

    private void noteChanges(V2Node file) {
        String name = name(file);
        if (ttl != TtlMode.LEASE && Leases.closestWithTtl(file) != null) {
            differences.add(Kind.PERMANENT, name);
        }
        if (!ByteText.encode(V2Store.KEYS + name).equals(file.path())
                || !ByteText.validUtf8(file.value()).equals(file.value())) {
            differences.add(Kind.REPLACED, name);
        }
    }

    private static String name(V2Node node) {
        return ByteText.validUtf8(node.path().substring(V2Store.KEYS.length())).toUtf8();
    }

    private boolean overlaps(String directory) {
        return directory.startsWith(prefix) || prefix.startsWith(directory);
    }

    private void omit(Reason reason, String key) {
        omitted.add(new Omitted(reason, ByteText.validUtf8(key).toUtf8()));
    }

    List<V2Node> selected() {
        return selected;
    }

    List<Omitted> omitted() {
        return omitted;
    }
}
