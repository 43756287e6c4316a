/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.bytes;

import java.util.Arrays;
import org.apiguardian.api.API;

/**
 * Known fields of a message with their wire types. As protobuf requires, a field with another wire type is treated as
 * unknown.
 *
 * <pre>{@code
 * private static final ProtoShape PUT = ProtoShape.ofBytes(1, 2).numbers(3, 4, 5, 6);
 * }</pre>
 *
 * <p>Immutable.
 */
@API(status = API.Status.INTERNAL)
public final class ProtoShape {
    private static final byte NUMBER = 1 << ProtoReader.WIRE_VARINT;
    private static final byte BYTES = 1 << ProtoReader.WIRE_BYTES;

    /** Indexed by field number; each element has one bit per accepted wire type. */
    private final byte[] encodings;

    private ProtoShape(byte[] encodings) {
        this.encodings = encodings;
    }

    /** Returns a shape with length-delimited fields: bytes, strings and messages. */
    public static ProtoShape ofBytes(int... fields) {
        return new ProtoShape(new byte[0]).with(BYTES, fields);
    }

    /** Returns a shape with varint fields: integers, enums and booleans. */
    public static ProtoShape ofNumbers(int... fields) {
        return new ProtoShape(new byte[0]).with(NUMBER, fields);
    }

    /** Adds varint fields. */
    public ProtoShape numbers(int... fields) {
        return with(NUMBER, fields);
    }

    /** Adds repeated varint fields, which may be packed or not. */
    public ProtoShape repeatedNumbers(int... fields) {
        return with((byte) (NUMBER | BYTES), fields);
    }

    private ProtoShape with(byte encoding, int... fields) {
        int length = Math.max(1, encodings.length);
        for (int field : fields) { // a loop, because loading java.util.stream delays the start of the command line
            length = Math.max(length, field + 1);
        }
        byte[] more = Arrays.copyOf(encodings, length);
        for (int field : fields) {
            more[field] = encoding;
        }
        return new ProtoShape(more);
    }

    boolean takes(int field, int wireType) {
        return field < encodings.length && (encodings[field] >> wireType & 1) != 0;
    }
}
