/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.snapshot;

import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import java.nio.file.Path;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Snapshot files in the format of etcd.
 *
 * @deprecated use {@link dev.quorate.storage.bbolt.BboltFormat} of {@code quorate-storage-bbolt}
 */
@Deprecated
@API(status = API.Status.DEPRECATED)
public final class BboltFormat implements SnapshotFormat {
    private final SnapshotFormat format = new dev.quorate.storage.bbolt.BboltFormat();

    /** Creates the format. */
    public BboltFormat() {}

    @Override
    public SnapshotImage image(StorageReader state, List<Bucket> buckets) {
        return format.image(state, buckets);
    }

    @Override
    public SnapshotFile open(Path file) {
        return format.open(file);
    }
}
