/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.digest;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.problem.DataOrigin;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Everything that one member knows from the comparison of writes. It is saved, and sent to peers. Not thread-safe.
 *
 * <p>The fields are the differences (1), the verdicts (2), the owner (3), the installed snapshot (4), the received ones
 * (5), the equalled peers (6) and the loss of an earlier record (7). Release 0.0.7 knows only the first, and 0.0.8 the
 * first five.
 */
@API(status = API.Status.INTERNAL)
public final class ComparisonRecord {
    private static final int ID_LIST_FIELD = 5;

    final Map<Long, Difference> differences = new TreeMap<>(); // by peer
    final Map<Long, VerdictState> verdicts = new TreeMap<>(); // by member
    final Map<Long, Long> received = new TreeMap<>(); // the senders of snapshots that Raft may still install, by index
    final Map<Long, Long> equalled = new TreeMap<>(); // see DataOrigin
    boolean incomplete; // whether an earlier record was unreadable
    long owner; // 0 in an empty record, and in one of release 0.0.7
    long snapshotIndex; // of the last installed snapshot; 0 for none
    long snapshotSender;

    /** Returns whether a verdict on a member stands. */
    public boolean isOutvoted(long member) {
        VerdictState verdict = verdicts.get(member);
        return verdict != null && verdict.stands();
    }

    /** Returns whether an operator has lifted the latest verdict on a member. */
    public boolean isLifted(long member) {
        VerdictState verdict = verdicts.get(member);
        return verdict != null && verdict.lifted();
    }

    /** Returns the member in whose data directory this record is stored; 0 if that is not known. */
    public long owner() {
        return owner;
    }

    /** Returns the members on which a verdict stands. */
    public List<Long> outvoted() {
        return verdicts.keySet().stream().filter(this::isOutvoted).toList();
    }

    /**
     * Merges the verdicts of another record. A standing verdict on the owner ends here only if it was lifted: peers
     * also end it when they remove the owner, but its data is then still wrong.
     */
    public void learn(ComparisonRecord other) {
        other.verdicts.values().stream()
                .filter(one -> one.stands() || one.lifted() || one.member() != owner || !isOutvoted(owner))
                .forEach(this::learn);
    }

    void learn(VerdictState verdict) {
        verdicts.merge(verdict.member(), verdict, VerdictState::merge);
    }

    /** Returns a record that has only the lifted verdicts, including that on this member. */
    public Bytes lifting(long member) {
        ComparisonRecord lifts = new ComparisonRecord();
        verdicts.values().stream()
                .filter(one -> one.lifted() || one.member() == member)
                .forEach(one -> lifts.learn(one.asLifted()));
        return lifts.encode();
    }

    /** Records that a snapshot replaces the data, if it is among the received ones. */
    void install(long index) {
        Long sender = received.remove(index);
        if (sender != null) {
            snapshotIndex = index;
            snapshotSender = sender;
            equalled.clear();
        }
    }

    /** A lost record may have named a snapshot, so the data then counts as a copy from an unknown sender. */
    DataOrigin origin() {
        return new DataOrigin(Math.max(snapshotIndex, incomplete ? 1 : 0), snapshotSender, equalled);
    }

    /** Takes over the result of a hash check, unless a snapshot has replaced the data since. */
    void addEqualled(DataOrigin compared) {
        if (compared.snapshotIndex() == origin().snapshotIndex()) {
            compared.equalled().forEach((peer, epoch) -> equalled.merge(peer, epoch, Math::max));
        }
    }

    /** Returns whether the owner's hash has led to a verdict that is now lifted, and both sides keep their data. */
    boolean stillDiffers(@Nullable VerdictState verdict) {
        return verdict != null
                && verdict.lifted()
                && verdict.isByHash()
                && verdict.majority().contains(owner)
                && snapshotIndex <= verdict.last()
                && equalled.getOrDefault(verdict.member(), 0L) < verdict.last();
    }

    void begin(long member, long after, long last, Set<Long> majority) {
        VerdictState known = verdicts.get(member);
        learn(new VerdictState(member, known == null ? 1 : known.round() + 1, after, last, Long.MAX_VALUE, false, majority));
    }

    Bytes encode() {
        ProtoWriter out = new ProtoWriter();
        differences.values().forEach(one -> nest(out, 1, one::write));
        verdicts.values().forEach(one -> nest(out, 2, one::write));
        if (snapshotIndex > 0) {
            nest(out, 4, inner -> inner.varint(1, snapshotIndex).varint(2, snapshotSender));
        }
        received.forEach(
                (index, sender) -> nest(out, 5, inner -> inner.varint(1, index).varint(2, sender)));
        equalled.forEach(
                (peer, epoch) -> nest(out, 6, inner -> inner.varint(1, peer).varint(2, epoch)));
        out.bool(7, incomplete);
        boolean empty = differences.isEmpty() && verdicts.isEmpty() && snapshotIndex == 0 && received.isEmpty();
        return empty ? Bytes.EMPTY : out.varint(3, owner).toBytes();
    }

    private static void nest(ProtoWriter out, int field, Consumer<ProtoWriter> content) {
        int mark = out.begin(field);
        content.accept(out);
        out.end(mark);
    }

    /** Decodes a record, which the result of {@link #lifting} may follow. */
    public static ComparisonRecord decode(Bytes message) {
        ComparisonRecord record = new ComparisonRecord();
        for (ProtoReader in = new ProtoReader(message); in.next(); ) {
            switch (in.field()) {
                case 1 -> {
                    Difference one = Difference.read(in.message());
                    record.differences.put(one.peer(), one);
                }
                case 2 -> record.learn(VerdictState.read(in.message()));
                case 3 -> record.owner = in.varint();
                case 4 -> {
                    long[] fields = numbers(in.message(), new TreeSet<>());
                    record.snapshotIndex = fields[1];
                    record.snapshotSender = fields[2];
                }
                case 5, 6 -> {
                    Map<Long, Long> pairs = in.field() == 5 ? record.received : record.equalled;
                    long[] fields = numbers(in.message(), new TreeSet<>());
                    pairs.put(fields[1], fields[2]);
                }
                case 7 -> record.incomplete = in.bool();
                default -> in.skip();
            }
        }
        return record;
    }

    /** Returns the numbers of a message by field, and collects its list of member IDs. */
    static long[] numbers(ProtoReader in, Set<Long> ids) {
        long[] fields = new long[8];
        while (in.next()) {
            if (in.field() == ID_LIST_FIELD) {
                ids.add(in.varint());
            } else if (in.field() < fields.length) {
                fields[in.field()] = in.varint();
            } else {
                in.skip();
            }
        }
        return fields;
    }
}
