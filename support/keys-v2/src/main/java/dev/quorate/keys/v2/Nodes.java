/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.LosslessUtf8;
import dev.quorate.api.model.KeyValue;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts keys to nodes. */
final class Nodes {
    private Nodes() {}

    /** Returns a file whose lease, if it has one, was granted for a v2 client. */
    static Node file(KeyValue file, long replaced) {
        return file(
                file,
                replaced,
                NodeLeases.isOfFile(file.lease())
                        ? Map.of(file.lease(), NodeLeases.expiration(file.lease()))
                        : Map.of());
    }

    static Node file(KeyValue file, long replaced, Map<Long, Instant> expirations) {
        return new Node(
                LosslessUtf8.decode(file.key()),
                false,
                file.value(),
                expirations.get(file.lease()),
                List.of(),
                file.modRevision(),
                createdIndex(file, replaced));
    }

    /** Returns a file that was just written. */
    static Node written(NodePath path, Bytes value, long lease, long revision, long createdIndex) {
        return file(new KeyValue(path.file(), createdIndex, revision, 1, value, lease), 0);
    }

    /** In v2, a {@code set} creates a file anew. In v3 a put keeps the create revision. */
    static long createdIndex(KeyValue file, long replaced) {
        return replaced <= file.modRevision() ? Math.max(file.createRevision(), replaced) : file.createRevision();
    }

    /** Returns a directory. Its modified index equals its created index, even if its content has changed. */
    static Node directory(NodePath path, @Nullable KeyValue marker, long createdIndex, List<Node> children) {
        DirectoryTtl ttl = DirectoryTtl.of(marker);
        return new Node(
                path.text(), true, null, ttl == null ? null : ttl.expiration(), children, createdIndex, createdIndex);
    }
}
