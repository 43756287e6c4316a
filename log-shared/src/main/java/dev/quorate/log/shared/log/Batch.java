/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Row;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The data of a row: what one instance has appended with one call. It begins with its format, which also covers the
 * commands and how the sums of writes are computed. In format 2, the database adds the stamp as the last eight bytes.
 *
 * @param session the row with which the writer has joined; 0 in a row that has a {@link Hello} as its only item
 * @param sequence grows with each batch of the writer, and stays in a retry
 * @param stampMicros the database's clock at the append; 0 in format 1, and before the append
 */
record Batch(long writer, long session, long sequence, Progress progress, List<Item> items, long stampMicros) {
    /** The sequence number of a {@link Hello}, from which later batches count. Rows of format 1 may count from 0. */
    static final long FIRST_SEQUENCE = 1L << 48;

    static final String REPAIR =
            "if another instance serves, keep it running: it replaces corrupt data at its next check, and this one then continues. If none serves, start a further instance. If that fails too, "
                    + ProblemCode.DATABASE_UNUSABLE.remedy();

    /** What the writer had applied, and the database's clock as it last saw it. */
    record Progress(long row, long index, long sum, long clockMicros) {}

    enum Type {
        COMMAND(0),
        HELLO(1),
        /** Makes the writer the leader, if the item's term is still the current one. */
        CLAIM(2),
        /** Removes the instance whose ID is the data. */
        DROP(3),
        /** Lists the key prefixes that the writer watches, in format 2. It affects only the hints. */
        WATCHES(4);

        private static final List<Type> ALL = List.of(values());

        private final int stored;

        Type(int stored) {
            this.stored = stored;
        }

        static Type of(long stored) {
            for (Type type : ALL) {
                if (type.stored == stored) {
                    return type;
                }
            }
            throw new MalformedProtoException("an item has the unknown type " + stored);
        }
    }

    /** @param term unless it is 0 or the item is a claim, the item counts only if its writer leads in this term */
    record Item(Type type, long term, Bytes data) {
        static Item drop(long id, long term) {
            return new Item(Type.DROP, term, Fields.of(id).toBytes());
        }

        static Item watches(List<Bytes> prefixes) {
            ProtoWriter out = new ProtoWriter();
            prefixes.forEach(prefix -> out.bytesAlways(2, prefix));
            return new Item(Type.WATCHES, 0, out.toBytes());
        }

        List<Bytes> prefixes() {
            List<Bytes> prefixes = new ArrayList<>();
            for (Fields in = new Fields(data); in.hasMore(); ) {
                prefixes.add(in.bytes().compact());
            }
            return prefixes;
        }
    }

    /**
     * The first row of an instance under each identity of the database, and after it was dropped. It may be repeated.
     *
     * @param floor a revision that the store must exceed; 0 for none
     * @param raises in format 2, whether clients may have seen the floor, so that the history must be compacted past
     *     it. In format 1, whether a new store begins with a raise
     */
    record Hello(String identity, long floor, boolean raises, Replica.Limits limits, Bytes member) {
        Item item() {
            ProtoWriter out = new ProtoWriter().stringAlways(2, identity);
            Fields.add(out, floor, raises ? 1 : 0, limits.configured(), limits.initial(), limits.capacity());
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

    /** Returns null for a batch of an instance that has joined. */
    @Nullable
    Hello hello() {
        return items.isEmpty() || items.get(0).type != Type.HELLO ? null : Hello.decode(items.get(0).data);
    }

    Bytes encode() {
        ProtoWriter out = Fields.of(
                SharedLog.FORMAT,
                writer,
                session,
                sequence,
                progress.row,
                progress.index,
                progress.sum,
                progress.clockMicros);
        for (Item item : items) {
            Fields.add(out, item.type.stored, item.term).bytesAlways(2, item.data);
        }
        return out.toBytes();
    }

    /** @throws SharedLogException if the row is not understood completely */
    static Batch decode(Row row) {
        try {
            Bytes data = row.data();
            boolean stamped = requireFormat(new Fields(data).number()) > 1;
            int end = Math.max(0, data.length() - (stamped ? Long.BYTES : 0));
            Fields in = new Fields(data.slice(0, end));
            var _ = in.number();
            Batch batch = new Batch(
                    in.number(),
                    in.number(),
                    in.number(),
                    new Progress(in.number(), in.number(), in.number(), in.number()),
                    new ArrayList<>(),
                    stamped ? ByteBuffer.wrap(data.sharedArray()).getLong(data.sharedOffset() + end) : 0);
            while (in.hasMore()) {
                batch.items.add(item(Type.of(in.number()), in.number(), in.bytes()));
            }
            return batch;
        } catch (MalformedProtoException e) {
            throw corrupt("row " + row.position().row() + " of the log is malformed: " + e.getMessage());
        }
    }

    private static Item item(Type type, long term, Bytes data) {
        var _ = switch (type) { // the fold must not fail in the middle of a row
            case HELLO -> Hello.decode(data);
            case DROP -> new Fields(data).number();
            case WATCHES -> new Item(type, term, data).prefixes();
            default -> data;
        };
        return new Item(type, term, data);
    }

    static long requireFormat(long format) {
        if (format < 1 || format > SharedLog.FORMAT) {
            throw new SharedLogException(
                    Kind.UNUSABLE,
                    "the log has data of format " + format + ", and this release reads only formats up to "
                            + SharedLog.FORMAT,
                    "upgrade this instance");
        }
        return format;
    }

    static SharedLogException corrupt(String cause) {
        return new SharedLogException(Kind.UNUSABLE, cause, REPAIR);
    }
}
