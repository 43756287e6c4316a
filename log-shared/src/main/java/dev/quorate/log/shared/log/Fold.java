/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import static dev.quorate.schema.ClockRevisions.MICROS_OF_2020;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Row;
import dev.quorate.schema.ClockRevisions;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;

/**
 * Turns rows into entries, terms and the list of instances. It is a pure function of the rows, so all instances agree,
 * and the database knows nothing of this.
 */
final class Fold {
    private static final int MICROS_PER_TERM = 1000;
    /** A longer pause between rows causes a jump, since a copy of the tables may have served clients meanwhile. */
    private static final long COLD_MICROS = 10_000_000;

    private static final int IDENTITIES_MAX = 32;
    /** The space that the database needs for a row, beside its data. */
    private static final int ROW_BYTES = 160;

    /** A present instance, with the sequence number, the applied row and the clock of its last batch. */
    record Instance(long session, long capacity, long sequence, long row, long clockMicros) {}

    final Map<Long, Instance> instances = new TreeMap<>();
    /** The last identities of the database, the current one last. */
    final ArrayDeque<String> identities = new ArrayDeque<>();

    /**
     * The present instances that have written since the last load and the last new identity. In a copy of the database,
     * the other ones may belong to the original. It is not stored, affects no entry, and may be read by any thread.
     */
    final Set<Long> writers = ConcurrentHashMap.newKeySet();

    Position position = Position.ORIGIN;
    long index;
    long term;
    long leader;
    /** The size of all rows since the store's creation. */
    long bytes;
    /** Added to the clock's revision, if an import was ahead of it. */
    long revisionOffset;

    /** Until the first hello, this is the least quota that imported data needs. */
    private long quota;
    /** The stamp of the last row; 0 if it has none. */
    private long stampMicros;

    /** Returns the state of a store that begins with imported data. Each raise will exceed its revision. */
    static Fold ofImport(Position position, long revision, long quotaBytes, long clockMicros) {
        Fold fold = new Fold();
        fold.position = position;
        fold.revisionOffset = Math.max(0, revision + 2 - fold.revisionAt(clockMicros));
        fold.quota = quotaBytes;
        return fold;
    }

    /** Returns whether a batch is neither a repetition, nor from an instance that has been dropped since. */
    boolean counts(Batch batch) {
        Instance writer = instances.get(batch.writer());
        return batch.session() == 0
                || (writer != null && writer.session == batch.session() && batch.sequence() > writer.sequence);
    }

    /**
     * Takes the next row.
     *
     * @param fenced gets the position of each item of a past term
     */
    void next(Row row, Batch batch, List<Entry> entries, IntConsumer fenced) {
        position = row.position();
        bytes += sizeOf(row);
        if (batch.stampMicros() != 0) {
            jumpIfDue(batch, entries);
        }
        stampMicros = batch.stampMicros();
        if (!counts(batch)) {
            return;
        }
        for (int i = 0; i < batch.items().size(); i++) {
            Batch.Item item = batch.items().get(i);
            boolean entitled = batch.writer() == leader || item.type() == Batch.Type.CLAIM;
            if (item.term() != 0 && (item.term() != term || !entitled)) {
                fenced.accept(i);
                continue;
            }
            switch (item.type()) {
                case COMMAND -> add(item.data(), entries);
                case HELLO -> hello(batch, Batch.Hello.decode(item.data()), entries);
                case CLAIM -> lead(batch.writer(), entries);
                case DROP -> drop(new Fields(item.data()).number(), entries);
                case WATCHES -> {}
            }
        }
        Batch.Progress progress = batch.progress();
        instances.computeIfPresent(
                batch.writer(),
                (id, old) -> new Instance(
                        old.session,
                        old.capacity,
                        Math.max(old.sequence, batch.sequence()),
                        progress.row(),
                        progress.clockMicros()));
        if (instances.containsKey(batch.writer())) {
            writers.add(batch.writer());
        }
    }

    static int sizeOf(Row row) {
        return ROW_BYTES + row.data().length();
    }

    /** Lets the revision and the term pass those of any history that the database may have lost before this row. */
    private void jumpIfDue(Batch batch, List<Entry> entries) {
        Batch.Hello hello = batch.hello();
        boolean newIdentity = hello != null && !hello.identity().equals(identities.peekLast());
        boolean cold = stampMicros == 0 || isColdAt(batch.stampMicros()) || (hello != null && instances.isEmpty());
        long floor = hello == null ? 0 : hello.floor();
        if (newIdentity || cold || floor != 0) {
            term = Math.max(term, (batch.stampMicros() - MICROS_OF_2020) / MICROS_PER_TERM);
            lead(leader, entries);
            boolean compacts = hello != null && hello.raises();
            long target = revisionAt(batch.stampMicros());
            add(LogCommand.JUMP.entry(target, floor, compacts ? 1 : 0, newIdentity ? 1 : 0, cold ? 1 : 0), entries);
        }
    }

    /** Returns whether the last row is stamped, and so old that a row at this time would cause a jump. */
    boolean isColdAt(long clockMicros) {
        return stampMicros != 0 && clockMicros - stampMicros > COLD_MICROS;
    }

    /** Returns the format of the last row. */
    int format() {
        return stampMicros == 0 ? 1 : 2;
    }

    private void add(Bytes data, List<Entry> entries) {
        entries.add(new Entry(term, ++index, EntryType.NORMAL, data));
    }

    private void lead(long id, List<Entry> entries) {
        leader = id;
        term++;
        add(Bytes.EMPTY, entries);
    }

    private void hello(Batch batch, Batch.Hello hello, List<Entry> entries) {
        if (leader == 0) {
            lead(batch.writer(), entries);
        }
        boolean changed = !hello.identity().equals(identities.peekLast());
        boolean raises = changed && (hello.raises() || !identities.isEmpty());
        if (format() == 1 && (raises || hello.floor() != 0)) {
            add(
                    LogCommand.RAISE.entry(revisionAt(batch.progress().clockMicros()), hello.floor(), raises ? 1 : 0),
                    entries);
        }
        if (!instances.containsKey(batch.writer())) {
            instances.put(
                    batch.writer(), new Instance(position.row(), hello.limits().capacity(), 0, 0, 0));
            quota = quotaWith(hello.limits());
            add(LogCommand.JOIN.entry(hello.member()), entries);
        }
        if (changed) {
            writers.clear();
            identities.add(hello.identity());
            if (identities.size() > IDENTITIES_MAX) {
                identities.remove();
            }
        }
    }

    /** Removes an instance. If it was the leader, the instance with the highest applied row succeeds it. */
    private void drop(long id, List<Entry> entries) {
        if (instances.remove(id) == null) {
            return;
        }
        writers.remove(id);
        add(LogCommand.LEAVE.entry(id), entries);
        if (id == leader) {
            leader = 0;
            instances.entrySet().stream()
                    .max(Comparator.comparingLong(one -> one.getValue().row))
                    .ifPresent(next -> lead(next.getKey(), entries));
        }
    }

    /** Returns the revision of a jump or raise at a time of the database's clock. */
    long revisionAt(long clockMicros) {
        return ClockRevisions.at(clockMicros) + revisionOffset;
    }

    /** Returns the quota after an instance with these limits has joined. */
    long quotaWith(Replica.Limits limits) {
        if (limits.configured() != 0) {
            return limits.configured();
        }
        return identities.isEmpty() ? Math.max(quota, limits.initial()) : quota;
    }

    long storedQuota() {
        return quota;
    }

    /** Returns the quota that is enforced. A larger one waits until the instances that cannot hold it have left. */
    long quota() {
        long least = quota == 0 ? Long.MAX_VALUE : quota;
        for (Instance instance : instances.values()) {
            least = Math.min(least, instance.capacity);
        }
        return least;
    }

    Bytes encode() {
        ProtoWriter out = new ProtoWriter();
        if (format() > 1) {
            out.bytesAlways(2, Fields.of(stampMicros).toBytes());
        }
        Fields.add(out, position.row()).bytesAlways(2, position.link());
        Fields.add(out, index, term, leader, bytes, revisionOffset, quota, identities.size());
        identities.forEach(identity -> out.stringAlways(2, identity));
        instances.forEach(
                (id, one) -> Fields.add(out, id, one.session, one.capacity, one.sequence, one.row, one.clockMicros));
        return out.toBytes();
    }

    void restore(Bytes encoded) {
        Fields in = new Fields(encoded);
        Fields extension = in.extension();
        stampMicros = extension.hasMore() ? extension.number() : 0;
        position = new Position(in.number(), in.bytes());
        index = in.number();
        term = in.number();
        leader = in.number();
        bytes = in.number();
        revisionOffset = in.number();
        quota = in.number();
        identities.clear();
        for (long left = in.number(); left > 0; left--) {
            identities.add(in.bytes().toUtf8());
        }
        instances.clear();
        writers.clear();
        while (in.hasMore()) {
            instances.put(in.number(), new Instance(in.number(), in.number(), in.number(), in.number(), in.number()));
        }
    }
}
