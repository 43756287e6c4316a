/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.zip.CRC32C;
import org.apiguardian.api.API;

/**
 * Statistics of a snapshot file, as {@code etcdutl snapshot status} prints them.
 *
 * @param hash checksum of all rows of all buckets
 * @param revision last revision
 * @param totalKeys number of keys at that revision
 * @param sizeBytes size without the trailing hash
 * @param version version of the storage schema; empty for files of etcd 3.5 and older
 */
@API(status = API.Status.INTERNAL)
public record SnapshotStatus(int hash, long revision, long totalKeys, long sizeBytes, String version) {
    /**
     * Reads a file. Needs memory for all keys.
     *
     * @param path the file: a snapshot, or the store {@code member/snap/db} of a stopped member
     * @throws SnapshotException if the file is damaged, or if it ends with a wrong hash
     */
    public static SnapshotStatus of(Path path) {
        try (SnapshotFile file = VerifiedSnapshots.open(SnapshotFormats.find(), path)) {
            return of(file);
        }
    }

    private static SnapshotStatus of(SnapshotFile file) {
        CRC32C hash = new CRC32C();
        long revision = 0;
        Set<Bytes> keys = new HashSet<>();
        String version = "";
        for (String bucket : file.buckets()) {
            update(hash, Bytes.utf8(bucket));
            try (Cursor rows = file.scan(bucket)) {
                while (rows.next()) {
                    update(hash, rows.key());
                    update(hash, rows.value());
                    if (bucket.equals(Buckets.KEY.name())) {
                        revision = RevisionKeys.main(rows.key());
                        Bytes key = KeyValue.decode(rows.value()).key().compact();
                        if (RevisionKeys.isTombstone(rows.key())) {
                            keys.remove(key);
                        } else {
                            keys.add(key);
                        }
                    } else if (bucket.equals(Buckets.META.name()) && rows.key().equals(Buckets.STORAGE_VERSION)) {
                        version = rows.value().toUtf8();
                    }
                }
            }
        }
        return new SnapshotStatus((int) hash.getValue(), revision, keys.size(), file.sizeBytes(), version);
    }

    private static void update(CRC32C hash, Bytes bytes) {
        hash.update(bytes.sharedArray(), bytes.sharedOffset(), bytes.length());
    }
}
