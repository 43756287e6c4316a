/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.snapshot;

import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import java.nio.file.Path;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Format of snapshot files. Writes the buckets of a store to a file and reads such files.
 *
 * <p>Found by {@link java.util.ServiceLoader}. Thread-safe. All methods read from disk and may block.
 *
 * <pre>{@code
 * try (StorageSnapshot state = engine.snapshot()) {
 *     SnapshotImage image = format.image(state, Buckets.ALL);   // reads all rows, to compute the size
 *     image.content().transferTo(out);                          // reads them again, writes image.sizeBytes() bytes
 * }
 * try (SnapshotFile file = format.open(path)) {                 // verifies every page
 *     for (String bucket : file.buckets()) { … file.scan(bucket) … }
 * }
 * }</pre>
 */
@API(status = API.Status.STABLE)
public interface SnapshotFormat {
    /**
     * Computes the layout of the snapshot of a store. Reads all rows once.
     *
     * @param state state to write; must not change or be closed while the image is in use
     * @param buckets buckets to write, including empty ones
     * @throws SnapshotException if a key is too long for the format
     * @throws dev.quorate.api.storage.StorageException if the storage fails
     */
    SnapshotImage image(StorageReader state, List<Bucket> buckets);

    /**
     * Opens a snapshot file and verifies every page. Does not verify the trailing hash; see
     * {@link SnapshotFile#verifyHash()}.
     *
     * @param file path of the file, which must not change while it is open
     * @return the open file; the caller must close it
     * @throws SnapshotException if the file is malformed or cannot be read
     */
    SnapshotFile open(Path file);

    /**
     * Opens a snapshot file to read a few rows. May leave pages unread, so a scan may find damage later. The default
     * calls {@link #open}.
     *
     * @param file path of the file, which must not change while it is open
     * @return the open file; the caller must close it
     * @throws SnapshotException if the file is malformed or cannot be read
     */
    default SnapshotFile openUnverified(Path file) {
        return open(file);
    }
}
