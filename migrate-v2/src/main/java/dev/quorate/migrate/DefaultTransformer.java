/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.model.KeyValue;
import dev.quorate.migrate.store.V2Node;
import dev.quorate.migrate.store.V2Store;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Converts each file to the key with the same path. The indexes become the revisions.
 *
 * @param lease returns the lease of a node; 0 for none
 */
record DefaultTransformer(ToLongFunction<V2Node> lease) implements Transformer {
    private static final long UNKNOWN_VERSION = 1;

    @Override
    public void transform(Iterable<V2Node> nodes, Consumer<KeyValue> keys) {
        List<V2Node> files = new ArrayList<>();
        nodes.forEach(node -> {
            if (!node.isDirectory()) {
                files.add(node);
            }
        });
        files.sort(Comparator.comparingLong(V2Node::modifiedIndex)); // the order of the rows in the store
        for (V2Node file : files) {
            keys.accept(new KeyValue(
                    ByteText.validUtf8(file.path().substring(V2Store.KEYS.length())),
                    file.createdIndex(),
                    file.modifiedIndex(),
                    UNKNOWN_VERSION,
                    ByteText.validUtf8(file.value()),
                    lease.applyAsLong(file)));
        }
    }
}
