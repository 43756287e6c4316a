/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.mvcc.index.KeyIndex;
import dev.quorate.mvcc.index.VersionIndex;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.util.LinkedHashMap;
import java.util.Map;

/** Builds the index from the stored records, in revision order, and finds the lease of each key. */
final class IndexLoader {
    private static final int LEASE_BYTES = 192; // objects for an attached key

    private final VersionIndex index;
    private final Map<Bytes, Long> leases = new LinkedHashMap<>();
    private boolean begun; // whether all records up to the revision were added
    private long revision;
    private long leaseBytes; // an upper bound, which ignores that keys are detached
    private int recordBytesMax;
    private long cost;

    private Bytes key = Bytes.EMPTY;
    private long create;
    private long version;
    private long lease;

    /** Creates a loader that reads all records. */
    IndexLoader() {
        index = new KeyIndex();
        revision = 1;
    }

    /** Creates a loader that continues after the last revision of a saved index. */
    IndexLoader(VersionIndex index, long revision, int recordBytesMax) {
        this.index = index;
        this.revision = revision;
        this.recordBytesMax = recordBytesMax;
        begun = true;
    }

    /** Adds a key that had a lease at the revision of the saved index. */
    void addLease(long id, Bytes attached) {
        leases.put(attached, id);
    }

    VersionIndex index() {
        return index;
    }

    /** Returns the work for the records that were read, see {@link MvccStore#addedCost}. */
    long cost() {
        return cost;
    }

    /** Returns the approximate memory for the records that were added. */
    long memoryBytes() {
        return index.size().totalBytes() + leaseBytes;
    }

    /** Reads the records of the revisions that were not added yet, and returns the last revision, at least 1. */
    long run(StorageReader storage) {
        Bytes from = begun ? RevisionKeys.of(revision + 1, 0) : Bytes.EMPTY;
        try (StorageReader.Cursor cursor = storage.scan(Buckets.KEY, from, null, false)) {
            while (cursor.next()) {
                add(cursor.key(), cursor.value());
            }
        }
        return revision;
    }

    /** Returns the size of the largest record. */
    int recordBytesMax() {
        return recordBytesMax;
    }

    void attach(LeaseAttachments target) {
        leases.forEach((attached, id) -> target.attach(id, attached));
    }

    /** Adds the next record. */
    void add(Bytes revisionKey, Bytes record) {
        long main = RevisionKeys.main(revisionKey);
        long sub = RevisionKeys.sub(revisionKey);
        revision = main;
        begun = true;
        recordBytesMax = Math.max(recordBytesMax, record.length());
        cost += SavedIndex.RECORD_COST + record.length();
        decode(record);
        if (RevisionKeys.isTombstone(revisionKey)) {
            index.tombstone(key, main, sub);
            detach();
            return;
        }
        // A restore with etcdutl and --bump-revision adds an empty record. It belongs to the empty key and has version
        // 0, but is not a tombstone.
        index.put(key, main, sub, create, Math.max(1, version));
        if (lease == 0) {
            detach();
        } else if (leases.put(key.compact(), lease) == null) {
            leaseBytes += LEASE_BYTES + key.length();
        }
    }

    private void detach() {
        if (!leases.isEmpty()) { // avoids hashing the key in the usual case without leases
            leases.remove(key);
        }
    }

    private void decode(Bytes record) {
        key = Bytes.EMPTY;
        create = 0;
        version = 0;
        lease = 0;
        ProtoReader reader = new ProtoReader(record);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> key = reader.bytes();
                case 2 -> create = reader.varint();
                case 4 -> version = reader.varint();
                case 6 -> lease = reader.varint();
                default -> reader.skip();
            }
        }
    }
}
