/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.api.model.KeyValue;
import dev.quorate.migrate.store.V2Node;
import java.io.IOException;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/** Converts nodes of the v2 store to keys of the v3 store. Called by one thread. */
@API(status = API.Status.STABLE)
public interface Transformer {
    /**
     * Converts nodes.
     *
     * @param nodes directories and files, each directory before its content, by name
     * @param keys receives the keys with their revisions
     * @throws IOException if the conversion fails
     */
    void transform(Iterable<V2Node> nodes, Consumer<KeyValue> keys) throws IOException;
}
