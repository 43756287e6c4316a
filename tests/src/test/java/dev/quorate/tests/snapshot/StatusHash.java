/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.StorageReader.Cursor;
import java.util.Set;
import java.util.zip.CRC32C;

/** Computes hashes over all buckets of a snapshot, as etcd does. */
final class StatusHash {
    private StatusHash() {}

    /** Returns the hash that {@code etcdutl snapshot status} prints. */
    static long of(SnapshotFile file) {
        return of(file, Set.of());
    }

    /** Returns the hash without the given rows of bucket {@code meta}. */
    static long of(SnapshotFile file, Set<Bytes> excludedMetaKeys) {
        CRC32C crc = new CRC32C();
        for (String bucket : file.buckets()) {
            crc.update(Bytes.utf8(bucket).toArray());
            try (Cursor rows = file.scan(bucket)) {
                while (rows.next()) {
                    if (!bucket.equals("meta") || !excludedMetaKeys.contains(rows.key())) {
                        crc.update(rows.key().toArray());
                        crc.update(rows.value().toArray());
                    }
                }
            }
        }
        return crc.getValue();
    }
}
