/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.schema.AlarmRecords;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.RevisionKeys;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Facts that decide whether one backup can replace another. They are read from the backup, because its name has only
 * the time and scripts depend on that name.
 *
 * @param revision revision of the keys
 * @param corrupt whether the alarm {@code CORRUPT} was active
 */
record BackupContent(long revision, boolean corrupt) {
    /** Reads all keys of a backup. */
    static BackupContent of(SnapshotFile file) {
        long[] revision = {1};
        boolean[] corrupt = {false};
        Consumer<Bytes> raise = key -> revision[0] = Math.max(revision[0], RevisionKeys.main(key));
        scan(file, Buckets.KEY, row -> raise.accept(row.key()));
        scan(file, Buckets.META, row -> {
            if (row.key().equals(Buckets.SCHEDULED_COMPACT_REVISION)) { // the compaction may have removed the last rows
                raise.accept(row.value());
            }
        });
        scan(
                file,
                Buckets.ALARM,
                row -> corrupt[0] |= AlarmRecords.decode(row.key()).alarm() == AlarmType.CORRUPT);
        return new BackupContent(revision[0], corrupt[0]);
    }

    /**
     * Returns the ids of the current and the removed members. They identify the cluster, whose id is not in the file:
     * each backup of a cluster has all ids of the earlier ones. Reads only a few pages.
     */
    static Set<Long> memberIds(SnapshotFile file) {
        Set<Long> ids = new HashSet<>();
        scan(file, Buckets.MEMBERS, row -> ids.add(MemberRecords.id(row.key())));
        scan(file, Buckets.MEMBERS_REMOVED, row -> ids.add(MemberRecords.id(row.key())));
        return ids;
    }

    /** Returns the peer URLs of the current members. Reads only a few pages. */
    static Set<String> peerUrls(SnapshotFile file) {
        Set<String> urls = new HashSet<>();
        scan(
                file,
                Buckets.MEMBERS,
                row -> urls.addAll(MemberRecords.decode(row.value()).peerUrls()));
        return urls;
    }

    private static void scan(SnapshotFile file, Bucket bucket, Consumer<Cursor> each) {
        if (file.buckets().contains(bucket.name())) {
            try (Cursor rows = file.scan(bucket.name())) {
                while (rows.next()) {
                    each.accept(rows);
                }
            }
        }
    }

    /** Returns whether this backup is at least as valuable as another one of the same cluster. */
    boolean supersedes(BackupContent other) {
        return revision >= other.revision && (other.corrupt || !corrupt);
    }
}
