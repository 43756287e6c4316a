/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.ConfStateRecord;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.RevisionKeys;
import dev.quorate.server.transfer.StoreReplacement;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Copies a snapshot into an empty store and replaces its members by those of the new cluster. */
final class StoreFiller {
    private static final Set<Bucket> NOT_TAKEN = Set.of(Buckets.MEMBERS, Buckets.MEMBERS_REMOVED);

    private static final Set<Bytes> REPLACED_META = Set.of(Buckets.CONSISTENT_INDEX, Buckets.TERM, Buckets.CONF_STATE);

    private final NewCluster cluster;
    private final StoreReplacement rows;

    StoreFiller(StorageEngine engine, NewCluster cluster, LongConsumer progress) {
        this.cluster = cluster;
        this.rows = new StoreReplacement(engine, cluster.lastIndex(), progress);
    }

    /**
     * Copies the data and writes the new membership.
     *
     * @param bumped result of {@link #bumpedRevision}
     */
    void fill(SnapshotFile file, @Nullable Bytes bumped) {
        for (Bucket bucket : Buckets.ALL) {
            if (!NOT_TAKEN.contains(bucket)) {
                rows.take(file, bucket);
            }
        }
        rows.write();
        WriteBatch batch = rows.batch();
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
        rows.write();
    }

    /**
     * Returns the row key of the last revision of a snapshot plus an amount; null if the amount is 0.
     *
     * @throws IllegalArgumentException if the sum is too large
     */
    static @Nullable Bytes bumpedRevision(SnapshotFile file, long amount) {
        if (amount == 0) {
            return null;
        }
        long latest = 0;
        try (Cursor keys = new SnapshotRows(file).scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
            while (keys.next()) {
                latest = RevisionKeys.main(keys.key());
            }
        }
        if (amount > Long.MAX_VALUE - latest) {
            throw new IllegalArgumentException("revision " + latest + " cannot be bumped by " + amount);
        }
        return RevisionKeys.of(latest + amount, 0);
    }

    /**
     * Checks that a filled store has the rows of the snapshot, and the index that {@link #fill} writes last.
     *
     * @throws StorageException if it has not
     */
    static void verify(StorageEngine store, SnapshotFile file, NewCluster cluster, @Nullable Bytes bumped) {
        RowDigest.Filter copied = (bucket, key) -> {
            if (bucket.equals(Buckets.META)) {
                return !REPLACED_META.contains(key)
                        && (bumped == null || !key.equals(Buckets.SCHEDULED_COMPACT_REVISION));
            }
            return !NOT_TAKEN.contains(bucket) && !(bucket.equals(Buckets.KEY) && key.equals(bumped));
        };
        RowDigest.of(new SnapshotRows(file), copied, bytes -> {})
                .requireEqual(RowDigest.of(store, copied, bytes -> {}), "the restored store");
        if (StoreReplacement.storedIndex(store) != cluster.lastIndex()) {
            throw new StorageException("the restored store lacks its last rows; check the disk", null);
        }
    }
}
