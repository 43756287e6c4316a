/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.bytes;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.apiguardian.api.API;

/**
 * Writer of protobuf fields into a growing array.
 *
 * <p>Following proto3, methods such as {@link #varint} and {@link #bytes} omit a field that is zero, false or empty.
 * Methods with the suffix {@code Always} write it. Fields are written in the order of the calls. Not thread-safe.
 */
@API(status = API.Status.STABLE)
public final class ProtoWriter {
    private static final int WIRE_VARINT = 0;
    private static final int WIRE_BYTES = 2;

    /** The JVM refuses longer arrays with an {@link OutOfMemoryError}. */
    private static final int ARRAY_LENGTH_MAX = Integer.MAX_VALUE - 8;

    /** Room after a long field for the lengths and short fields that follow, which would otherwise double the array. */
    private static final int SPARE_BYTES = 256;

    private byte[] buffer;
    private int position;

    /** Creates a writer with the capacity for a small message. */
    public ProtoWriter() {
        this(128);
    }

    /**
     * Creates a writer.
     *
     * @param capacity number of bytes that can be written before the array grows
     */
    public ProtoWriter(int capacity) {
        buffer = new byte[Math.max(16, capacity)];
    }

    /**
     * Returns the encoded size of a varint.
     *
     * @return size in bytes, from 1 to 10; negative numbers take 10
     */
    public static int varintSize(long value) {
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    /**
     * Writes a number unless it is zero.
     *
     * @param value the number; encoded as 64-bit two's complement
     */
    public ProtoWriter varint(int field, long value) {
        return value == 0 ? this : varintAlways(field, value);
    }

    /** Writes a number, even if it is zero. */
    public ProtoWriter varintAlways(int field, long value) {
        raw((long) field << 3 | WIRE_VARINT);
        return raw(value);
    }

    /** Writes a boolean unless it is false. */
    public ProtoWriter bool(int field, boolean value) {
        return value ? varintAlways(field, 1) : this;
    }

    /** Writes bytes unless they are empty. */
    public ProtoWriter bytes(int field, Bytes value) {
        return value.isEmpty() ? this : bytesAlways(field, value);
    }

    /** Writes bytes, even if they are empty. */
    public ProtoWriter bytesAlways(int field, Bytes value) {
        return bytesAlways(field, value.sharedArray(), value.sharedOffset(), value.length());
    }

    /**
     * Writes a part of an array, even if it is empty.
     *
     * @param offset index of the first byte
     */
    public ProtoWriter bytesAlways(int field, byte[] source, int offset, int length) {
        raw((long) field << 3 | WIRE_BYTES);
        raw(length);
        return rawBytes(source, offset, length);
    }

    /** Writes a string unless it is empty. */
    public ProtoWriter string(int field, String value) {
        return value.isEmpty() ? this : stringAlways(field, value);
    }

    /** Writes a string, even if it is empty, as an element of a repeated field. */
    public ProtoWriter stringAlways(int field, String value) {
        byte[] encoded = value.getBytes(StandardCharsets.UTF_8);
        return bytesAlways(field, encoded, 0, encoded.length);
    }

    /**
     * Starts a nested message. Its fields follow, then {@link #end}. Nested messages may contain further ones.
     *
     * @return mark for {@link #end}
     */
    public int begin(int field) {
        raw((long) field << 3 | WIRE_BYTES);
        ensure(1);
        position++; // one byte for the length; end() makes room if it needs more
        return position;
    }

    /**
     * Ends the innermost nested message.
     *
     * @param mark result of the matching {@link #begin}
     */
    public ProtoWriter end(int mark) {
        int length = position - mark;
        int wider = varintSize(length) - 1;
        if (wider > 0) {
            ensure(wider);
            System.arraycopy(buffer, mark, buffer, mark + wider, length);
        }
        position = mark - 1;
        raw(length);
        position += length;
        return this;
    }

    /** Writes a varint without a field number. */
    public ProtoWriter raw(long number) {
        ensure(10);
        long rest = number;
        byte[] out = buffer;
        int at = position;
        while ((rest & ~0x7FL) != 0) {
            out[at++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        out[at++] = (byte) rest;
        position = at;
        return this;
    }

    /**
     * Writes encoded fields as they are.
     *
     * @param source array that contains the fields
     * @param offset index of the first byte
     */
    public ProtoWriter rawBytes(byte[] source, int offset, int length) {
        if (buffer.length - position < length) {
            boolean spare = length > buffer.length && (long) position + length + SPARE_BYTES <= ARRAY_LENGTH_MAX;
            ensure(spare ? length + SPARE_BYTES : length);
        }
        System.arraycopy(source, offset, buffer, position, length);
        position += length;
        return this;
    }

    /** Writes encoded fields as they are. */
    public ProtoWriter rawBytes(Bytes encoded) {
        return rawBytes(encoded.sharedArray(), encoded.sharedOffset(), encoded.length());
    }

    /** Returns the number of written bytes. */
    public int size() {
        return position;
    }

    /**
     * Discards the written bytes and keeps the array. Must not be used after {@link #toBytes}, because that shares the
     * array.
     */
    public void reset() {
        position = 0;
    }

    /**
     * Copies the written bytes.
     *
     * @return a new array
     */
    public byte[] toArray() {
        return Arrays.copyOf(buffer, position);
    }

    /** Returns the written bytes without copying them. The writer must not be used afterwards. */
    public Bytes toBytes() {
        return Bytes.wrap(buffer, 0, position);
    }

    /**
     * Reserves capacity, so that the next writes need not grow the array.
     *
     * @param more number of bytes
     */
    public void ensure(int more) {
        if (buffer.length - position < more) {
            buffer = Arrays.copyOf(buffer, capacity(buffer.length, (long) position + more));
        }
    }

    /** Returns the next capacity: twice the current one if that is enough, within the limit of the JVM. */
    static int capacity(int current, long needed) {
        if (needed > ARRAY_LENGTH_MAX) {
            throw new ArithmeticException("message of " + needed + " bytes is longer than an array");
        }
        return (int) Math.max(needed, Math.min(2L * current, ARRAY_LENGTH_MAX));
    }
}
