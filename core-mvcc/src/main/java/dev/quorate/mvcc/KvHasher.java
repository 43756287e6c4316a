/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.mvcc.index.VersionIndex;
import dev.quorate.mvcc.index.VersionIndex.Version;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.util.zip.CRC32C;

/**
 * Hashes key records for HashKV. Members with the same history get the same hash, even if they have not removed the
 * same compacted records yet. Source: etcd v3.7.1, {@code server/storage/mvcc/hash.go}.
 */
final class KvHasher {
    /** The CRC before the first record: that of the name of the bucket. */
    static final int START =
            Digest.ofRow(Bytes.utf8(Buckets.KEY.name()), Bytes.EMPTY).crc();

    /** Includes the empty key, which a restore with etcdutl and {@code --bump-revision} adds. */
    static final KeyRange ALL_KEYS = new KeyRange(Bytes.EMPTY, KeyRange.FROM_KEY);

    private final CRC32C crc = new CRC32C();
    private final long compactRevision;
    private long length;

    KvHasher(long compactRevision) {
        this.compactRevision = compactRevision;
    }

    /** Returns whether any key exists at a revision. */
    static boolean anyKey(VersionIndex.View index, long revision) {
        boolean[] found = {false};
        if (revision > 0) {
            index.scan(ALL_KEYS, revision, (key, offset, length, version) -> {
                found[0] = true;
                return false;
            });
        }
        return found[0];
    }

    /** Returns whether a read at a revision needs a record. If so, {@code version} receives its version. */
    static boolean isNeeded(VersionIndex.View index, long revision, Bytes key, Bytes value, Version version) {
        return !RevisionKeys.isTombstone(key)
                && index.find(RecordCodec.key(value), revision, version)
                && version.main() == RevisionKeys.main(key)
                && version.sub() == RevisionKeys.sub(key);
    }

    /**
     * Adds the next record.
     *
     * @param needed whether a read at the last revision of the hash needs the record; matters only up to the compact
     *     revision. As in etcd, all records count as needed if none is. Tombstones at the last revision prevent that
     *     only during a compaction.
     */
    void add(Bytes key, Bytes value, boolean needed) {
        long main = RevisionKeys.main(key);
        if (main > compactRevision || (needed && !(main == compactRevision && RevisionKeys.isTombstone(key)))) {
            crc.update(key.sharedArray(), key.sharedOffset(), key.length());
            crc.update(value.sharedArray(), value.sharedOffset(), value.length());
            length += key.length() + value.length();
        }
    }

    /** Returns the digest of the added records. The hash is this digest after {@link #START}. */
    Digest digest() {
        return Digest.of((int) crc.getValue(), length);
    }
}
