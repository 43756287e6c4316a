/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apiguardian.api.API;

/** Snapshots as bbolt files, which etcd's tools can create, check and restore. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class BboltFormat implements SnapshotFormat {
    /** Creates the format; called by {@link java.util.ServiceLoader}. */
    public BboltFormat() {}

    @Override
    public SnapshotImage image(StorageReader state, List<Bucket> buckets) {
        return BboltImage.layOut(state, buckets);
    }

    @Override
    public SnapshotFile open(Path file) {
        try {
            Path real = file.toRealPath();
            if (real.endsWith(BboltEngine.FILE)) {
                new LocalDisk(true).openReadOnly(real).close();
            }
        } catch (Disk.FileInUseException e) {
            throw new SnapshotException(
                    file + " is the store of a running member, and changes while it is read: stop"
                            + " that member, or save a snapshot of it with \"quoratectl snapshot save FILE\", and use that file",
                    null);
        } catch (IOException _) {
            // The next call reports a file that cannot be read.
        }
        return BboltFile.open(file);
    }

    @Override
    public SnapshotFile openUnverified(Path file) {
        return BboltFile.open(file, false);
    }
}
