/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

/**
 * Unsigned variable-length integers: seven bits in each byte, the lowest first; the highest bit is set in all bytes but
 * the last. Each number has only one, shortest encoding, so its length follows from its value.
 */
final class Varints {
    /** Maximum length of an encoded number. */
    static final int LENGTH_MAX = 10;

    private Varints() {}

    static int length(long value) {
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    /** Writes a number and returns the index after it. */
    static int write(byte[] into, int at, long value) {
        int next = at;
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            into[next++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        into[next++] = (byte) rest;
        return next;
    }

    static long read(byte[] from, int at) {
        long value = from[at];
        if (value >= 0) {
            return value;
        }
        value &= 0x7F;
        int next = at + 1;
        for (int shift = 7; ; shift += 7) {
            long part = from[next++];
            value |= (part & 0x7F) << shift;
            if (part >= 0) {
                return value;
            }
        }
    }
}
