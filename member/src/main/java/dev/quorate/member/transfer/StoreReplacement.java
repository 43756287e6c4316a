/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.ConfStateRecord;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the content of a store by the content of a snapshot, in batches of bounded size.
 *
 * <p>Store and snapshot are scanned side by side, and only the differences are written. A member that is behind holds
 * most rows already. Rows that do not change stay readable for reads in progress.
 *
 * <p>Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class StoreReplacement {
    private static final int BATCH_BYTES = 1 << 20;

    /** Rows that are written last. They mark the content as complete. */
    private static final Set<Bytes> COMPLETION_KEYS =
            Set.of(Buckets.CONSISTENT_INDEX, Buckets.TERM, Buckets.CONF_STATE);

    private final StorageEngine engine;
    private final SnapshotMark snapshot;
    private final long mark;
    private final LongConsumer progress;
    private final WriteBatch batch = new WriteBatch();
    private long writtenBytes;

    private StoreReplacement(StorageEngine engine, SnapshotMark snapshot, long mark, LongConsumer progress) {
        this.mark = mark;
        this.engine = engine;
        this.snapshot = snapshot;
        this.progress = progress;
    }

    /**
     * Returns the applied index of a store.
     *
     * @return the index; 0 for a new store, and for one that is being replaced
     */
    public static long storedIndex(StorageEngine engine) {
        Bytes index = engine.get(Buckets.META, Buckets.CONSISTENT_INDEX);
        return index == null ? 0 : Buckets.longValue(index);
    }

    /**
     * Installs a snapshot. A crash before this method returns leaves a store without an applied index
     * ({@link #storedIndex} returns 0). When this method returns, the new content is durable.
     *
     * @param snapshot index, term and configuration of the snapshot
     * @param progress receives the size of the rows written so far after each batch
     */
    public static void install(StorageEngine engine, SnapshotMark snapshot, SnapshotFile file, LongConsumer progress) {
        begin(engine, snapshot, progress).takeAll(file, UnaryOperator.identity());
    }

    /** Removes the applied index from the store. The caller takes each bucket, and then calls {@link #complete}. */
    static StoreReplacement begin(StorageEngine engine, SnapshotMark snapshot, LongConsumer progress) {
        return begin(engine, snapshot, snapshot.index(), progress);
    }

    static StoreReplacement begin(StorageEngine engine, SnapshotMark snapshot, long mark, LongConsumer progress) {
        engine.writeStamp(Bytes.EMPTY); // also before the store is opened: no saved index describes the new rows
        StoreReplacement rows = new StoreReplacement(engine, snapshot, mark, progress);
        rows.batch.delete(Buckets.META, Buckets.CONSISTENT_INDEX);
        rows.write();
        return rows;
    }

    /** Takes each bucket from a file, and completes the installation. */
    void takeAll(SnapshotFile file, UnaryOperator<Cursor> counting) {
        for (Bucket bucket : Buckets.ALL) {
            take(bucket, file.buckets().contains(bucket.name()) ? counting.apply(file.scan(bucket.name())) : null);
        }
        complete();
    }

    /** Writes index, term and configuration, and makes the new content durable. */
    void complete() {
        ConfState members = snapshot.confState();
        batch.put(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(snapshot.index()))
                .put(Buckets.META, Buckets.TERM, Buckets.longBytes(snapshot.term()))
                .put(
                        Buckets.META,
                        Buckets.CONF_STATE,
                        new ConfStateRecord(
                                        members.voters(),
                                        members.learners(),
                                        members.votersOutgoing(),
                                        members.learnersNext(),
                                        members.autoLeave())
                                .encode());
        write();
        engine.flush();
    }

    /**
     * Replaces the content of a bucket by that of the snapshot, except for index, term and configuration. The last rows
     * are still in {@link #batch} afterwards.
     *
     * @param wanted the rows of the snapshot, which are closed; null to delete all rows of the bucket
     */
    void take(Bucket bucket, @Nullable Cursor wanted) {
        try (wanted;
                StoredRows stored = new StoredRows(bucket)) {
            merge(wanted, stored, bucket);
        }
    }

    private void merge(@Nullable Cursor wanted, StoredRows stored, Bucket bucket) {
        Bytes key = next(wanted, bucket);
        Bytes storedKey = stored.next();
        while (key != null || storedKey != null) {
            int order = key == null ? 1 : storedKey == null ? -1 : key.compareTo(storedKey);
            if (order > 0 && storedKey != null) {
                batch.delete(bucket, storedKey);
            } else if (key != null
                    && wanted != null
                    && (order < 0 || !wanted.value().equals(stored.value()))) {
                batch.put(bucket, key, wanted.value());
            }
            key = order <= 0 ? next(wanted, bucket) : key;
            storedKey = order >= 0 ? stored.next() : storedKey;
            if (batch.sizeBytes() >= BATCH_BYTES) {
                write();
                storedKey = stored.reopen();
            }
        }
    }

    private static @Nullable Bytes next(@Nullable Cursor rows, Bucket bucket) {
        while (rows != null && rows.next()) {
            if (!bucket.equals(Buckets.META) || !COMPLETION_KEYS.contains(rows.key())) {
                return rows.key();
            }
        }
        return null;
    }

    /**
     * Rows of a bucket in the store. The scan restarts after each batch, so that a long-lived cursor does not keep old
     * row versions from being freed.
     */
    private final class StoredRows implements AutoCloseable {
        private final Bucket bucket;
        private Cursor rows;
        private @Nullable Bytes current;

        StoredRows(Bucket bucket) {
            this.bucket = bucket;
            this.rows = engine.scan(bucket, Bytes.EMPTY, null, false);
        }

        @Nullable
        Bytes next() {
            current = StoreReplacement.next(rows, bucket);
            return current;
        }

        Bytes value() {
            return rows.value();
        }

        /** Reopens the scan at the current row, after a batch has changed rows before it. */
        @Nullable
        Bytes reopen() {
            Bytes from = current;
            if (from == null) {
                return null;
            }
            rows.close();
            rows = engine.scan(bucket, from, null, false);
            return next();
        }

        @Override
        public void close() {
            rows.close();
        }
    }

    private void write() {
        engine.write(batch, mark);
        writtenBytes += batch.sizeBytes();
        progress.accept(writtenBytes);
        batch.clear();
    }
}
