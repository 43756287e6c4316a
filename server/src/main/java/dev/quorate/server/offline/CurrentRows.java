/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.LeaseRecord;
import dev.quorate.schema.RevisionKeys;
import java.security.MessageDigest;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The rows of a store that another kind of log takes over: current keys, leases with their full TTL, users and roles.
 * History, members, alarms and versions are left out. Not thread-safe.
 */
final class CurrentRows {
    /** Bounds the memory of an entry in a map or in an engine, beside its key and value. */
    private static final int ENTRY_BYTES = 128;

    private static final Set<Bucket> KEPT =
            Set.of(Buckets.KEY, Buckets.LEASE, Buckets.AUTH, Buckets.AUTH_USERS, Buckets.AUTH_ROLES);
    private static final List<Bytes> COMPACTIONS =
            List.of(Buckets.FINISHED_COMPACT_REVISION, Buckets.SCHEDULED_COMPACT_REVISION);

    final long revision;

    /** Estimates the size of a store with these rows. */
    final long sizeBytes;

    final Bytes hash;
    private final StorageReader source;
    private final BitSet current = new BitSet(); // by position in the bucket of keys

    /**
     * Finds the current keys, in as many passes as the memory requires.
     *
     * @param bump is added to the revision
     */
    CurrentRows(StorageReader source, long bump, long memoryBytes) {
        this.source = source;
        long last = 1;
        for (Bytes name : COMPACTIONS) {
            Bytes compacted = source.get(Buckets.META, name);
            last = Math.max(last, compacted == null ? 0 : RevisionKeys.main(compacted));
        }
        long keyBytes = 0;
        try (Cursor rows = all(Buckets.KEY)) {
            while (rows.next()) {
                last = Math.max(last, RevisionKeys.main(rows.key()));
                keyBytes += ENTRY_BYTES + KeyValue.decode(rows.value()).key().length();
            }
        }
        if (bump < 0 || bump > Long.MAX_VALUE / 2 - last) {
            throw new IllegalArgumentException("revision " + last + " with a bump of " + Long.toUnsignedString(bump)
                    + " leaves no room for later revisions");
        }
        revision = last + bump;
        long passes = keyBytes / memoryBytes + 1;
        for (long pass = 0; pass < passes; pass++) {
            markCurrent(pass, passes);
        }
        MessageDigest sha = VerifiedSnapshots.sha256();
        sizeBytes = measure(sha);
        hash = Bytes.wrap(sha.digest());
    }

    private Cursor all(Bucket bucket) {
        return source.scan(bucket, Bytes.EMPTY, null, false);
    }

    private void markCurrent(long pass, long passes) {
        Map<Bytes, Integer> latest = new HashMap<>();
        try (Cursor rows = all(Buckets.KEY)) {
            for (int position = 0; rows.next(); position++) {
                Bytes key = KeyValue.decode(rows.value()).key(); // empty in the row of a raise
                if (RevisionKeys.isTombstone(rows.key())) {
                    latest.remove(key);
                } else if (!key.isEmpty() && ((key.hashCode() * 0x9E3779B97F4A7C15L) >>> 32) % passes == pass) {
                    latest.put(Bytes.wrap(key.toArray()), position);
                }
            }
        }
        latest.values().forEach(current::set);
    }

    private long measure(MessageDigest sha) {
        long bytes = 0;
        for (Bucket bucket : Buckets.ALL) {
            try (Cursor rows = scan(bucket)) {
                while (rows.next()) {
                    bytes += ENTRY_BYTES;
                    for (Bytes field : List.of(rows.key(), rows.value())) {
                        bytes += field.length();
                        sha.update(field.sharedArray(), field.sharedOffset(), field.length());
                    }
                }
            }
        }
        return bytes;
    }

    int keys() {
        return current.cardinality();
    }

    Cursor scan(Bucket bucket) {
        return new Rows(bucket);
    }

    /** The kept rows of a bucket. The metadata bucket has only the markers of a finished compaction. */
    private final class Rows implements Cursor {
        private final Bucket bucket;
        private final Cursor rows;
        private int position = -1;

        Rows(Bucket bucket) {
            this.bucket = bucket;
            rows = all(bucket);
        }

        @Override
        public boolean next() {
            while (KEPT.contains(bucket) && rows.next()) {
                if (!bucket.equals(Buckets.KEY) || current.get(++position)) {
                    return true;
                }
            }
            return bucket.equals(Buckets.META) && ++position < COMPACTIONS.size();
        }

        @Override
        public Bytes key() {
            return bucket.equals(Buckets.META) ? COMPACTIONS.get(position) : rows.key();
        }

        @Override
        public Bytes value() {
            if (bucket.equals(Buckets.LEASE)) {
                LeaseRecord lease = LeaseRecord.decode(rows.value());
                return new LeaseRecord(lease.id(), lease.ttlSeconds(), 0).encode();
            }
            return bucket.equals(Buckets.META) ? RevisionKeys.of(revision, 0) : rows.value();
        }

        @Override
        public void close() {
            rows.close();
        }
    }
}
