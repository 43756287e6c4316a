/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apiguardian.api.API;

/**
 * Writes numbers and byte arrays in blocks with checksums, so that {@link IndexInput} uses no byte before it is
 * verified. Not thread-safe.
 *
 * <pre>
 * block = content (64 KiB; less in the last one), CRC-32C of the content of this and all earlier blocks (4)
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class IndexOutput {
    static final int BLOCK_BYTES = 64 << 10;

    private final OutputStream out;
    private final byte[] block = new byte[BLOCK_BYTES + Integer.BYTES];
    private final byte[] number = new byte[Varints.LENGTH_MAX];
    private final CRC32C checksum = new CRC32C();
    private int used;

    /** Creates the output. The caller closes the stream. */
    public IndexOutput(OutputStream out) {
        this.out = out;
    }

    public void number(long value) throws IOException {
        copy(number, 0, Varints.write(number, 0, value));
    }

    /** Writes a part of an array and its length. */
    public void bytes(byte[] array, int offset, int length) throws IOException {
        number(length);
        copy(array, offset, length);
    }

    void bytes(byte[] array) throws IOException {
        bytes(array, 0, array.length);
    }

    private void copy(byte[] array, int offset, int length) throws IOException {
        for (int done = 0; done < length; ) {
            if (used == BLOCK_BYTES) {
                endBlock();
            }
            int count = Math.min(length - done, BLOCK_BYTES - used);
            System.arraycopy(array, offset + done, block, used, count);
            used += count;
            done += count;
        }
    }

    /** Writes the last block. */
    public void finish() throws IOException {
        endBlock();
    }

    private void endBlock() throws IOException {
        checksum.update(block, 0, used);
        ByteBuffer.wrap(block).putInt(used, (int) checksum.getValue());
        out.write(block, 0, used + Integer.BYTES);
        used = 0;
    }
}
