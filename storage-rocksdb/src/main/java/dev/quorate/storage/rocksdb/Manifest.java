/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Verifies the {@code MANIFEST}, which lists the tables of a store, before RocksDB reads it. RocksDB interprets the
 * type of a record before it checks the checksum; a single flipped bit can then cause an infinite loop.
 *
 * <p>The file consists of blocks of 32 KiB. Records do not cross blocks: masked CRC-32C, length, type, content; all
 * numbers are little-endian. An incomplete last record is accepted, since a crash can leave one. RocksDB ignores it,
 * and deletes the tables that the earlier records do not list. So a damaged length must not pass for such a record.
 */
final class Manifest {
    private static final int BLOCK = 32 * 1024;
    private static final int HEADER = 4 + 2 + 1;
    private static final int LAST_TYPE =
            4; // full, first, middle and last fragment; the other types are for recycled files

    private Manifest() {}

    /**
     * Verifies all records, one block at a time.
     *
     * @return the offset of the first damaged record, or -1
     */
    static long damagedAt(InputStream file, long size) throws IOException {
        for (long start = 0; start < size; start += BLOCK) {
            byte[] block = file.readNBytes(BLOCK);
            ByteBuffer bytes = ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN);
            for (int at = 0; at + HEADER <= block.length; ) {
                int end = at + HEADER + bytes.getChar(at + 4);
                if (block[at + 6] == 0 && onlyZeros(block, at, file)) {
                    return -1;
                }
                if (!isIntact(bytes, at, end)) {
                    return start + end > size && isTorn(bytes, at, end) ? -1 : start + at;
                }
                at = end;
            }
        }
        return -1;
    }

    private static boolean isIntact(ByteBuffer block, int at, int end) {
        int type = block.get(at + 6);
        return type > 0
                && type <= LAST_TYPE
                && end <= block.limit()
                && block.getInt(at) == checksum(block.slice(at + 6, end - at - 6));
    }

    /**
     * Returns whether a crash explains a record that exceeds the file. It does not if the record would cross its block,
     * if it is intact up to the end of the file, or if an intact record follows.
     */
    private static boolean isTorn(ByteBuffer block, int at, int end) {
        for (int next = at + HEADER; next + HEADER <= block.limit(); next++) {
            if (isIntact(block, next, next + HEADER + block.getChar(next + 4))) {
                return false;
            }
        }
        return end <= BLOCK && !isIntact(block, at, block.limit());
    }

    /** Returns whether the rest of a block and all later blocks are zero. */
    private static boolean onlyZeros(byte[] first, int from, InputStream later) throws IOException {
        byte[] zeros = new byte[BLOCK];
        byte[] part = Arrays.copyOfRange(first, from, first.length);
        while (part.length > 0 && Arrays.equals(part, 0, part.length, zeros, 0, part.length)) {
            part = later.readNBytes(BLOCK);
        }
        return part.length == 0;
    }

    private static int checksum(ByteBuffer record) {
        CRC32C crc = new CRC32C();
        crc.update(record);
        return Integer.rotateRight((int) crc.getValue(), 15) + 0xa282ead8; // the masking of RocksDB
    }
}
