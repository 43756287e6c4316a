/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.server.timeline.Ancestry.Root;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Encodes the messages {@code Timeline} and {@code Status} of {@code timeline.proto}. Only here does the ID 0 occur.
 */
final class TimelineCodec {
    /** The ID in a message that has none, and that of the ancestor which stands for a restore. */
    private static final long NO_ID = 0;

    private TimelineCodec() {}

    private record Fields(long id, long serial, Ancestry ancestry) {}

    static Bytes encode(TimelineState state) {
        return encode(
                state instanceof Timeline timeline
                        ? new Fields(timeline.id().value(), timeline.serial(), timeline.ancestry())
                        : new Fields(NO_ID, 0, state.ancestry()));
    }

    private static Bytes encode(Fields fields) {
        Ancestry ancestry = fields.ancestry;
        ProtoWriter out = new ProtoWriter()
                .varint(1, fields.id)
                .varint(2, ancestry.seen().millis())
                .varint(5, fields.serial)
                .bool(6, ancestry.root() == Root.EMPTY_THEN_RESTORED);
        if (ancestry.restored()) {
            out.bytesAlways(3, encode(NO_ID, Position.START));
        }
        ancestry.forks().forEach((id, end) -> out.bytesAlways(3, encode(id.value(), end)));
        ancestry.seen().ends().forEach((id, end) -> out.bytesAlways(4, encode(id.value(), end)));
        return out.toBytes();
    }

    private static Bytes encode(long id, Position end) {
        return new ProtoWriter()
                .varint(1, id)
                .varint(2, end.term())
                .varint(3, end.index())
                .toBytes();
    }

    static TimelineState decode(Bytes message) {
        Fields fields = decodeFields(message);
        return fields.id == NO_ID
                ? fields.ancestry
                : new Timeline(new TimelineId(fields.id), fields.serial, fields.ancestry);
    }

    private static Fields decodeFields(Bytes message) {
        long id = NO_ID;
        long serial = 0;
        long millis = 0;
        boolean restored = false;
        boolean beganEmpty = false;
        Map<TimelineId, Position> forks = new LinkedHashMap<>();
        Map<TimelineId, Position> seen = new LinkedHashMap<>();
        for (ProtoReader in = new ProtoReader(message); in.next(); ) {
            switch (in.field()) {
                case 1 -> id = in.varint();
                case 2 -> millis = in.varint();
                case 3 -> restored |= !addEnd(in.message(), forks);
                case 4 -> addEnd(in.message(), seen);
                case 5 -> serial = in.varint();
                case 6 -> beganEmpty = in.bool();
                default -> in.skip();
            }
        }
        Root root = !restored ? Root.EMPTY : beganEmpty ? Root.EMPTY_THEN_RESTORED : Root.UNKNOWN;
        return new Fields(id, serial, new Ancestry(root, forks, new SeenBackups(seen, millis)));
    }

    /** Returns false if the message has no ID. */
    private static boolean addEnd(ProtoReader in, Map<TimelineId, Position> ends) {
        long[] fields = new long[4];
        while (in.next()) {
            if (in.field() < fields.length) {
                fields[in.field()] = in.varint();
            } else {
                in.skip();
            }
        }
        if (fields[1] != NO_ID) {
            ends.put(new TimelineId(fields[1]), new Position(fields[2], fields[3]));
        }
        return fields[1] != NO_ID;
    }

    static Bytes encode(TimelineStatus status) {
        ProtoWriter out = new ProtoWriter()
                .varint(1, status.lastMillis())
                .bool(2, status.writing())
                .bytes(3, encode(status.held()))
                .bytes(4, encode(new Fields(NO_ID, status.lastSerial(), Ancestry.NONE.seeing(status.visible()))))
                .varint(5, status.restorableIndex())
                .varint(6, status.restorableMillis())
                .varint(7, status.base().serial())
                .bool(8, status.base().replaced());
        status.base().writers().stream().sorted().forEach(id -> out.varintAlways(9, id));
        return out.varint(10, status.base().removals()).toBytes();
    }

    static TimelineStatus decodeStatus(Bytes message) {
        long lastMillis = 0;
        boolean writing = false;
        long index = 0;
        long millis = 0;
        long serial = 0;
        boolean replaced = false;
        int removals = 0;
        Set<Long> writers = new HashSet<>();
        TimelineState held = Ancestry.NONE;
        Fields visible = decodeFields(Bytes.EMPTY);
        for (ProtoReader in = new ProtoReader(message); in.next(); ) {
            switch (in.field()) {
                case 1 -> lastMillis = in.varint();
                case 2 -> writing = in.bool();
                case 3 -> held = decode(in.bytes());
                case 4 -> visible = decodeFields(in.bytes());
                case 5 -> index = in.varint();
                case 6 -> millis = in.varint();
                case 7 -> serial = in.varint();
                case 8 -> replaced = in.bool();
                case 9 -> writers.add(in.varint());
                case 10 -> removals = (int) in.varint();
                default -> in.skip();
            }
        }
        return new TimelineStatus(
                held,
                writing,
                lastMillis,
                visible.serial,
                visible.ancestry.seen(),
                index,
                millis,
                new TimelineStatus.Base(serial, writers, replaced, removals));
    }
}
