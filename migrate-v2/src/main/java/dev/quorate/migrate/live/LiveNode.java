/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import dev.quorate.api.bytes.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * Node in a response of the v2 API.
 *
 * @param key path of the node
 * @param value value of a file; null for a directory and in the event of a deletion
 * @param modifiedIndex index of the last change
 * @param ttlSeconds time that is left of its own TTL, or else of that of {@code directory}; 0 if it does not expire
 * @param directory as in {@link LiveTarget.Put}
 */
record LiveNode(Bytes key, @Nullable Bytes value, long modifiedIndex, long ttlSeconds, Bytes directory) {
    /** Returns whether listings omit the node. */
    boolean isHidden() {
        return key.toUtf8().contains("/_");
    }
}
