/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.segment;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.server.timeline.TimelineId;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Consecutive committed entries of one timeline. Immutable.
 *
 * @param previous the entry before the first one
 * @param marks in the order of their indexes, at least one. The first is the last mark before these entries
 * @param entries at least one
 * @param writer the member that has observed the marks of these entries; 0 if it is not known
 * @param sparse whether it has only its first and its last mark; otherwise its writer has noted one each second
 */
@API(status = API.Status.INTERNAL)
public record Segment(
        TimelineId timeline, LogLink previous, List<LogMark> marks, List<Entry> entries, long writer, boolean sparse) {
    private static final int FORMAT = 1;

    private static final List<EntryType> TYPES = List.of(EntryType.values());

    public long lastIndex() {
        return previous.index() + entries.size();
    }

    public LogMark lastMark() {
        return marks.getLast();
    }

    /** Returns the link to an entry of this segment, or to the one before it. */
    public LogLink link(long index) {
        return index == previous.index()
                ? previous
                : LogLink.of(entries(index - 1, index).get(0));
    }

    public List<Entry> entries(long afterIndex, long lastIndex) {
        return entries.subList((int) (afterIndex - previous.index()), (int) (lastIndex - previous.index()));
    }

    public String name() {
        return SegmentName.of(timeline, previous.index() + 1, link(lastIndex()), lastMark());
    }

    public Bytes encode() {
        ProtoWriter out = new ProtoWriter(entries.stream()
                        .mapToInt(entry -> entry.data().length() + 16)
                        .sum())
                .varint(1, FORMAT)
                .varint(2, timeline.value())
                .varint(3, previous.index())
                .varint(4, previous.term())
                .varint(5, previous.hash());
        for (LogMark mark : marks) {
            int start = out.begin(6);
            out.varint(1, mark.index())
                    .varint(2, mark.revision())
                    .varint(3, mark.millis())
                    .end(start);
        }
        for (Entry entry : entries) {
            int start = out.begin(7);
            out.varint(1, entry.term())
                    .varint(2, TYPES.indexOf(entry.type()))
                    .bytes(3, entry.data())
                    .end(start);
        }
        return out.varint(8, writer).varint(9, sparse ? 1 : 0).toBytes();
    }

    /** Throws {@link MalformedProtoException} unless the bytes are a segment in a format that this release knows. */
    public static Segment decode(Bytes bytes) {
        long[] header = new long[6];
        long writer = 0;
        boolean sparse = false;
        List<LogMark> marks = new ArrayList<>();
        List<Entry> entries = new ArrayList<>();
        for (ProtoReader in = new ProtoReader(bytes); in.next(); ) {
            switch (in.field()) {
                case 1, 2, 3, 4, 5 -> {
                    if (!entries.isEmpty()) {
                        throw new MalformedProtoException("its header follows an entry");
                    }
                    header[in.field()] = in.varint();
                }
                case 6 -> marks.add(decodeMark(in.message()));
                case 7 -> entries.add(decodeEntry(in.message(), header[3] + 1 + entries.size()));
                case 8 -> writer = in.varint();
                case 9 -> sparse = in.varint() != 0;
                default -> in.skip();
            }
            if (header[1] != FORMAT) {
                throw new MalformedProtoException("it has the format " + header[1] + ", which needs another release");
            }
        }
        if (header[2] == 0 || marks.isEmpty() || entries.isEmpty()) {
            throw new MalformedProtoException("it is incomplete");
        }
        Segment segment = new Segment(
                new TimelineId(header[2]),
                new LogLink(header[3], header[4], header[5]),
                marks,
                entries,
                writer,
                sparse);
        if (marks.stream().anyMatch(mark -> mark.index() > segment.lastIndex())) {
            throw new MalformedProtoException("it has a mark after its last entry");
        }
        return segment;
    }

    private static LogMark decodeMark(ProtoReader in) {
        long[] fields = new long[4];
        while (in.next()) {
            switch (in.field()) {
                case 1, 2, 3 -> fields[in.field()] = in.varint();
                default -> in.skip();
            }
        }
        return new LogMark(fields[1], fields[2], fields[3]);
    }

    private static Entry decodeEntry(ProtoReader in, long index) {
        long term = 0;
        long type = 0;
        Bytes data = Bytes.EMPTY;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> term = in.varint();
                case 2 -> type = in.varint();
                case 3 -> data = in.bytes();
                default -> in.skip();
            }
        }
        if (type < 0 || type >= TYPES.size()) {
            throw new MalformedProtoException("entry " + index + " has the unknown type " + type);
        }
        return new Entry(term, index, TYPES.get((int) type), data);
    }
}
