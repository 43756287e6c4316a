/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.apply.LoggedMembers;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalSurvey;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.Commands;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.boot.BootException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/** Compares the member rows with the WAL, and corrects those of etcd 3.5; see {@link LoggedMembers}. */
@API(status = API.Status.INTERNAL)
public final class MemberRows {
    private static final Logger LOG = Logs.of(MemberRows.class);

    private MemberRows() {}

    /**
     * Throws {@link BootException} if the WAL is provably that of another cluster. A store has no cluster ID, but it
     * lists each voter with which its WAL begins, as a member or as removed. The WAL's own member alone proves nothing,
     * since a new member applies older entries before its own addition. Call this before {@link #correct}.
     */
    public static void refuseForeignWal(Path wal, WalContent log, StorageEngine store) {
        SnapshotMark start = log.snapshot();
        if (knows(store, log.memberId())
                || StoreReplacement.storedIndex(store) < Math.max(1, start.index())
                || store.get(Buckets.META, Buckets.TERM) == null) { // etcd 3.4, whose restore writes no member rows
            return;
        }
        List<Long> voters = new ArrayList<>(start.confState().voters()); // none in the records of etcd 3.4
        if (start.index() == 0) {
            new WalSurvey(wal).forEach(0, entry -> {
                if (entry.index() == 1 && entry.type() == EntryType.CONF_CHANGE) {
                    voters.add(ConfChange.decode(entry.data()).nodeId());
                }
            });
        }
        if (!voters.isEmpty() && voters.stream().noneMatch(id -> knows(store, id))) {
            throw new BootException("the WAL in " + wal + " belongs to another cluster: the store has never had its"
                    + " member " + Long.toHexString(log.memberId()) + ". Pass the --wal-dir of this data dir's member");
        }
    }

    private static boolean knows(StorageEngine store, long member) {
        Bytes key = MemberRecords.key(member);
        return store.get(Buckets.MEMBERS, key) != null || store.get(Buckets.MEMBERS_REMOVED, key) != null;
    }

    /** Called before the rows are read. The store must contain the snapshot at which the log starts. */
    public static void correct(Path wal, Path snap, StorageEngine engine, SnapshotMark snapshot) {
        WalSurvey log = new WalSurvey(wal);
        if (!LoggedMembers.areNeeded(engine)
                && (engine.get(Buckets.META, Buckets.STORAGE_VERSION) != null || log.endsWithOwnRecord())) {
            return;
        }
        long applied = StoreReplacement.storedIndex(engine);
        NavigableMap<Long, Consumer<LoggedMembers>> steps = new TreeMap<>();
        log.forEach(snapshot.index(), entry -> {
            long index = entry.index();
            steps.tailMap(index, true).clear(); // a later leader has replaced these entries
            if (index <= snapshot.index() || index > applied) {
                return;
            }
            if (entry.type() == EntryType.CONF_CHANGE) {
                Entry copy = new Entry(
                        entry.term(),
                        index,
                        entry.type(),
                        Bytes.wrap(entry.data().toArray()));
                steps.put(index, members -> members.change(copy));
            } else if (command(entry) instanceof Command.ClusterMemberAttrSet attributes) {
                steps.put(index, members -> members.publish(attributes));
            }
        });
        LoggedMembers members = new LoggedMembers(engine, snapshot.confState(), v2Store(snap, snapshot));
        steps.values().forEach(step -> step.accept(members));
        members.correctRows();
    }

    private static Command<?> command(Entry entry) {
        V2Entry request = V2Entry.of(entry);
        return request == null ? Commands.decode(entry.data()).command() : request.toCommand();
    }

    private static Bytes v2Store(Path snap, SnapshotMark snapshot) {
        if (snapshot.index() == 0) {
            return Bytes.EMPTY;
        }
        String name = String.format(Locale.ROOT, "%016x-%016x.snap", snapshot.term(), snapshot.index());
        Path file = snap.resolve(name);
        try {
            return v2Store(Files.readAllBytes(file));
        } catch (IOException | MalformedProtoException e) {
            LOG.atWarn()
                    .addKeyValue("path", file)
                    .addKeyValue("error", FailureText.of(e))
                    .log("cannot read the snapshot file; check the URLs in \"member list\", which may be outdated");
            return Bytes.EMPTY;
        }
    }

    /** Decodes {@code snappb.snapshot { 1: CRC-32C of field 2, 2: raftpb.Snapshot { 1: JSON of the v2 store } }}. */
    private static Bytes v2Store(byte[] file) throws IOException {
        ProtoReader outer = new ProtoReader(Bytes.wrap(file));
        long sum = outer.next() && outer.field() == 1 ? outer.varint() : -1;
        Bytes data = outer.next() ? outer.bytes() : Bytes.EMPTY;
        CRC32C crc = new CRC32C();
        crc.update(data.sharedArray(), data.sharedOffset(), data.length());
        if (crc.getValue() != sum) {
            throw new IOException("CRC mismatch");
        }
        ProtoReader snapshot = new ProtoReader(data);
        return snapshot.next() && snapshot.field() == 1 ? snapshot.bytes() : Bytes.EMPTY;
    }
}
