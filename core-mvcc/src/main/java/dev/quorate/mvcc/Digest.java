/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import java.util.zip.CRC32C;

/**
 * CRC-32C of some bytes in a form that can be appended to another CRC without the bytes.
 *
 * <p>A CRC is a polynomial over GF(2) modulo the generator, with the coefficient of x^0 in the highest bit. The CRC of
 * A followed by B is crc(A) * x^(8 * length(B)) + crc(B).
 */
record Digest(int crc, int shift) {
    private static final int GENERATOR = 0x82F63B78;
    private static final int ONE = 1 << 31;

    /** Element [i][n] is x^(8 * n * 256^i). */
    private static final int[][] SHIFTS = shifts();

    static Digest of(int crc, long length) {
        int shift = SHIFTS[0][(int) length & 0xFF];
        int i = 1;
        for (long rest = length >>> 8; rest != 0; rest >>>= 8) {
            shift = multiply(shift, SHIFTS[i++][(int) rest & 0xFF]);
        }
        return new Digest(crc, shift);
    }

    static Digest ofRow(Bytes key, Bytes value) {
        CRC32C crc = new CRC32C();
        crc.update(key.sharedArray(), key.sharedOffset(), key.length());
        crc.update(value.sharedArray(), value.sharedOffset(), value.length());
        return of((int) crc.getValue(), (long) key.length() + value.length());
    }

    /** Returns the CRC of other bytes followed by those of this digest. */
    int after(int otherCrc) {
        return multiply(otherCrc, shift) ^ crc;
    }

    private static int[][] shifts() {
        int[][] shifts = new int[Long.BYTES][256];
        int factor = ONE >>> 8;
        for (int[] row : shifts) {
            int power = ONE;
            for (int n = 0; n < row.length; n++) {
                row[n] = power;
                power = multiply(power, factor);
            }
            factor = power;
        }
        return shifts;
    }

    private static int multiply(int one, int other) {
        int product = 0;
        int shifted = other;
        for (int rest = one; rest != 0; rest <<= 1) {
            product ^= shifted & (rest >> 31);
            shifted = (shifted >>> 1) ^ (GENERATOR & -(shifted & 1));
        }
        return product;
    }
}
