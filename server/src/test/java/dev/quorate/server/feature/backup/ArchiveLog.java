/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.member.app.LogReplay;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.RevisionKeys;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The committed entries of one cluster in the {@link ArchiveModel}, and the real store after each of them. */
final class ArchiveLog {
    private static final Set<Bytes> OF_RAFT = Set.of(Buckets.CONSISTENT_INDEX, Buckets.TERM, Buckets.CONF_STATE);

    final NavigableMap<Long, State> states = new TreeMap<>(); // by index
    final Map<ArchiveLog, Long> ancestors = new HashMap<>(); // with the last index that this log has of each
    final Set<ArchiveLog> originals = new HashSet<>(); // the ancestors that it has left as a copy of all volumes
    long term;
    int site; // decides the peer URLs
    private final ArchiveModel world;
    private final StorageEngine engine = new MapStorageEngine(Buckets.ALL);
    private final LogReplay store;

    /** @param sentMillis the true time of the entry */
    record State(Entry entry, StorageReader rows, long revision, long sentMillis) {}

    /** Begins a log with the rows of a store. A restore and a recovery raise the revision, and a copy passes 0. */
    ArchiveLog(ArchiveModel world, StorageReader rows, Entry last, long revision) {
        this.world = world;
        term = last.term();
        WriteBatch batch = new WriteBatch();
        for (Bucket bucket : Buckets.ALL) {
            try (Cursor row = rows.scan(bucket, Bytes.EMPTY, null, false)) {
                while (row.next()) {
                    batch.put(
                            bucket,
                            Bytes.wrap(row.key().toArray()),
                            Bytes.wrap(row.value().toArray()));
                }
            }
        }
        if (revision != 0) {
            batch.put(Buckets.KEY, RevisionKeys.of(revision, 0), Bytes.EMPTY)
                    .put(Buckets.META, Buckets.SCHEDULED_COMPACT_REVISION, RevisionKeys.of(revision, 0));
        }
        batch.put(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(last.index()))
                .put(Buckets.META, Buckets.TERM, Buckets.longBytes(term));
        engine.write(batch, last.index());
        store = world.replayOn(engine);
        long reached = store.applyAndCompact(List.of());
        states.put(last.index(), new State(last, engine.snapshot(), reached, world.nowMillis));
    }

    void descendFrom(ArchiveLog parent, long fork) {
        ancestors.putAll(parent.ancestors);
        ancestors.put(parent, fork);
        originals.addAll(parent.originals);
        site = parent.site;
    }

    /** Returns whether this log has the same entry at an index as another one, as a copy has up to its fork. */
    boolean shares(ArchiveLog other, long index) {
        return other == this || (states.containsKey(index) && at(index).equals(other.states.get(index)));
    }

    /** Returns whether this log has the effect of an entry of a log. */
    boolean has(ArchiveLog other, long index) {
        return other == this || ancestors.getOrDefault(other, -1L) >= index;
    }

    /** Returns whether this log has taken the place of another one. A copy is only a rival of its original. */
    boolean succeeds(ArchiveLog other) {
        return ancestors.containsKey(other) && !originals.contains(other);
    }

    long lastIndex() {
        return states.lastKey();
    }

    State at(long index) {
        return Objects.requireNonNull(states.get(index));
    }

    /** Returns the first write of a client after an index; null if there is none. A compaction changes no key. */
    @Nullable
    State firstWriteAfter(long index) {
        return states.tailMap(index, false).values().stream()
                .filter(state -> state.entry.type() == EntryType.NORMAL
                        && !state.entry.data().isEmpty())
                .filter(state -> !(Commands.decode(state.entry.data()).command() instanceof Command.Compaction))
                .findFirst()
                .orElse(null);
    }

    /** Returns all rows that do not belong to Raft. */
    static List<Object> content(StorageReader rows) {
        List<Object> all = new ArrayList<>();
        for (Bucket bucket : Buckets.ALL) {
            try (Cursor row = rows.scan(bucket, Bytes.EMPTY, null, false)) {
                while (row.next()) {
                    if (!bucket.equals(Buckets.META) || !OF_RAFT.contains(row.key())) {
                        all.add(List.of(bucket, row.key(), row.value()));
                    }
                }
            }
        }
        return all;
    }

    void beginTerm() {
        term++;
        append(EntryType.NORMAL, Bytes.EMPTY);
    }

    void changeMember(ConfChange.Type type, long id) {
        Member member = new Member(id, "", List.of("http://m" + id + ".invalid:2380"), List.of(), false);
        append(EntryType.CONF_CHANGE, new ConfChange(id, type, id, MemberRecords.encode(member)).encode());
    }

    /** Appends a command of a client. Some fail, and many raise no revision. */
    void write() {
        Random random = world.random;
        Bytes key = Bytes.utf8("k" + random.nextInt(6));
        Bytes value = Bytes.utf8("v" + world.nextSerial());
        long lease = 1L + random.nextInt(3);
        PutRequest put = PutRequest.of(key, value);
        Command<?> command = switch (random.nextInt(16)) {
            case 0 -> new Command.DeleteRange(DeleteRangeRequest.of(KeyRange.single(key)));
            case 1, 2 ->
                new Command.Txn(new TxnRequest(
                        List.of(Compare.number(key, CompareTarget.VERSION, CompareResult.GREATER, 1)),
                        List.of(put, PutRequest.of(Bytes.utf8("other"), value)),
                        List.of()));
            case 3 ->
                new Command.Compaction(new CompactionRequest(at(lastIndex()).revision - random.nextInt(4), false));
            case 4, 5 -> new Command.LeaseGrant(new LeaseGrantRequest(5 + random.nextInt(100), lease));
            case 6 -> new Command.LeaseRevoke(lease);
            case 7, 8 -> new Command.Put(put.withLease(lease));
            case 9 -> new AuthCommand.UserAdd(key, Bytes.EMPTY, null, Bytes.utf8("aGFzaA=="));
            case 10 -> new AuthCommand.UserDelete(key);
            case 11 -> random.nextBoolean() ? new AuthCommand.RoleAdd(key) : new AuthCommand.UserGrantRole(key, key);
            default -> new Command.Put(put);
        };
        append(
                EntryType.NORMAL,
                Commands.encode(CommandHeader.of(world.nextSerial()), command, world.proposalMillis()));
    }

    /** Applies the new entries of another log to the rows of this one. */
    ArchiveLog following(ArchiveLog other) {
        for (State next : other.states.tailMap(lastIndex(), false).values()) {
            term = next.entry.term();
            append(next.entry.type(), next.entry.data());
        }
        return this;
    }

    void append(EntryType type, Bytes data) {
        Entry entry = new Entry(term, lastIndex() + 1, type, data);
        long revision = store.applyAndCompact(List.of(entry));
        states.put(entry.index(), new State(entry, engine.snapshot(), revision, world.nowMillis));
    }
}
