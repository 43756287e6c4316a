/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apiguardian.api.API;

/** Reads what {@link IndexOutput} has written. Throws {@link IOException} if it is damaged. Not thread-safe. */
@API(status = API.Status.INTERNAL)
public final class IndexInput {
    private final InputStream in;
    private final byte[] block = new byte[IndexOutput.BLOCK_BYTES + Integer.BYTES];
    private final CRC32C checksum = new CRC32C();
    private long unread; // bytes of the stream
    private int at;
    private int end;

    /** Creates the input from a stream of a known length. The caller closes the stream. */
    public IndexInput(InputStream in, long length) {
        this.in = in;
        this.unread = length;
    }

    /** Reads a number. */
    public long number() throws IOException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            fill();
            byte part = block[at++];
            value |= (part & 0x7FL) << shift;
            if (part >= 0) {
                return value;
            }
        }
        throw new IOException("a number is too long");
    }

    /** Reads the number of the following items, each of which has at least one byte. */
    public int count() throws IOException {
        long count = number();
        check(count >= 0 && count <= Math.min(unread + end - at, Integer.MAX_VALUE / 2), "it is truncated");
        return (int) count;
    }

    /** Reads an array. */
    public byte[] bytes() throws IOException {
        byte[] array = new byte[count()];
        for (int done = 0; done < array.length; ) {
            fill();
            int count = Math.min(array.length - done, end - at);
            System.arraycopy(block, at, array, done, count);
            at += count;
            done += count;
        }
        return array;
    }

    /** Checks that everything was read. */
    public void finish() throws IOException {
        check(at == end && unread == 0, "it is too long");
    }

    private void fill() throws IOException {
        if (at == end) {
            int length = (int) Math.min(unread, block.length);
            check(length > Integer.BYTES && in.readNBytes(block, 0, length) == length, "it is truncated");
            unread -= length;
            at = 0;
            end = length - Integer.BYTES;
            checksum.update(block, 0, end);
            check(ByteBuffer.wrap(block).getInt(end) == (int) checksum.getValue(), "a checksum is wrong");
        }
    }

    /** Throws an exception with a problem of the content, unless a condition holds. */
    public static void check(boolean condition, String problem) throws IOException {
        if (!condition) {
            throw new IOException(problem);
        }
    }
}
