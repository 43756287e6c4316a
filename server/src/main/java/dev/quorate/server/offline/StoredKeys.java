/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.mvcc.LeaseAttachments;
import dev.quorate.mvcc.MvccStore;
import java.io.IOException;
import java.nio.file.Path;
import org.apiguardian.api.API;

/** The keys in a snapshot file, or in the store {@code member/snap/db} of a stopped member. */
@API(status = API.Status.INTERNAL)
public final class StoredKeys {

    private StoredKeys() {}

    /**
     * Computes the hash of all keys and revisions, which members compare with each other. Writes nothing.
     *
     * @param revision last revision to include; 0 for the current one
     * @return the hash; its header is empty
     * @throws IOException if the file cannot be read
     * @throws dev.quorate.api.snapshot.SnapshotException if the file is damaged
     * @throws dev.quorate.api.error.EtcdException if the revision is compacted or in the future
     */
    public static HashKvResponse hash(Path file, long revision) throws IOException {
        try (SnapshotFile content = VerifiedSnapshots.open(SnapshotFormats.find(), file)) {
            return MvccStore.open(new SnapshotRows(content), LeaseAttachments.NONE)
                    .hashKv(revision);
        }
    }
}
