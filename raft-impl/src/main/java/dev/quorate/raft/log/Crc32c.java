/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import java.util.zip.CRC32C;

/**
 * CRC-32C that can be continued from any value, which the class of the JDK does not support.
 *
 * <p>The JDK's fast implementation computes the CRC of the new data alone, and both values are then combined. This
 * works because a CRC is linear: the CRC of two consecutive parts is that of the first part, shifted by the length of
 * the second part, XOR that of the second part. Not thread-safe.
 */
final class Crc32c {
    private static final int POLYNOMIAL = 0x82F63B78; // bit-reversed

    /** SHIFT_TABLES[k][i][b]: result for byte b at position i of a CRC after 2^k zero bytes. */
    private static final int[][][] SHIFT_TABLES = tables();

    private final CRC32C part = new CRC32C();
    private int value;

    Crc32c(int value) {
        this.value = value;
    }

    int value() {
        return value;
    }

    void update(byte[] data, int offset, int length) {
        part.reset();
        part.update(data, offset, length);
        value = shift(value, length) ^ (int) part.getValue();
    }

    private static int shift(int crc, int zeroBytes) {
        int shifted = crc;
        for (int k = 0, rest = zeroBytes; rest != 0; k++, rest >>>= 1) {
            if ((rest & 1) != 0) {
                shifted = apply(SHIFT_TABLES[k], shifted);
            }
        }
        return shifted;
    }

    private static int apply(int[][] table, int crc) {
        return table[0][crc & 0xFF] ^ table[1][crc >>> 8 & 0xFF] ^ table[2][crc >>> 16 & 0xFF] ^ table[3][crc >>> 24];
    }

    private static int[][][] tables() {
        int[][][] tables = new int[31][4][256];
        for (int position = 0; position < 4; position++) {
            for (int b = 0; b < 256; b++) {
                int crc = b << (8 * position);
                for (int bit = 0; bit < 8; bit++) {
                    crc = (crc & 1) != 0 ? crc >>> 1 ^ POLYNOMIAL : crc >>> 1;
                }
                tables[0][position][b] = crc;
            }
        }
        for (int k = 1; k < tables.length; k++) {
            for (int position = 0; position < 4; position++) {
                int[] row = tables[k][position];
                for (int bit = 1; bit < 256; bit <<= 1) {
                    int shifted = apply(tables[k - 1], tables[k - 1][position][bit]);
                    for (int lower = 0; lower < bit; lower++) {
                        row[bit | lower] = shifted ^ row[lower];
                    }
                }
            }
        }
        return tables;
    }
}
