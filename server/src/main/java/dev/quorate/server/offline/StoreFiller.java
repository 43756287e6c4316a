/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.JvmMemory;
import dev.quorate.api.model.Member;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.mvcc.IndexBuilder;
import dev.quorate.mvcc.IndexFile;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.ConfStateRecord;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.RevisionKeys;
import dev.quorate.server.datadir.RowDigest;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Copies a snapshot into an empty store and replaces its members by those of the new cluster. */
final class StoreFiller {
    private static final Set<Bucket> NOT_TAKEN = Set.of(Buckets.MEMBERS, Buckets.MEMBERS_REMOVED);

    private static final Set<Bytes> REPLACED_META = Set.of(Buckets.CONSISTENT_INDEX, Buckets.TERM, Buckets.CONF_STATE);

    private static final Logger LOG = Logs.of(StoreFiller.class);

    private static final long PROGRESS_BYTES = 1 << 20;

    private final NewCluster cluster;
    private final @Nullable Bytes bumped;
    private final LongConsumer progress;
    private final RowDigest source = new RowDigest();
    private final IndexBuilder index = new IndexBuilder(JvmMemory.heapBytes() / 4);
    private long reportedBytes;

    /**
     * Creates a filler for one store.
     *
     * @param bumped result of {@link #bumpedRevision}
     */
    StoreFiller(NewCluster cluster, @Nullable Bytes bumped, LongConsumer progress) {
        this.cluster = cluster;
        this.bumped = bumped;
        this.progress = progress;
    }

    /** Copies the data, writes the new membership and the key index, and makes all of it durable. */
    void fill(StorageEngine engine, SnapshotFile file, IndexFile indexFile) {
        for (Bucket bucket : Buckets.ALL) {
            if (!NOT_TAKEN.contains(bucket) && file.buckets().contains(bucket.name())) {
                try (Cursor rows = new CopiedRows(bucket, file.scan(bucket.name()))) {
                    engine.load(bucket, rows, cluster.lastIndex());
                }
            }
        }
        WriteBatch batch = new WriteBatch();
        for (Member member : cluster.members()) {
            batch.put(Buckets.MEMBERS, MemberRecords.key(member.id()), MemberRecords.encode(member));
        }
        batch.put(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(cluster.lastIndex()));
        batch.put(Buckets.META, Buckets.TERM, Buckets.longBytes(NewCluster.TERM));
        batch.put(
                Buckets.META,
                Buckets.CONF_STATE,
                ConfStateRecord.of(cluster.memberIds(), List.of()).encode());
        if (bumped != null) {
            batch.put(Buckets.KEY, bumped, Bytes.EMPTY);
            batch.put(Buckets.META, Buckets.SCHEDULED_COMPACT_REVISION, bumped);
        }
        engine.write(batch, cluster.lastIndex());
        progress.accept(source.bytes());
        try {
            index.save(engine, indexFile);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", FailureText.of(e))
                    .log("failed to save key index; the next start may be slower");
        }
        engine.flush();
    }

    /** The rows of a bucket that the store gets. They enter the digest and the index on their way. */
    private final class CopiedRows implements Cursor {
        private final Bucket bucket;
        private final Cursor rows;

        CopiedRows(Bucket bucket, Cursor rows) {
            this.bucket = bucket;
            this.rows = rows;
        }

        @Override
        public boolean next() {
            while (rows.next()) {
                if (isCopied(bucket, rows.key())) {
                    note(bucket, rows.key(), rows.value());
                    return true;
                }
            }
            return false;
        }

        @Override
        public Bytes key() {
            return rows.key();
        }

        @Override
        public Bytes value() {
            return rows.value();
        }

        @Override
        public void close() {
            rows.close();
        }
    }

    private void note(Bucket bucket, Bytes key, Bytes value) {
        source.add(bucket, key, value);
        if (bucket.equals(Buckets.KEY)) {
            index.add(key, value);
        }
        if (source.bytes() - reportedBytes >= PROGRESS_BYTES) {
            reportedBytes = source.bytes();
            progress.accept(reportedBytes);
        }
    }

    private boolean isCopied(Bucket bucket, Bytes key) {
        if (bucket.equals(Buckets.KEY)) {
            return !key.equals(bumped);
        }
        if (bucket.equals(Buckets.META)) {
            return !REPLACED_META.contains(key) && (bumped == null || !key.equals(Buckets.SCHEDULED_COMPACT_REVISION));
        }
        return !NOT_TAKEN.contains(bucket);
    }

    static long lastRevision(SnapshotFile file) {
        long latest = 0;
        try (Cursor keys = new SnapshotRows(file).scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
            while (keys.next()) {
                latest = RevisionKeys.main(keys.key());
            }
        }
        return latest;
    }

    /**
     * Returns the row key of the last revision of a snapshot plus an amount; null if the amount is 0.
     *
     * @throws IllegalArgumentException if the sum is too large
     */
    static @Nullable Bytes bumpedRevision(long latest, long amount) {
        if (amount == 0) {
            return null;
        } else if (amount > Long.MAX_VALUE - latest) {
            throw new IllegalArgumentException("revision " + latest + " cannot be bumped by " + amount);
        }
        return RevisionKeys.of(latest + amount, 0);
    }

    /**
     * Checks that a filled store has the rows of the snapshot, and the index that {@link #fill} writes last.
     *
     * @throws StorageException if it has not
     */
    void verify(StorageEngine store) {
        source.requireEqual(RowDigest.of(store, this::isCopied, bytes -> {}), "the restored store");
        if (StoreReplacement.storedIndex(store) != cluster.lastIndex()) {
            throw new StorageException("the restored store lacks its last rows; check the disk", null);
        }
    }
}
