/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.problem.DataOrigin;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Everything that one member knows from the comparison of writes. It is saved, and sent to peers. Not thread-safe.
 *
 * <p>{@code RecordKeeper.change} makes a copy, which the classes of this package then change directly. A published
 * record never changes. Release 0.0.7 knows only the first of the encoded fields, and 0.0.8 the first five.
 */
@API(status = API.Status.INTERNAL)
public final class ComparisonRecord {
    private static final int DIFFERENCE = 1;
    private static final int VERDICT = 2;
    private static final int OWNER = 3;
    private static final int INSTALLED_SNAPSHOT = 4;
    private static final int PENDING_SNAPSHOT = 5;
    private static final int MATCHED_PEER = 6;
    private static final int INCOMPLETE = 7;
    private static final int ID_LIST_FIELD = 5; // within a difference or a verdict

    final Map<Long, Difference> differences = new TreeMap<>(); // by peer
    final Map<Long, VerdictState> verdicts = new TreeMap<>(); // by member
    final Map<Long, Long> pendingSnapshots = new TreeMap<>(); // senders by index; Raft may still install these
    final Map<Long, Long> matchedPeers = new TreeMap<>(); // epochs of the peers that have had the same hash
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

    /** Records that a snapshot replaces the data, if it is among the pending ones. */
    void install(long index) {
        Long sender = pendingSnapshots.remove(index);
        if (sender != null) {
            setSnapshot(index, sender);
            matchedPeers.clear();
        }
    }

    private void setSnapshot(long index, long sender) {
        snapshotIndex = index;
        snapshotSender = sender;
    }

    /** A lost record may have named a snapshot, so the data then counts as a copy from an unknown sender. */
    DataOrigin origin() {
        return new DataOrigin(Math.max(snapshotIndex, incomplete ? 1 : 0), snapshotSender, matchedPeers);
    }

    /** Takes over the result of a hash check, unless a snapshot has replaced the data since. */
    void addMatchedPeers(DataOrigin compared) {
        if (compared.snapshotIndex() == origin().snapshotIndex()) {
            compared.matchedPeers().forEach((peer, epoch) -> matchedPeers.merge(peer, epoch, Math::max));
        }
    }

    /** Returns whether the owner's hash has led to a verdict that is now lifted, and both sides keep their data. */
    boolean stillDiffers(@Nullable VerdictState verdict) {
        return verdict != null
                && verdict.lifted()
                && verdict.isByHash()
                && verdict.majority().contains(owner)
                && snapshotIndex <= verdict.last()
                && matchedPeers.getOrDefault(verdict.member(), 0L) < verdict.last();
    }

    void begin(long member, long after, long last, Set<Long> majority) {
        VerdictState known = verdicts.get(member);
        learn(new VerdictState(
                member, known == null ? 1 : known.round() + 1, after, last, Long.MAX_VALUE, false, majority));
    }

    Bytes encode() {
        ProtoWriter out = new ProtoWriter();
        differences.values().forEach(one -> nest(out, DIFFERENCE, one::write));
        verdicts.values().forEach(one -> nest(out, VERDICT, one::write));
        if (snapshotIndex > 0) {
            writePair(out, INSTALLED_SNAPSHOT, snapshotIndex, snapshotSender);
        }
        pendingSnapshots.forEach((index, sender) -> writePair(out, PENDING_SNAPSHOT, index, sender));
        matchedPeers.forEach((peer, epoch) -> writePair(out, MATCHED_PEER, peer, epoch));
        out.bool(INCOMPLETE, incomplete);
        boolean empty = differences.isEmpty() && verdicts.isEmpty() && snapshotIndex == 0 && pendingSnapshots.isEmpty();
        return empty ? Bytes.EMPTY : out.varint(OWNER, owner).toBytes();
    }

    private static void nest(ProtoWriter out, int field, Consumer<ProtoWriter> content) {
        int mark = out.begin(field);
        content.accept(out);
        out.end(mark);
    }

    private static void writePair(ProtoWriter out, int field, long first, long second) {
        nest(out, field, inner -> inner.varint(1, first).varint(2, second));
    }

    private static void readPair(ProtoReader in, BiConsumer<Long, Long> target) {
        long[] byField = numbers(in, new TreeSet<>());
        target.accept(byField[1], byField[2]);
    }

    /** Decodes a record, which the result of {@link #lifting} may follow. */
    public static ComparisonRecord decode(Bytes message) {
        ComparisonRecord record = new ComparisonRecord();
        for (ProtoReader in = new ProtoReader(message); in.next(); ) {
            switch (in.field()) {
                case DIFFERENCE -> {
                    Difference one = Difference.read(in.message());
                    record.differences.put(one.peer(), one);
                }
                case VERDICT -> record.learn(VerdictState.read(in.message()));
                case OWNER -> record.owner = in.varint();
                case INSTALLED_SNAPSHOT -> readPair(in.message(), record::setSnapshot);
                case PENDING_SNAPSHOT -> readPair(in.message(), record.pendingSnapshots::put);
                case MATCHED_PEER -> readPair(in.message(), record.matchedPeers::put);
                case INCOMPLETE -> record.incomplete = in.bool();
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
