/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.HashResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.mvcc.index.MissingRecordException;
import dev.quorate.mvcc.index.VersionIndex.Version;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;

/** Calculates the hashes by which members compare their data. Thread-safe. */
final class StoreHasher {
    /** Rows that may differ between members with the same data. */
    private static final Set<Bytes> EXCLUDED = Set.of(Buckets.CONSISTENT_INDEX, Buckets.TERM, Buckets.STORAGE_VERSION);

    private final MvccStore store;
    private final CompactionHashes cache;

    StoreHasher(MvccStore store, CompactionHashes cache) {
        this.store = store;
        this.cache = cache;
    }

    HashKvResponse hashKv(long revision) {
        CompactionHashes.Hash cached = cache.find(revision);
        if (cached != null) {
            return response(store.revision(), cached);
        }
        while (true) {
            PublishedView view = store.readableView();
            if (revision > 0 && view.isCompacted(revision)) {
                throw EtcdError.COMPACTED.exception();
            }
            if (revision > view.revision()) {
                throw EtcdError.FUTURE_REV.exception();
            }
            try {
                return hashKv(view, revision == 0 ? view.revision() : revision);
            } catch (MissingRecordException e) {
                store.checkCompacted(view, e);
            }
        }
    }

    private HashKvResponse hashKv(PublishedView view, long upTo) {
        try (StorageReader.Cursor cursor = store.engine().scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
            store.checkNotReplaced(view);
            if (store.compactRevision() != view.compactRevision()) {
                throw new MissingRecordException(view.compactRevision(), 0); // compacted before the cursor was opened
            }
            KvHasher hasher = new KvHasher(view.compactRevision());
            boolean skipsUnneeded = KvHasher.anyKey(view.index(), upTo);
            Version version = new Version();
            while (cursor.next()) {
                Bytes key = cursor.key();
                if (RevisionKeys.main(key) > upTo) {
                    break;
                }
                Bytes value = cursor.value();
                boolean mayBeDead = skipsUnneeded && RevisionKeys.main(key) <= view.compactRevision();
                hasher.add(key, value, !mayBeDead || KvHasher.isNeeded(view.index(), upTo, key, value, version));
            }
            int hash = hasher.digest().after(KvHasher.START);
            return response(view.revision(), new CompactionHashes.Hash(hash, view.compactRevision(), upTo));
        }
    }

    private static HashKvResponse response(long revision, CompactionHashes.Hash hash) {
        return new HashKvResponse(
                ResponseHeader.ofRevision(revision), hash.hash(), hash.compactRevision(), hash.revision());
    }

    List<HashKvResponse> ofCompactions() {
        return cache.completed().stream()
                .map(hash -> response(store.revision(), hash))
                .toList();
    }

    HashResponse hash() {
        CRC32C crc = new CRC32C();
        long revision = store.revision();
        try (StorageSnapshot snapshot = store.snapshot()) {
            for (Bucket bucket : Buckets.ALL) {
                update(crc, Bytes.utf8(bucket.name()));
                try (StorageReader.Cursor cursor = snapshot.scan(bucket, Bytes.EMPTY, null, false)) {
                    while (cursor.next()) {
                        if (!bucket.equals(Buckets.META) || !EXCLUDED.contains(cursor.key())) {
                            update(crc, cursor.key());
                            update(crc, cursor.value());
                        }
                    }
                }
            }
        }
        return new HashResponse(ResponseHeader.ofRevision(revision), (int) crc.getValue());
    }

    private static void update(CRC32C crc, Bytes bytes) {
        crc.update(bytes.sharedArray(), bytes.sharedOffset(), bytes.length());
    }
}
