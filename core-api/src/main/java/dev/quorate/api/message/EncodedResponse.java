/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.message;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.DeferredRecords;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Encoded message in consecutive parts, which are in memory or are read from storage when their turn comes. Can be read
 * once.
 *
 * <p>Not thread-safe. Each call may come from another thread if the calls are ordered by a happens-before relation.
 */
@API(status = API.Status.INTERNAL)
public final class EncodedResponse {
    private record Part(Bytes bytes, @Nullable DeferredRecords deferred, int field) {
        long length() {
            return deferred == null ? bytes.length() : deferred.lengthBytes();
        }
    }

    private final List<Part> parts = new ArrayList<>(1);
    private long lengthBytes;
    private long residentBytes;
    private int index;
    private long position; // in the part at index

    EncodedResponse() {}

    /** Returns a message that is in one array. */
    public static EncodedResponse of(Bytes message) {
        return new EncodedResponse().add(message);
    }

    EncodedResponse add(Bytes bytes) {
        return add(new Part(bytes, null, 0));
    }

    EncodedResponse add(int field, DeferredRecords records) {
        return add(new Part(Bytes.EMPTY, records, field));
    }

    /** Adds a nested message. */
    EncodedResponse add(int field, EncodedResponse nested) {
        add(new ProtoWriter(16).raw(field << 3 | 2).raw(nested.lengthBytes).toBytes());
        nested.parts.forEach(this::add);
        return this;
    }

    private EncodedResponse add(Part part) {
        if (part.length() > 0) {
            parts.add(part);
            lengthBytes += part.length();
            residentBytes += part.bytes().length();
        }
        return this;
    }

    /** Returns the length of the message. */
    public long lengthBytes() {
        return lengthBytes;
    }

    /** Returns the length of the parts that are in memory. */
    public long residentBytes() {
        return residentBytes;
    }

    /** Returns whether the whole message is in memory, so that {@link #next} never blocks. */
    public boolean isResident() {
        return residentBytes == lengthBytes;
    }

    /** Returns whether all bytes were read. */
    public boolean isRead() {
        return index == parts.size();
    }

    /**
     * Reads the next piece.
     *
     * @return at most {@code bytesMax} bytes; none after the last piece
     * @throws dev.quorate.api.error.EtcdException if a record no longer exists
     */
    public Bytes next(int bytesMax) {
        Bytes piece = nextOfPart(bytesMax);
        if (piece.length() == bytesMax || isRead()) {
            return piece;
        }
        ProtoWriter joined = new ProtoWriter((int) Math.min(bytesMax, lengthBytes)).rawBytes(piece);
        while (joined.size() < bytesMax && !isRead()) {
            joined.rawBytes(nextOfPart(bytesMax - joined.size()));
        }
        return joined.toBytes();
    }

    /** Reads the same bytes as {@link #next}, but does not copy them into one array. */
    public List<Bytes> nextParts(int bytesMax) {
        List<Bytes> read = new ArrayList<>();
        int room = bytesMax;
        while (room > 0 && !isRead()) {
            Bytes piece = nextOfPart(room);
            read.add(piece);
            room -= piece.length();
        }
        return read;
    }

    private Bytes nextOfPart(int bytesMax) {
        if (isRead()) {
            return Bytes.EMPTY;
        }
        Part part = parts.get(index);
        int count = (int) Math.min(bytesMax, part.length() - position);
        DeferredRecords deferred = part.deferred();
        Bytes piece = deferred != null
                ? deferred.next(part.field(), count)
                : count == part.length() ? part.bytes() : part.bytes().slice((int) position, (int) position + count);
        position += count;
        if (position == part.length()) {
            index++;
            position = 0;
        }
        return piece;
    }
}
