/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.state;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.TimelineId;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot file, as its record stores it and as the seeds report it to each other. Immutable.
 *
 * @param content has the revision 0 for a file that only must not be lost to an empty cluster
 * @param millis the time of the state; 0 for a file without a record
 * @param origin null for a file without a record: of an earlier release, of etcd, or of {@code snapshot save}
 */
@API(status = API.Status.INTERNAL)
public record KnownSnapshot(
        String path,
        Kind kind,
        BackupContent content,
        @Nullable BackupOrigin origin,
        long millis) {
    public KnownSnapshot(String path, Kind kind, BackupContent content, @Nullable BackupOrigin origin) {
        this(path, kind, content, origin, origin == null ? 0 : origin.millis());
    }

    /** What a file means for a bootstrap. The order is stored. */
    public enum Kind {
        /** It is not restored, and a bootstrap must not lose its data. */
        PROTECTED,
        /** It is the file that {@code initial-snapshot} names. */
        NAMED,
        /** It is a backup in the directory that {@code initial-snapshot} names. */
        BACKUP,
        /** The path of {@code initial-snapshot} does not exist. */
        MISSING,
        /** Like {@code BACKUP}, but written at other peer addresses. It is restored only if an operator chooses it. */
        FOREIGN,
        /** It is a timeline that has writes, but no full backup. It cannot be restored. */
        LOG,
        /** It is a backup of which only the record is left. */
        LOST,
        /** The location of {@code initial-snapshot} is empty, and the seed's own backups do not go there. */
        EMPTY
    }

    public static KnownSnapshot withoutContent(String path, Kind kind) {
        return new KnownSnapshot(path, kind, BackupContent.NONE, null);
    }

    public KnownSnapshot at(String otherPath, Kind otherKind) {
        return new KnownSnapshot(otherPath, otherKind, content, origin, millis);
    }

    /** Returns this state with the log up to a segment. */
    public KnownSnapshot continuedTo(SegmentName last) {
        return new KnownSnapshot(path, kind, content.continuedTo(last), origin, Math.max(millis, last.millis()));
    }

    public boolean isOf(@Nullable TimelineId timeline) {
        return origin != null && timelineId().equals(timeline);
    }

    public boolean isOutvoted() {
        return origin != null && origin.writer().outvoted();
    }

    public KnownSnapshot asOutvoted() {
        return new KnownSnapshot(path, kind, content, origin == null ? null : origin.withOutvoted(true), millis);
    }

    /** Returns this state as a replay on a good backup gives it. */
    public KnownSnapshot asReplayed() {
        return new KnownSnapshot(path, kind, content, origin == null ? null : origin.withOutvoted(false), millis);
    }

    /** Returns a sentence about a file that {@linkplain #isOutvoted is outvoted}. */
    public String describeOutvoted() {
        long member = Objects.requireNonNull(origin).writer().member();
        return path + " may have wrong data, since "
                + (member == 0
                        ? "an outvoted member may have written it"
                        : "the outvoted member " + Long.toHexString(member) + " has written it");
    }

    public long revision() {
        return content.revision();
    }

    public Position position() {
        return content.position();
    }

    /** Returns the timeline that has written this file, which must have a record. */
    public TimelineId timelineId() {
        return Objects.requireNonNull(origin).timeline().id();
    }

    /** Returns whether both files are of one timeline, or neither has a record. */
    public boolean sharesTimelineWith(KnownSnapshot other) {
        return (origin == null || other.origin == null)
                ? origin == null && other.origin == null
                : timelineId().equals(other.timelineId());
    }

    /** Returns the ancestry of a cluster that is restored from this file. */
    public Ancestry restoredAncestry() {
        return origin == null
                ? Ancestry.RESTORED
                : origin.timeline().forkAt(position()).afterRestore();
    }

    public boolean isRestorable() {
        return kind == Kind.NAMED || kind == Kind.BACKUP;
    }

    /** Returns whether this file is restorable, or would be if an operator chose its timeline. */
    public boolean isOffered() {
        return isRestorable() || kind == Kind.FOREIGN;
    }

    /** Returns whether this file is as late as another one, or later. No clock decides that. */
    public boolean supersedes(KnownSnapshot other) {
        if (origin == null || other.origin == null) {
            return content.supersedes(other.content);
        }
        return sharesTimelineWith(other)
                ? position().compareTo(other.position()) >= 0
                : origin.timeline().ancestry().follows(other.timelineId(), other.position());
    }

    /** Returns a phrase that begins with a verb. */
    public String describe() {
        if (kind == Kind.MISSING) {
            return "does not find its initial-snapshot " + path;
        } else if (kind == Kind.EMPTY) {
            return "finds no backup in " + path;
        } else if (kind == Kind.LOG) {
            return "has the log of timeline " + timelineId() + ", but no full backup of it";
        } else if (kind == Kind.LOST) {
            return "has only the record of the backup " + path;
        } else if (revision() == 0) {
            return "has the file " + path + ", which has other peer URLs, no name of a backup, or the alarm CORRUPT";
        }
        return "has the snapshot " + path + " of revision " + revision()
                + (position().index() == 0 ? "" : " at index " + position().index())
                + (origin == null ? "" : " of timeline " + timelineId());
    }

    public Bytes encode() {
        ProtoWriter out =
                new ProtoWriter().string(1, path).varint(2, kind.ordinal()).varint(3, revision());
        content.memberIds().stream().sorted().forEach(id -> out.varintAlways(4, id));
        content.currentIds().stream().sorted().forEach(id -> out.varintAlways(5, id));
        return out.varint(6, position().term())
                .varint(7, position().index())
                .bool(8, content.corrupt())
                .bytes(9, content.checksum())
                .bytes(10, origin == null ? Bytes.EMPTY : origin.encode())
                .varint(11, origin == null || millis == origin.millis() ? 0 : millis)
                .toBytes();
    }

    /** Throws an unchecked exception if the bytes are malformed. */
    public static KnownSnapshot decode(Bytes bytes) {
        String path = "";
        Kind kind = Kind.PROTECTED;
        long revision = 0;
        Set<Long> ids = new TreeSet<>();
        Set<Long> current = new TreeSet<>();
        long term = 0;
        long index = 0;
        long millis = 0;
        boolean corrupt = false;
        Bytes checksum = Bytes.EMPTY;
        @Nullable BackupOrigin origin = null;
        for (ProtoReader in = new ProtoReader(bytes); in.next(); ) {
            switch (in.field()) {
                case 1 -> path = in.string();
                case 2 -> kind = kindOf(in.varint());
                case 3 -> revision = in.varint();
                case 4 -> ids.add(in.varint());
                case 5 -> current.add(in.varint());
                case 6 -> term = in.varint();
                case 7 -> index = in.varint();
                case 8 -> corrupt = in.bool();
                case 9 -> checksum = in.bytes();
                case 10 -> origin = BackupOrigin.decode(in.bytes());
                case 11 -> millis = in.varint();
                default -> in.skip();
            }
        }
        return new KnownSnapshot(
                path,
                kind,
                new BackupContent(revision, new Position(term, index), corrupt, ids, current, checksum),
                origin,
                origin == null || millis != 0 ? millis : origin.millis());
    }

    /** A kind of a later release is not restored. */
    private static Kind kindOf(long number) {
        return number >= 0 && number < Kind.values().length ? Kind.values()[(int) number] : Kind.PROTECTED;
    }
}
