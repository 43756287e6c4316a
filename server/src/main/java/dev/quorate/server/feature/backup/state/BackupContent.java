/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.state;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.schema.AlarmRecords;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.RevisionKeys;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.timeline.Position;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/**
 * The facts that can be read from a snapshot file itself.
 *
 * @param revision revision of the keys
 * @param position last applied entry; {@code START} in a report of release 0.0.5
 * @param corrupt whether the alarm {@code CORRUPT} was active
 * @param memberIds the current and the removed members. A snapshot has all those of the earlier ones of its timeline
 * @param currentIds the current members
 * @param checksum the SHA-256 with which the file ends; empty if it has none
 */
@API(status = API.Status.INTERNAL)
public record BackupContent(
        long revision, Position position, boolean corrupt, Set<Long> memberIds, Set<Long> currentIds, Bytes checksum) {
    public static final BackupContent NONE =
            new BackupContent(0, Position.START, false, Set.of(), Set.of(), Bytes.EMPTY);

    /** Reads all keys of a backup. */
    public static BackupContent of(SnapshotFile file, Bytes checksum) {
        return of((bucket, each) -> scan(file, bucket, each), checksum);
    }

    /** Reads the rows from which a backup is written. Of the keys, it reads only the last. */
    public static BackupContent of(StorageReader store) {
        return of(
                (bucket, each) -> {
                    boolean keys = bucket.equals(Buckets.KEY);
                    try (Cursor rows = store.scan(bucket, Bytes.EMPTY, null, keys)) {
                        for (boolean first = true; (first || !keys) && rows.next(); first = false) {
                            each.accept(rows);
                        }
                    }
                },
                Bytes.EMPTY);
    }

    private static BackupContent of(BiConsumer<Bucket, Consumer<Cursor>> rows, Bytes checksum) {
        long[] revision = {1};
        long[] applied = {0, 0};
        boolean[] corrupt = {false};
        Consumer<Bytes> raise = key -> revision[0] = Math.max(revision[0], RevisionKeys.main(key));
        rows.accept(Buckets.KEY, row -> raise.accept(row.key()));
        rows.accept(Buckets.META, row -> {
            if (row.key().equals(Buckets.SCHEDULED_COMPACT_REVISION)) { // the compaction may have removed the last rows
                raise.accept(row.value());
            } else if (row.key().equals(Buckets.TERM)) {
                applied[0] = Buckets.longValue(row.value());
            } else if (row.key().equals(Buckets.CONSISTENT_INDEX)) {
                applied[1] = Buckets.longValue(row.value());
            }
        });
        rows.accept(
                Buckets.ALARM,
                row -> corrupt[0] |= AlarmRecords.decode(row.key()).alarm() == AlarmType.CORRUPT);
        Set<Long> current = new HashSet<>();
        rows.accept(Buckets.MEMBERS, row -> current.add(MemberRecords.id(row.key())));
        Set<Long> ids = new HashSet<>(current);
        rows.accept(Buckets.MEMBERS_REMOVED, row -> ids.add(MemberRecords.id(row.key())));
        return new BackupContent(revision[0], new Position(applied[0], applied[1]), corrupt[0], ids, current, checksum);
    }

    /** Returns the number of removed members. Within a timeline, it never falls. */
    public int removals() {
        return memberIds.size() - currentIds.size();
    }

    public BackupContent withChecksum(Bytes value) {
        return new BackupContent(revision, position, corrupt, memberIds, currentIds, value);
    }

    /** Returns the facts of this backup with the log up to a segment, as far as the segment's name has them. */
    public BackupContent continuedTo(SegmentName last) {
        return new BackupContent(
                Math.max(revision, last.revision()),
                new Position(last.term(), last.last()),
                corrupt,
                memberIds,
                currentIds,
                checksum);
    }

    /** Returns the ids of the current members. Reads only a few pages. */
    public static Set<Long> currentIds(SnapshotFile file) {
        Set<Long> ids = new HashSet<>();
        scan(file, Buckets.MEMBERS, row -> ids.add(MemberRecords.id(row.key())));
        return ids;
    }

    /** Returns the peer URLs of the current members. Reads only a few pages. */
    public static Set<String> peerUrls(SnapshotFile file) {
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

    /** Returns whether this is the file that a seed has reported. Release 0.0.5 reports only revision and members. */
    public boolean isSameFileAs(BackupContent reported) {
        return reported.position.equals(Position.START)
                ? reaches(reported) && reported.reaches(this)
                : equals(reported);
    }

    /**
     * Returns whether this file has the members, the removals and the revision of another one. It may lack its changes
     * of users.
     */
    public boolean reaches(BackupContent other) {
        return revision >= other.revision
                && memberIds.containsAll(other.memberIds)
                && currentIds.stream().noneMatch(other::hasRemoved);
    }

    /** A report without current members does not tell which ones were removed. */
    private boolean hasRemoved(long id) {
        return !currentIds.isEmpty() && memberIds.contains(id) && !currentIds.contains(id);
    }

    /**
     * Orders two files of which one has no record. The two sides of a split brain remove or admit different members.
     * Changes of users and leases raise no revision, and indexes can be compared only within one log.
     */
    public boolean supersedes(BackupContent other) {
        if (revision != other.revision || position.equals(Position.START) || other.position.equals(Position.START)) {
            return reaches(other);
        }
        return memberIds.equals(other.memberIds)
                && currentIds.equals(other.currentIds)
                && position.index() >= other.position.index();
    }
}
