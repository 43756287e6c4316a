/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.V2Layout;
import dev.quorate.migrate.store.V2Node;
import dev.quorate.migrate.store.V2Store;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Converts each file to the key with the same path, and each directory with a lease to its marker. The indexes become
 * the revisions.
 *
 * @param lease returns the lease of a node; 0 for none
 */
record DefaultTransformer(ToLongFunction<V2Node> lease) implements Transformer {
    private static final long UNKNOWN_VERSION = 1;

    @Override
    public void transform(Iterable<V2Node> nodes, Consumer<KeyValue> keys) {
        List<V2Node> stored = new ArrayList<>();
        nodes.forEach(node -> {
            if (!node.isDirectory() || lease.applyAsLong(node) != 0) {
                stored.add(node);
            }
        });
        stored.sort(Comparator.comparingLong(V2Node::modifiedIndex)); // the order of the rows in the store
        for (V2Node node : stored) {
            String path = node.path().substring(V2Store.KEYS.length());
            keys.accept(new KeyValue(
                    node.isDirectory() ? V2Layout.marker(ByteText.validUtf8(path + "/")) : ByteText.validUtf8(path),
                    node.createdIndex(),
                    node.modifiedIndex(),
                    UNKNOWN_VERSION,
                    node.isDirectory() && node.expiryNanos() != 0
                            ? V2Layout.migratedTtl(TimeUnit.NANOSECONDS.toMillis(node.expiryNanos()))
                            : ByteText.validUtf8(node.value()),
                    lease.applyAsLong(node)));
        }
    }
}
