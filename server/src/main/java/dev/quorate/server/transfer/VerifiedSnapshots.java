/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.transfer;

import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import java.nio.file.Path;
import org.apiguardian.api.API;

/** Opens snapshot files that may end with a hash. Pages of etcd have no checksum, so only the hash covers values. */
@API(status = API.Status.INTERNAL)
public final class VerifiedSnapshots {
    private VerifiedSnapshots() {}

    /**
     * Opens a file, and verifies its pages and its hash, if it has one. The caller closes it.
     *
     * @throws dev.quorate.api.snapshot.SnapshotException if the file is damaged
     */
    public static SnapshotFile open(SnapshotFormat format, Path path) {
        SnapshotFile file = format.open(path);
        try {
            if (file.hasHash()) {
                file.verifyHash();
            }
            return file;
        } catch (RuntimeException e) {
            file.close();
            throw e;
        }
    }
}
