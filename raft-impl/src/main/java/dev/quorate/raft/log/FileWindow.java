/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/** Reads a file of the log through a buffer, which grows only for a larger record. Not thread-safe. */
final class FileWindow {
    static final int BYTES = 256 << 10;

    private final LogFiles files;
    private final String name;
    private final long size;
    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private long start; // position of the buffer in the file

    /** Creates a window on the first {@code size} bytes of a file. */
    FileWindow(LogFiles files, String name, long size) {
        this.files = files;
        this.name = name;
        this.size = size;
    }

    long size() {
        return size;
    }

    /** Brings a range of the file into the buffer, and returns its offset there. */
    private int load(long at, int count) throws IOException {
        if (at < start || at + count > start + buffer.limit()) {
            int length = (int) Math.min(Math.max(count, BYTES), size - at);
            if (buffer.capacity() < length) {
                buffer = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
            }
            start = at;
            files.read(name, at, buffer.clear().limit(length));
        }
        return (int) (at - start);
    }

    /** Returns a range of the file, which is valid until the next call of any method. */
    Bytes bytes(long at, int count) throws IOException {
        int offset = load(at, count);
        return Bytes.wrap(buffer.array(), offset, count);
    }

    long littleEndian(long at) throws IOException {
        int offset = load(at, Long.BYTES);
        return buffer.getLong(offset);
    }

    /**
     * Compares the range with itself, shifted by one byte. The JDK compares many bytes at a time, and a new file
     * consists mostly of zeroes.
     */
    boolean isZero(long from, long to) throws IOException {
        for (long at = from; at < to; at += BYTES) {
            int count = (int) Math.min(BYTES, to - at);
            int first = load(at, count);
            byte[] data = buffer.array();
            if (data[first] != 0 || !Arrays.equals(data, first, first + count - 1, data, first + 1, first + count)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the position from which the file has only zeroes, at least {@code from}. */
    long dataEnd(long from) throws IOException {
        long end = size;
        while (end > from && isZero(Math.max(from, end - BYTES), end)) {
            end = Math.max(from, end - BYTES);
        }
        while (end > from && isZero(end - 1, end)) {
            end--;
        }
        return end;
    }
}
