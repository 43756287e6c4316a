/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.bytes;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Immutable sequence of bytes, ordered as unsigned bytes.
 *
 * <p>A value may be a slice of a larger array. Immutable and thread-safe, provided that the array is never modified
 * after a value was created from it.
 */
@API(status = API.Status.STABLE)
public final class Bytes implements Comparable<Bytes> {
    /** Empty sequence. */
    public static final Bytes EMPTY = new Bytes(new byte[0], 0, 0);

    private final byte[] array;
    private final int offset;
    private final int length;
    private int hash;

    private Bytes(byte[] array, int offset, int length) {
        this.array = array;
        this.offset = offset;
        this.length = length;
    }

    /**
     * Wraps an array without copying it.
     *
     * @param array the bytes; the caller must not modify the array afterwards
     */
    public static Bytes wrap(byte[] array) {
        return array.length == 0 ? EMPTY : new Bytes(array, 0, array.length);
    }

    /**
     * Wraps a part of an array without copying it.
     *
     * @param array the array; the caller must not modify the part afterwards
     * @param offset index of the first byte
     * @throws IndexOutOfBoundsException if the part is not within the array
     */
    public static Bytes wrap(byte[] array, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, array.length);
        return length == 0 ? EMPTY : new Bytes(array, offset, length);
    }

    /**
     * Copies a part of an array.
     *
     * @param offset index of the first byte
     * @return a value with its own array
     * @throws IndexOutOfBoundsException if the part is not within the array
     */
    public static Bytes copyOf(byte[] array, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, array.length);
        return wrap(Arrays.copyOfRange(array, offset, offset + length));
    }

    /**
     * Copies an array.
     *
     * @return a value with its own array
     */
    public static Bytes copyOf(byte[] array) {
        return wrap(array.clone());
    }

    /**
     * Encodes a string in UTF-8.
     *
     * @return the encoded bytes
     */
    public static Bytes utf8(String text) {
        return wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the length.
     *
     * @return number of bytes
     */
    public int length() {
        return length;
    }

    /**
     * Returns whether the length is zero.
     *
     * @return true if there are no bytes
     */
    public boolean isEmpty() {
        return length == 0;
    }

    /**
     * Returns one byte.
     *
     * @param index from 0, inclusive, to {@link #length()}, exclusive
     * @throws IndexOutOfBoundsException if the index is out of bounds
     */
    public byte at(int index) {
        Objects.checkIndex(index, length);
        return array[offset + index];
    }

    /**
     * Returns a part of the bytes, which shares the array of this value.
     *
     * @param from index of the first byte, inclusive
     * @param to index of the end, exclusive
     * @throws IndexOutOfBoundsException if the part is not within this value
     */
    public Bytes slice(int from, int to) {
        Objects.checkFromToIndex(from, to, length);
        return wrap(array, offset + from, to - from);
    }

    /**
     * Concatenates two values.
     *
     * @param other bytes to append
     * @return a value with its own array
     */
    public Bytes concat(Bytes other) {
        byte[] joined = Arrays.copyOfRange(array, offset, offset + length + other.length);
        System.arraycopy(other.array, other.offset, joined, length, other.length);
        return wrap(joined);
    }

    /**
     * Returns whether the bytes start with a prefix.
     *
     * @return true if they do, and for an empty prefix
     */
    public boolean startsWith(Bytes prefix) {
        return length >= prefix.length
                && Arrays.equals(
                        array,
                        offset,
                        offset + prefix.length,
                        prefix.array,
                        prefix.offset,
                        prefix.offset + prefix.length);
    }

    /** Copies the bytes to a new array. */
    public byte[] toArray() {
        return Arrays.copyOfRange(array, offset, offset + length);
    }

    /**
     * Copies all bytes into an array.
     *
     * @param at index in the array at which the copy starts
     */
    public void copyTo(byte[] target, int at) {
        System.arraycopy(array, offset, target, at, length);
    }

    /**
     * Writes all bytes to a stream.
     *
     * @throws IOException if the stream throws it
     */
    public void writeTo(OutputStream out) throws IOException {
        out.write(array, offset, length);
    }

    /**
     * Returns the underlying array, for codecs and adapters that avoid a copy. The array must not be modified.
     *
     * @return the array; the bytes of this value start at {@link #sharedOffset()}
     */
    public byte[] sharedArray() {
        return array;
    }

    /**
     * Returns the position of this value in {@link #sharedArray()}.
     *
     * @return index of the first byte
     */
    public int sharedOffset() {
        return offset;
    }

    /**
     * Returns an equal value that retains no larger array.
     *
     * @return this value, or a copy if it is a slice of a larger array
     */
    public Bytes compact() {
        return length == array.length ? this : wrap(toArray());
    }

    /** Decodes the bytes as UTF-8. Malformed input is replaced by the replacement character. */
    public String toUtf8() {
        return new String(array, offset, length, StandardCharsets.UTF_8);
    }

    @Override
    public int compareTo(Bytes other) {
        return Arrays.compareUnsigned(
                array, offset, offset + length, other.array, other.offset, other.offset + other.length);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        if (this == other) {
            return true;
        }
        return other instanceof Bytes that
                && Arrays.equals(array, offset, offset + length, that.array, that.offset, that.offset + that.length);
    }

    @Override
    public int hashCode() {
        int result = hash;
        if (result == 0 && length > 0) {
            result = 1;
            for (int i = offset, end = offset + length; i < end; i++) {
                result = 31 * result + array[i];
            }
            hash = result;
        }
        return result;
    }

    /** Returns the first 64 bytes for a human reader: in quotes if they are printable UTF-8, else in hexadecimal. */
    @Override
    public String toString() {
        int shown = Math.min(length, 64);
        int whole = shown; // without a character that is cut in two
        while (whole < length && whole > shown - 3 && (array[offset + whole] & 0xC0) == 0x80) {
            whole--;
        }
        String text = new String(array, offset, whole, StandardCharsets.UTF_8);
        boolean printable = text.chars().noneMatch(c -> Character.isISOControl(c) || c == 0xFFFD);
        String start = printable ? '"' + text + '"' : HexFormat.of().formatHex(array, offset, offset + shown);
        return length > shown ? start + "…(" + length + " bytes)" : start;
    }
}
