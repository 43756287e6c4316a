/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.nio.file.Path;
import java.util.TreeMap;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys of a snapshot file at one revision, in key order. Not thread-safe.
 *
 * <p>The file is ordered by revision. Each pass over it collects the smallest unread keys that fit the memory limit.
 */
@API(status = API.Status.INTERNAL)
public final class SnapshotKeys implements AutoCloseable {
    private static final int OBJECT_BYTES = 256;

    private final SnapshotFile file;
    private final KeyRange range;
    private final long revision;
    private final long memoryBytesMax;
    private final TreeMap<Bytes, KeyValue> window = new TreeMap<>();
    /** First key of the next pass; null after the last pass. */
    private @Nullable Bytes rest = Bytes.EMPTY;

    private long lastDeletion;

    /**
     * Opens a file and verifies it.
     *
     * @param revision revision of the keys; 0 for the last one
     * @throws SnapshotException if the file is damaged or does not have the revision
     */
    public SnapshotKeys(Path path, KeyRange range, long revision, long memoryBytesMax) {
        this.file = VerifiedSnapshots.open(SnapshotFormats.find(), path);
        this.range = range;
        this.revision = revision == 0 ? Long.MAX_VALUE : revision;
        this.memoryBytesMax = memoryBytesMax;
        try {
            check(revision);
        } catch (RuntimeException e) {
            file.close();
            throw e;
        }
    }

    private void check(long wanted) {
        if (!file.buckets().contains(Buckets.KEY.name())) {
            throw new SnapshotException("the file is not a snapshot of a v3 store", null);
        } else if (wanted != 0) {
            long first = firstRevision();
            long last = lastRevision();
            if (wanted < first || wanted > last) {
                throw new SnapshotException(
                        "the snapshot has the revisions " + first + " to " + last + ", not " + wanted, null);
            }
        }
    }

    private long firstRevision() {
        Bytes compacted = new SnapshotRows(file).get(Buckets.META, Buckets.SCHEDULED_COMPACT_REVISION);
        return compacted == null ? 1 : Math.max(1, RevisionKeys.main(compacted));
    }

    /** Returns the revision of the store in the file. Reads all rows. */
    public long lastRevision() {
        long last = firstRevision();
        try (Cursor rows = file.scan(Buckets.KEY.name())) {
            while (rows.next()) {
                last = Math.max(last, RevisionKeys.main(rows.key()));
            }
        }
        return last;
    }

    /** Returns whether the file has a hash. Without one, damage within a value goes unnoticed. */
    public boolean hasHash() {
        return file.hasHash();
    }

    /** Returns the last revision that deleted one of the keys read so far; 0 if the file has none. */
    public long lastDeletion() {
        return lastDeletion;
    }

    /** Returns the next key, or null after the last one. */
    public @Nullable KeyValue next() {
        while (window.isEmpty() && rest != null) {
            rest = collect(rest);
        }
        return window.isEmpty() ? null : window.remove(window.firstKey());
    }

    /** Fills the window from a key on. Returns the first key that did not fit. */
    private @Nullable Bytes collect(Bytes first) {
        Bytes end = null;
        long bytes = 0;
        try (Cursor rows = file.scan(Buckets.KEY.name())) {
            while (rows.next() && RevisionKeys.main(rows.key()) <= revision) {
                Bytes key = KeyValue.decode(rows.value()).key();
                if (range.contains(key) && key.compareTo(first) >= 0 && (end == null || key.compareTo(end) < 0)) {
                    bytes -= size(window.remove(key));
                    if (!RevisionKeys.isTombstone(rows.key())) {
                        KeyValue copy = KeyValue.decode(Bytes.wrap(rows.value().toArray()));
                        window.put(copy.key(), copy);
                        bytes += size(copy);
                    } else {
                        lastDeletion = Math.max(lastDeletion, RevisionKeys.main(rows.key()));
                    }
                    while (bytes > memoryBytesMax && window.size() > 1) {
                        end = window.lastKey();
                        bytes -= size(window.remove(end));
                    }
                }
            }
        } catch (MalformedProtoException e) {
            throw new SnapshotException("the snapshot has a corrupt key", e);
        }
        return end;
    }

    private static long size(@Nullable KeyValue row) {
        return row == null
                ? 0
                : (long) OBJECT_BYTES + row.key().length() + row.value().length();
    }

    @Override
    public void close() {
        file.close();
    }
}
