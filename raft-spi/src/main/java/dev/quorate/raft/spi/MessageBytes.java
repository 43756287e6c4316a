/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes {@code raftpb.Message} and {@code raftpb.Entry}. Thread-safe.
 *
 * <p>{@link Message#responses()} is not encoded, because only local messages have responses. Fields with default values
 * are omitted, except for type, term and index of entries, which etcd always writes.
 */
@API(status = API.Status.INTERNAL)
public final class MessageBytes {
    private static final MessageType[] TYPES = MessageType.values();
    private static final EntryType[] ENTRY_TYPES = EntryType.values();

    private MessageBytes() {}

    /**
     * Writes a message.
     *
     * @param writer the target; receives the fields without a length prefix
     */
    public static void write(ProtoWriter writer, Message message) {
        writer.varintAlways(1, message.type().ordinal())
                .varint(2, message.to())
                .varint(3, message.from())
                .varint(4, message.term())
                .varint(5, message.logTerm())
                .varint(6, message.index());
        List<Entry> entries = message.entries();
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            writer.raw(7 << 3 | 2).raw(entrySize(entry));
            write(writer, entry);
        }
        writer.varint(8, message.commit());
        Snapshot snapshot = message.snapshot();
        if (snapshot != null) {
            int snapshotMark = writer.begin(9);
            writer.bytes(1, snapshot.data());
            int metadataMark = writer.begin(2);
            writer.bytesAlways(1, snapshot.mark().confState().encode())
                    .varintAlways(2, snapshot.index())
                    .varintAlways(3, snapshot.term())
                    .end(metadataMark)
                    .end(snapshotMark);
        }
        writer.bool(10, message.reject())
                .varint(11, message.rejectHint())
                .bytes(12, message.context())
                .varint(13, message.vote());
    }

    /**
     * Writes an entry.
     *
     * @param writer the target; receives the fields without a length prefix
     */
    public static void write(ProtoWriter writer, Entry entry) {
        writer.varintAlways(1, entry.type().ordinal())
                .varintAlways(2, entry.term())
                .varintAlways(3, entry.index())
                .bytes(4, entry.data());
    }

    /**
     * Returns the encoded length of an entry.
     *
     * @return bytes
     */
    public static int entrySize(Entry entry) {
        int data = entry.data().length();
        int fixed = 4 + ProtoWriter.varintSize(entry.term()) + ProtoWriter.varintSize(entry.index());
        return data == 0 ? fixed : fixed + 1 + ProtoWriter.varintSize(data) + data;
    }

    /**
     * Reads a message.
     *
     * @param reader limited to the message
     * @return the message; entries and context share the array of the reader
     * @throws MalformedProtoException if the message is malformed
     */
    public static Message readMessage(ProtoReader reader) {
        long type = 0;
        Message.Builder message = Message.of(MessageType.HUP);
        long logTerm = 0;
        long index = 0;
        List<Entry> entries = List.of();
        Snapshot snapshot = null;
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> type = reader.varint();
                case 2 -> message.to(reader.varint());
                case 3 -> message.from(reader.varint());
                case 4 -> message.term(reader.varint());
                case 5 -> logTerm = reader.varint();
                case 6 -> index = reader.varint();
                case 7 -> {
                    entries = entries.isEmpty() ? new ArrayList<>() : entries;
                    entries.add(readEntry(reader.message()));
                }
                case 8 -> message.commit(reader.varint());
                case 9 -> snapshot = snapshot(reader.message());
                case 10 -> message.reject(reader.bool());
                case 11 -> message.rejectHint(reader.varint());
                case 12 -> message.context(reader.bytes());
                case 13 -> message.vote(reader.varint());
                default -> reader.skip();
            }
        }
        if (type < 0 || type >= TYPES.length) {
            throw new MalformedProtoException("unknown message type " + type);
        }
        return message.type(TYPES[(int) type])
                .at(logTerm, index)
                .entries(entries)
                .snapshot(nullIfUnused(TYPES[(int) type], snapshot))
                .build();
    }

    /** Removes empty snapshots. Versions of etcd before 3.6 add one to each message. */
    private static @Nullable Snapshot nullIfUnused(MessageType type, @Nullable Snapshot snapshot) {
        return snapshot != null && snapshot.isEmpty() && type != MessageType.SNAPSHOT ? null : snapshot;
    }

    /**
     * Reads an entry.
     *
     * @param reader limited to the entry
     * @return the entry; its data share the array of the reader
     * @throws MalformedProtoException if the entry is malformed
     */
    public static Entry readEntry(ProtoReader reader) {
        long type = 0;
        long term = 0;
        long index = 0;
        Bytes data = Bytes.EMPTY;
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> type = reader.varint();
                case 2 -> term = reader.varint();
                case 3 -> index = reader.varint();
                case 4 -> data = reader.bytes();
                default -> reader.skip();
            }
        }
        if (type < 0 || type >= ENTRY_TYPES.length) {
            throw new MalformedProtoException("unknown entry type " + type);
        }
        return new Entry(term, index, ENTRY_TYPES[(int) type], data);
    }

    private static Snapshot snapshot(ProtoReader reader) {
        Bytes data = Bytes.EMPTY;
        SnapshotMark mark = SnapshotMark.NONE;
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> data = reader.bytes();
                case 2 -> mark = mark(reader.message());
                default -> reader.skip();
            }
        }
        return new Snapshot(mark, data);
    }

    private static SnapshotMark mark(ProtoReader reader) {
        ConfState confState = ConfState.EMPTY;
        long index = 0;
        long term = 0;
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> confState = ConfState.decode(reader.bytes());
                case 2 -> index = reader.varint();
                case 3 -> term = reader.varint();
                default -> reader.skip();
            }
        }
        return new SnapshotMark(index, term, confState);
    }
}
