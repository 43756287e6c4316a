/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.mvcc.index.VersionIndex;
import dev.quorate.mvcc.index.VersionIndex.Version;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the records that one compaction removes, and hashes the records as they were before it. Only reads, so it can
 * run beside the apply thread. One thread at a time uses it.
 *
 * <p>The previous compaction has left one record of each key. That record becomes dead only by a later change of its
 * key. So a <em>partial</em> scan starts at the previous compact revision, and looks up the older records of the keys
 * that it meets.
 *
 * <p>A tombstone is never removed before the earlier records of its key: after a crash, the key would exist again.
 */
final class CompactionScan {
    /** Bytes that one step reads at most, so that it keeps its cursor and its thread only briefly. */
    private static final int STEP_BYTES_MAX = 8 << 20;

    private final StorageReader storage;
    private final CompactionHashes hashes;
    private final long previous;
    private final long revision;
    private final KvHasher hasher;
    private final Version version = new Version();
    private final Set<Bytes> dead = new TreeSet<>();
    private boolean partial;
    private Bytes from = Bytes.EMPTY; // empty before the first step
    private boolean hasKeys;
    private boolean skipsUnneeded;
    private long deferredBelow;
    private boolean ended;

    /**
     * Creates the scan.
     *
     * @param previous the previous compact revision
     * @param partial whether the scan may skip the records before {@code previous}
     */
    CompactionScan(StorageReader storage, CompactionHashes hashes, long previous, long revision, boolean partial) {
        this.storage = storage;
        this.hashes = hashes;
        this.previous = previous;
        this.revision = revision;
        this.partial = partial;
        hasher = new KvHasher(previous);
    }

    /**
     * Reads until it has found {@code limit} dead records, or one more with a tombstone, or has read enough bytes.
     *
     * @param deferredBytesMax deferred hashes are completed first if they take more memory
     */
    void step(VersionIndex.View index, int limit, long deferredBytesMax) {
        if (ended) {
            return;
        }
        if (from.isEmpty()) {
            hasKeys = KvHasher.anyKey(index, revision);
            skipsUnneeded = hasKeys || hasTombstone();
            partial &= skipsUnneeded; // otherwise the hash includes dead records, and all records are dead
            from = RevisionKeys.of(partial ? previous : 0, 0);
        }
        if (hashes.deferredBytes() > deferredBytesMax) {
            hashes.complete();
        }
        deferredBelow = hashes.deferredBelow();
        try (StorageReader.Cursor cursor = storage.scan(Buckets.KEY, from, RevisionKeys.of(revision + 1, 0), false)) {
            for (long bytes = 0; dead.size() < limit && bytes < STEP_BYTES_MAX; ) {
                if (!cursor.next()) {
                    ended = true;
                    return;
                }
                Bytes key = cursor.key();
                Bytes value = cursor.value();
                visit(index, key, value);
                bytes += key.length() + value.length();
                from = RevisionKeys.of(RevisionKeys.main(key), RevisionKeys.sub(key) + 1);
            }
        }
    }

    private boolean hasTombstone() {
        try (StorageReader.Cursor cursor =
                storage.scan(Buckets.KEY, RevisionKeys.of(revision, 0), RevisionKeys.of(revision + 1, 0), false)) {
            while (cursor.next()) {
                if (RevisionKeys.isTombstone(cursor.key())) {
                    return true;
                }
            }
        }
        return false;
    }

    private void visit(VersionIndex.View index, Bytes key, Bytes value) {
        long main = RevisionKeys.main(key);
        boolean tombstone = RevisionKeys.isTombstone(key);
        boolean needed = KvHasher.isNeeded(index, revision, key, value, version);
        // Of the records of a key from its creation to its deletion, the last one stands for the older record.
        if (partial && main > previous && (needed || tombstone)) {
            Bytes name = RecordCodec.key(value);
            if ((needed || index.find(name, main - 1, version))
                    && version.create() < previous
                    && index.find(name, previous, version)
                    && version.main() < previous) {
                removeOlder(RevisionKeys.of(version.main(), version.sub()));
            }
        }
        // A tombstone at the compact revision stays, because a watcher may start at that revision. Hashes skip it, so
        // members may differ in it.
        if (tombstone ? main != revision : !needed) {
            dead.add(key);
            if (main < deferredBelow) {
                hashes.removing(key, value, revision);
            }
        }
        hasher.add(key, value, needed || !skipsUnneeded);
    }

    private void removeOlder(Bytes key) {
        if (dead.add(key) && RevisionKeys.main(key) < deferredBelow) {
            Bytes value = storage.get(Buckets.KEY, key);
            if (value != null) {
                hashes.removing(key, value, revision);
            }
        }
    }

    /** Moves the deletions of the last step to a batch. Returns whether the scan had more to do. */
    boolean drain(WriteBatch batch) {
        boolean more = !isDone();
        dead.forEach(key -> batch.delete(Buckets.KEY, key));
        dead.clear();
        return more;
    }

    boolean isDone() {
        return ended && dead.isEmpty();
    }

    /** Called after all deletions are written. */
    void storeHash() {
        hashes.add(previous, revision, hasKeys, hasher.digest(), partial);
    }
}
