/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.server.node.Position;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apiguardian.api.API;

/**
 * The identity of one Raft log, from a bootstrap, a restore or a recovery on. Immutable.
 *
 * <p>Two ids for one log may make the seeds wait. One id for two logs would let each delete the backups of the other.
 *
 * @param id random; 0 until a leader has drawn it
 * @param serial number of the last backup that a leader has begun. A higher one in a record is of a copy of this log
 * @param millis when it began, and no earlier than the time of any backup in {@code seen}
 * @param forks by the id of each ancestor, the last entry that this log has of it; the oldest ancestor first
 * @param seen by the id of each history, its last backup when this history began
 */
@API(status = API.Status.INTERNAL)
public record BackupHistory(long id, long serial, long millis, Map<Long, Position> forks, Map<Long, Position> seen) {
    public static final BackupHistory NONE = new BackupHistory(0, 0, 0, Map.of(), Map.of());

    /** Among the ancestors of each history that descends from a restore. No history has this id. */
    private static final long RESTORE_MARK = 0;

    /** The history of a cluster that is restored from a file without a record. */
    public static final BackupHistory RESTORED =
            new BackupHistory(0, 0, 0, Map.of(RESTORE_MARK, Position.START), Map.of());

    /** Bounds the size of a record. The backups of a history that is forgotten stay. */
    private static final int HISTORIES_MAX = 64;

    /** Returns the history, still without an id, of a log that continues this one after an entry. */
    public BackupHistory forkedAt(Position end) {
        return id == 0 ? this : new BackupHistory(0, 0, 0, union(forks, Map.of(id, end)), seen);
    }

    BackupHistory withSerial(long number) {
        return new BackupHistory(id, number, millis, forks, seen);
    }

    /** Returns a history without an id that has seen some backups, the latest first, and this one's highest serial. */
    BackupHistory seeing(List<KnownSnapshot> backups) {
        BackupHistory all = NONE;
        for (int i = backups.size() - 1; i >= 0; i--) {
            KnownSnapshot backup = backups.get(i);
            BackupOrigin origin = backup.origin();
            if (origin != null) {
                Map<Long, Position> last = Map.of(origin.history().id, backup.position());
                all = all.plus(new BackupHistory(0, 0, origin.millis(), Map.of(), last));
                all = origin.history().id == id ? all.withSerial(Math.max(all.serial, origin.history().serial)) : all;
            }
        }
        return all;
    }

    /** Adds the ancestors of another history, and the backups that it has seen. */
    BackupHistory plus(BackupHistory other) {
        return new BackupHistory(
                id, serial, Math.max(millis, other.millis), union(forks, other.forks), union(seen, other.seen));
    }

    private static Map<Long, Position> union(Map<Long, Position> older, Map<Long, Position> newer) {
        Map<Long, Position> all = new LinkedHashMap<>(older);
        newer.forEach((id, end) -> all.merge(id, end, (one, other) -> one.compareTo(other) < 0 ? other : one));
        while (all.size() > HISTORIES_MAX) {
            all.remove(all.keySet().iterator().next());
        }
        return all;
    }

    /** Returns whether a member of the same log can exchange its history for this one, and forgets nothing. */
    boolean continues(BackupHistory other) {
        return id != 0
                && (other.id == 0
                        ? forks.keySet().containsAll(other.forks.keySet())
                        : (other.id == id && serial >= other.serial) || forks.containsKey(other.id));
    }

    /** Returns whether this log has inherited an entry of another history. */
    boolean inherits(long historyId, Position entry) {
        return reaches(forks, historyId, entry);
    }

    /**
     * Returns whether this history began after another one had reached an entry. A cluster that began empty follows
     * only its ancestors, since it may have lost its data by accident.
     */
    boolean follows(long historyId, Position entry) {
        boolean related = forks.containsKey(historyId) || forks.containsKey(RESTORE_MARK);
        return inherits(historyId, entry) || (related && reaches(seen, historyId, entry));
    }

    private static boolean reaches(Map<Long, Position> ends, long historyId, Position entry) {
        Position end = ends.get(historyId);
        return end != null && !entry.isBeyond(end);
    }

    Bytes encode() {
        ProtoWriter out = new ProtoWriter().varint(1, id).varint(2, millis).varint(5, serial);
        forks.forEach((history, end) -> out.bytesAlways(3, encode(history, end)));
        seen.forEach((history, end) -> out.bytesAlways(4, encode(history, end)));
        return out.toBytes();
    }

    private static Bytes encode(long history, Position end) {
        return new ProtoWriter()
                .varint(1, history)
                .varint(2, end.term())
                .varint(3, end.index())
                .toBytes();
    }

    static BackupHistory decode(Bytes bytes) {
        long id = 0;
        long serial = 0;
        long millis = 0;
        Map<Long, Position> forks = new LinkedHashMap<>();
        Map<Long, Position> seen = new LinkedHashMap<>();
        for (ProtoReader in = new ProtoReader(bytes); in.next(); ) {
            switch (in.field()) {
                case 1 -> id = in.varint();
                case 2 -> millis = in.varint();
                case 3 -> decodeEnd(in.message(), forks);
                case 4 -> decodeEnd(in.message(), seen);
                case 5 -> serial = in.varint();
                default -> in.skip();
            }
        }
        return new BackupHistory(id, serial, millis, forks, seen);
    }

    private static void decodeEnd(ProtoReader in, Map<Long, Position> ends) {
        long[] fields = new long[4];
        while (in.next()) {
            if (in.field() < fields.length) {
                fields[in.field()] = in.varint();
            } else {
                in.skip();
            }
        }
        ends.put(fields[1], new Position(fields[2], fields[3]));
    }
}
