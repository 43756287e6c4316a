/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.model.KeyValue;
import org.jspecify.annotations.Nullable;

/**
 * File and directory with the same path, one level of the tree. v3 clients can store both {@code /a} and {@code /a/b};
 * then there are a file and a directory with the same path.
 *
 * @param file the file; null if there is none
 * @param marker key that marks the directory; null if there is none
 * @param firstBelow first file below, without its value; null if there is none
 */
record Level(
        NodePath path,
        @Nullable KeyValue file,
        @Nullable KeyValue marker,
        @Nullable KeyValue firstBelow) {
    boolean isDirectory() {
        return path.isRoot() || marker != null || firstBelow != null;
    }

    /** Returns the index of the directory; 0 for the root. */
    long directoryIndex() {
        if (path.isRoot()) {
            return 0;
        }
        return marker != null ? marker.createRevision() : firstBelow == null ? 0 : firstBelow.createRevision();
    }

    /** Returns the lease that ends with the TTL of the directory; 0 for none. */
    long directoryLease() {
        return marker == null ? 0 : marker.lease();
    }
}
