/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.snapshot.SnapshotFormat;

/** The snapshot format on the class path. */
final class SnapshotFormats {
    private SnapshotFormats() {}

    /** Throws {@link IllegalArgumentException} if there is none. */
    static SnapshotFormat find() {
        return Adapters.INSTALLED
                .first(SnapshotFormat.class)
                .orElseThrow(() -> new IllegalArgumentException(
                        "no snapshot format is on the class path: add quorate-storage-bbolt"));
    }
}
