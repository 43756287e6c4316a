/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * List of events that are stored encoded, as {@code mvccpb.Event}. Each event is therefore encoded once for all of its
 * watchers.
 *
 * <p>{@link #get} decodes on each call. Immutable.
 */
@API(status = API.Status.STABLE)
public final class Events extends AbstractList<Event> implements RandomAccess {
    /** Empty list. */
    public static final Events EMPTY = new Events(List.of());

    private final List<Bytes> encoded;

    private Events(List<Bytes> encoded) {
        this.encoded = encoded;
    }

    /**
     * Creates a list of encoded events.
     *
     * @param encoded {@code mvccpb.Event} messages in order
     */
    public static Events ofEncoded(List<Bytes> encoded) {
        return encoded.isEmpty() ? EMPTY : new Events(List.copyOf(encoded));
    }

    /**
     * Encodes an event.
     *
     * @param type type of the change
     * @param record key-value pair after the change, encoded as {@code mvccpb.KeyValue}
     * @param previous pair before the change in the same encoding, or null
     * @return the encoded {@code mvccpb.Event}
     */
    public static Bytes encode(EventType type, Bytes record, @Nullable Bytes previous) {
        ProtoWriter writer = new ProtoWriter(record.length() + (previous == null ? 0 : previous.length()) + 16);
        writer.varint(1, type.ordinal()).bytesAlways(2, record);
        if (previous != null) {
            writer.bytesAlways(3, previous);
        }
        return writer.toBytes();
    }

    @Override
    public int size() {
        return encoded.size();
    }

    @Override
    public Event get(int index) {
        EventType type = EventType.PUT;
        KeyValue kv = new KeyValue(Bytes.EMPTY, 0, 0, 0, Bytes.EMPTY, 0);
        KeyValue previous = null;
        ProtoReader reader = new ProtoReader(encoded.get(index));
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> type = reader.varint() == 0 ? EventType.PUT : EventType.DELETE;
                case 2 -> kv = KeyValue.decode(reader.bytes());
                case 3 -> previous = KeyValue.decode(reader.bytes());
                default -> reader.skip();
            }
        }
        return new Event(type, kv, previous);
    }

    /**
     * Returns the encoded events.
     *
     * @return {@code mvccpb.Event} messages in order; unmodifiable
     */
    public List<Bytes> encoded() {
        return encoded;
    }
}
