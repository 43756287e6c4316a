/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.raft.spi.SharedLog.Row;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.util.ArrayList;
import java.util.List;

/**
 * The data of a row: what one instance has appended with one call.
 *
 * @param session the row with which the writer has joined; 0 in a row that has a {@link Hello} as its only item
 * @param sequence grows with each batch of the writer, and stays in a retry
 */
record Batch(long writer, long session, long sequence, Progress progress, List<Item> items) {
    /** The format of rows and snapshots. It also covers the commands, and how the sums of writes are computed. */
    static final int FORMAT = 1;

    /** What the writer had applied, and the database's clock as it last saw it. */
    record Progress(long row, long index, long sum, long clockMicros) {}

    /** The position in this list is stored. */
    enum Type {
        COMMAND,
        HELLO,
        /** Takes over the chores, if the term is still the current one. */
        CLAIM,
        /** Removes the instance whose ID is the data. */
        DROP
    }

    private static final List<Type> TYPES = List.of(Type.values());

    /** @param term unless it is 0 or the item is a claim, the item counts only if its writer leads in this term */
    record Item(Type type, long term, Bytes data) {
        static Item drop(long id, long term) {
            return new Item(Type.DROP, term, Fields.of(id).toBytes());
        }
    }

    /**
     * The first row of an instance under each identity of the database, and after it was dropped. It may be repeated.
     *
     * @param floor a revision of a lost history, which the store must exceed; 0 for none
     */
    record Hello(String identity, long floor, boolean firstRaise, Replica.Limits limits, Bytes member) {
        Item item() {
            ProtoWriter out = new ProtoWriter().stringAlways(2, identity);
            Fields.add(out, floor, firstRaise ? 1 : 0, limits.configured(), limits.initial(), limits.capacity());
            return new Item(Type.HELLO, 0, out.bytesAlways(2, member).toBytes());
        }

        static Hello decode(Bytes data) {
            Fields in = new Fields(data);
            return new Hello(
                    in.bytes().toUtf8(),
                    in.number(),
                    in.number() != 0,
                    new Replica.Limits(in.number(), in.number(), in.number()),
                    in.bytes());
        }
    }

    Bytes encode() {
        ProtoWriter out = Fields.of(
                FORMAT, writer, session, sequence, progress.row, progress.index, progress.sum, progress.clockMicros);
        for (Item item : items) {
            Fields.add(out, TYPES.indexOf(item.type), item.term).bytesAlways(2, item.data);
        }
        return out.toBytes();
    }

    /** @throws SharedLogException if the row is not understood completely */
    static Batch decode(Row row) {
        try {
            Fields in = new Fields(row.data());
            requireFormat(in.number());
            Batch batch = new Batch(
                    in.number(),
                    in.number(),
                    in.number(),
                    new Progress(in.number(), in.number(), in.number(), in.number()),
                    new ArrayList<>());
            while (in.hasMore()) {
                batch.items.add(item(in.number(), in.number(), in.bytes()));
            }
            return batch;
        } catch (MalformedProtoException e) {
            throw corrupt("row " + row.position().row() + " of the log is malformed: " + e.getMessage());
        }
    }

    private static Item item(long number, long term, Bytes data) {
        if (number < 0 || number >= TYPES.size()) {
            throw new MalformedProtoException("an item has the unknown type " + number);
        }
        Type type = TYPES.get((int) number);
        if (type == Type.HELLO) { // the fold must not fail in the middle of a row
            var unused = Hello.decode(data);
        } else if (type == Type.DROP) {
            var unused = new Fields(data).number();
        }
        return new Item(type, term, data);
    }

    static void requireFormat(long format) {
        if (format != FORMAT) {
            throw new SharedLogException(
                    Kind.UNUSABLE,
                    "the log has data of format " + format + ", and this release reads only format " + FORMAT,
                    "upgrade this instance");
        }
    }

    static SharedLogException corrupt(String cause) {
        return new SharedLogException(Kind.UNUSABLE, cause, ProblemCode.DATABASE_UNUSABLE.remedy());
    }
}
