/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import java.time.Instant;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * File or directory. Immutable.
 *
 * @param key path of the node; {@code /} for the root
 * @param value content of a file; null for directories, and for nodes that were deleted
 * @param expiration time at which the node is deleted; null for none
 * @param nodes children of a directory that were read, in the order of their paths; without hidden ones
 * @param modifiedIndex revision of the last change; 0 for the root
 * @param createdIndex revision of the creation, or of the last {@code set} of a file; 0 for the root
 */
@API(status = API.Status.INTERNAL)
public record Node(
        String key,
        boolean directory,
        @Nullable Bytes value,
        @Nullable Instant expiration,
        List<Node> nodes,
        long modifiedIndex,
        long createdIndex) {
    /** Copies the list. */
    public Node {
        nodes = List.copyOf(nodes);
    }

    /** Returns a copy with another modified index. */
    Node changedAt(long revision) {
        return new Node(key, directory, value, expiration, nodes, revision, createdIndex);
    }

    /** Returns a deleted node, which has no content any more. */
    static Node deleted(NodePath path, boolean directory, long revision, long createdIndex) {
        return new Node(path.text(), directory, null, null, List.of(), revision, createdIndex);
    }
}
