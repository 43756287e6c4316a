/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Hashes of the last ten compactions. A member answers HashKV for these revisions from here, even if they are compacted
 * meanwhile. Thread-safe.
 *
 * <p>Such a hash covers all records of the store, but most compactions read only those since the previous one. Their
 * hashes are <em>deferred</em>: the older records are read on request. Later compactions may remove some of them before
 * that, and leave a {@link Digest} of each here.
 */
final class CompactionHashes {
    private static final int SIZE_MAX = 10;

    /** Memory of a {@link Removed} with its digest, and of the references to it while the hashes are completed. */
    private static final long REMOVED_BYTES = 80;

    private final StorageReader storage;
    private final Object reading = new Object(); // held while storage is read; acquired before this object

    // Guarded by this.
    private final List<Entry> entries = new ArrayList<>(); // by ascending revision
    private List<Removed> removed = new ArrayList<>();

    /**
     * A hash.
     *
     * @param hash the CRC
     * @param compactRevision the compact revision before that compaction
     * @param revision last revision that is included in the hash
     */
    record Hash(int hash, long compactRevision, long revision) {}

    /** A record, and the revision of the compaction that has removed it. */
    private record Removed(long main, long sub, Digest digest, long compaction) {
        static final Comparator<Removed> ORDER =
                Comparator.comparingLong(Removed::main).thenComparingLong(Removed::sub);
    }

    private static final class Entry {
        final long compactRevision;
        final long revision;
        final boolean hasKeys;
        final Digest newer; // of the records that the compaction has read
        int olderCrc = KvHasher.START; // of the records before those; guarded by reading
        volatile @Nullable Hash hash; // null while it is deferred

        Entry(long compactRevision, long revision, boolean hasKeys, Digest newer) {
            this.compactRevision = compactRevision;
            this.revision = revision;
            this.hasKeys = hasKeys;
            this.newer = newer;
        }

        void complete() {
            hash = new Hash(newer.after(olderCrc), compactRevision, revision);
        }
    }

    CompactionHashes(StorageReader storage) {
        this.storage = storage;
    }

    /**
     * Adds the hash of a compaction whose deletions are written.
     *
     * @param records the records that the compaction has hashed
     * @param deferred whether the records before {@code compactRevision} are missing from them
     */
    synchronized void add(long compactRevision, long revision, boolean hasKeys, Digest records, boolean deferred) {
        Entry entry = new Entry(compactRevision, revision, hasKeys, records);
        if (!deferred) {
            entry.complete();
        }
        entries.add(entry);
        if (entries.size() > SIZE_MAX) {
            entries.remove(0);
            dropUnneeded();
        }
    }

    /** Returns whether one of these compactions has found a key at its revision. */
    synchronized boolean hadKeys(long revision) {
        return entries.stream().anyMatch(entry -> entry.revision == revision && entry.hasKeys);
    }

    private synchronized List<Entry> deferred() {
        return entries.stream().filter(entry -> entry.hash == null).toList();
    }

    private synchronized void dropUnneeded() {
        List<Entry> deferred = deferred();
        if (deferred.isEmpty()) {
            removed = new ArrayList<>();
        } else {
            long oldest = deferred.getFirst().revision;
            removed.removeIf(row -> row.compaction() <= oldest);
        }
    }

    /** Returns the revision below which a compaction must call {@link #removing} for each record that it removes. */
    long deferredBelow() {
        List<Entry> deferred = deferred();
        return deferred.isEmpty() ? 0 : deferred.getLast().compactRevision;
    }

    /** Called before the compaction of a revision removes a record from storage. */
    synchronized void removing(Bytes key, Bytes value, long compaction) {
        removed.add(new Removed(RevisionKeys.main(key), RevisionKeys.sub(key), Digest.ofRow(key, value), compaction));
    }

    /** Returns the memory that deferred hashes take for removed records. */
    synchronized long deferredBytes() {
        return REMOVED_BYTES * removed.size();
    }

    /** Completes all deferred hashes in one pass over the store. Does not read storage if there are none. */
    void complete() {
        synchronized (reading) {
            List<Entry> deferred;
            List<Removed> gone;
            StorageReader.Cursor cursor;
            synchronized (this) { // a record that the cursor misses is among the removed ones
                deferred = deferred();
                if (deferred.isEmpty()) {
                    return;
                }
                gone = new ArrayList<>(removed);
                cursor = storage.scan(Buckets.KEY, Bytes.EMPTY, RevisionKeys.of(deferredBelow(), 0), false);
            }
            try (cursor) {
                gone.sort(Removed.ORDER);
                hashOlderRecords(deferred, cursor, gone);
            }
            deferred.forEach(Entry::complete);
            dropUnneeded();
        }
    }

    /** Merges the stored records with the removed ones. A record can be in both, and be removed twice. */
    private static void hashOlderRecords(List<Entry> deferred, StorageReader.Cursor cursor, List<Removed> gone) {
        deferred.forEach(entry -> entry.olderCrc = KvHasher.START);
        Removed stored = next(cursor);
        Removed last = null;
        int position = 0;
        while (stored != null || position < gone.size()) {
            Removed row;
            if (stored == null || (position < gone.size() && Removed.ORDER.compare(gone.get(position), stored) <= 0)) {
                row = gone.get(position++);
            } else {
                row = stored;
                stored = next(cursor);
            }
            if (last == null || Removed.ORDER.compare(last, row) != 0) {
                for (Entry entry : deferred) {
                    if (row.main() < entry.compactRevision && row.compaction() > entry.revision) {
                        entry.olderCrc = row.digest().after(entry.olderCrc);
                    }
                }
            }
            last = row;
        }
    }

    /** Returns the next stored record, as one that a future compaction removes; null at the end. */
    private static @Nullable Removed next(StorageReader.Cursor cursor) {
        if (!cursor.next()) {
            return null;
        }
        Bytes key = cursor.key();
        return new Removed(
                RevisionKeys.main(key), RevisionKeys.sub(key), Digest.ofRow(key, cursor.value()), Long.MAX_VALUE);
    }

    /** Returns the hashes that are not deferred, by ascending revision. */
    synchronized List<Hash> completed() {
        return entries.stream()
                .map(entry -> entry.hash)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns the hash of a compaction, or null if there is none. Reads the store if the hash is deferred. */
    @Nullable
    Hash find(long revision) {
        Entry found;
        synchronized (this) {
            found = entries.stream()
                    .filter(entry -> entry.revision == revision)
                    .findFirst()
                    .orElse(null);
        }
        if (found != null && found.hash == null) {
            complete();
        }
        return found == null ? null : found.hash;
    }
}
