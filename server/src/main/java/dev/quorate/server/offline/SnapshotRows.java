/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.WriteBatch;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot file as a read-only store. Each access scans its bucket from the first row, so this suits only readers of
 * whole buckets. The caller closes the file. Confined to one thread.
 */
final class SnapshotRows implements StorageEngine {
    private final SnapshotFile file;

    SnapshotRows(SnapshotFile file) {
        this.file = file;
    }

    @Override
    public @Nullable Bytes get(Bucket bucket, Bytes key) {
        try (Cursor rows = scan(bucket, key, null, false)) {
            return rows.next() && rows.key().equals(key) ? rows.value().compact() : null;
        }
    }

    @Override
    public Cursor scan(Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse) {
        if (reverse) {
            throw onlyScans();
        }
        return new Range(file.buckets().contains(bucket.name()) ? file.scan(bucket.name()) : null, from, to);
    }

    /** Part of a bucket; without rows if the file lacks the bucket. */
    private record Range(
            @Nullable Cursor rows, Bytes from, @Nullable Bytes to) implements Cursor {
        @Override
        public boolean next() {
            while (rows != null && rows.next()) {
                if (rows.key().compareTo(from) >= 0) {
                    return to == null || rows.key().compareTo(to) < 0;
                }
            }
            return false;
        }

        @Override
        public Bytes key() {
            return Objects.requireNonNull(rows).key();
        }

        @Override
        public Bytes value() {
            return Objects.requireNonNull(rows).value();
        }

        @Override
        public void close() {
            if (rows != null) {
                rows.close();
            }
        }
    }

    private static IllegalStateException onlyScans() {
        return new IllegalStateException("a snapshot file can only be scanned in key order");
    }

    @Override
    public int read(Bucket bucket, byte[] key, int keyOffset, int keyLength, byte[] into, int intoOffset) {
        throw onlyScans();
    }

    @Override
    public void write(WriteBatch batch, long mark) {
        throw onlyScans();
    }

    @Override
    public StorageSnapshot snapshot() {
        throw onlyScans();
    }

    @Override
    public void compact() {
        throw onlyScans();
    }

    @Override
    public void flush() {}

    @Override
    public long durableMark() {
        return 0;
    }

    @Override
    public long sizeInUse() {
        return file.sizeBytes();
    }

    @Override
    public long sizeOnDisk() {
        return file.sizeBytes();
    }

    @Override
    public void close() {}
}
