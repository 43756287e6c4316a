/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.snapshot.SnapshotFile;
import java.util.Set;
import java.util.TreeSet;
import org.apiguardian.api.API;

/**
 * A snapshot file on the disk of one instance, as the other instances learn of it. Immutable.
 *
 * @param revision 0 for a file that only must not be lost to an empty cluster
 * @param memberIds the current and the removed members. A snapshot has all those of the earlier ones of its history
 */
@API(status = API.Status.INTERNAL)
public record KnownSnapshot(String path, Kind kind, long revision, Set<Long> memberIds) {
    /** What a file means for a bootstrap. The order is stored. */
    public enum Kind {
        /** It is not restored, and a bootstrap must not lose its data. */
        PROTECTED,
        /** It is the file that {@code initial-snapshot} names. */
        NAMED,
        /** It is a backup in the directory that {@code initial-snapshot} names. */
        BACKUP,
        /** The path of {@code initial-snapshot} does not exist. */
        MISSING
    }

    /** Reads all keys of a file. */
    public static KnownSnapshot of(String path, Kind kind, SnapshotFile file) {
        return new KnownSnapshot(path, kind, BackupContent.of(file).revision(), BackupContent.memberIds(file));
    }

    public boolean isRestorable() {
        return kind == Kind.NAMED || kind == Kind.BACKUP;
    }

    /**
     * Returns whether this file continues the history of another one. The two sides of a split brain admit different
     * members.
     */
    public boolean supersedes(KnownSnapshot other) {
        return other.revision == 0 || (revision >= other.revision && memberIds.containsAll(other.memberIds));
    }

    /** Returns a phrase that begins with a verb. */
    public String describe() {
        if (kind == Kind.MISSING) {
            return "does not find its initial-snapshot " + path;
        }
        return "has the " + (revision == 0 ? "file " : "snapshot ") + path
                + (revision == 0
                        ? ", which has other peer URLs, no name of a backup, or the alarm CORRUPT"
                        : " of revision " + revision);
    }

    public Bytes encode() {
        ProtoWriter out =
                new ProtoWriter().string(1, path).varint(2, kind.ordinal()).varint(3, revision);
        memberIds.stream().sorted().forEach(id -> out.varintAlways(4, id));
        return out.toBytes();
    }

    /** Throws an unchecked exception if the bytes are malformed. */
    public static KnownSnapshot decode(Bytes bytes) {
        String path = "";
        Kind kind = Kind.PROTECTED;
        long revision = 0;
        Set<Long> ids = new TreeSet<>();
        for (ProtoReader in = new ProtoReader(bytes); in.next(); ) {
            switch (in.field()) {
                case 1 -> path = in.string();
                case 2 -> kind = kindOf(in.varint());
                case 3 -> revision = in.varint();
                case 4 -> ids.add(in.varint());
                default -> in.skip();
            }
        }
        return new KnownSnapshot(path, kind, revision, ids);
    }

    /** A kind of a later release is not restored. */
    private static Kind kindOf(long number) {
        return number >= 0 && number < Kind.values().length ? Kind.values()[(int) number] : Kind.PROTECTED;
    }
}
