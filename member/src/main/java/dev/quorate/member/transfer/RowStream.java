/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.schema.Buckets;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * The form in which members of Quorate exchange a snapshot: all rows in order, written and read in one pass (ADR 0004).
 *
 * <pre>
 * stream   "QUOROWS1", blocks with the content, an empty block
 * block    length (4), at most 64 KiB of the content, CRC-32C of all lengths and content so far (4)
 * content  estimated size (8), each bucket of Buckets.ALL, number of table files (4; 0 on the network)
 * bucket   for each row: length of the key (4), length of the value (4), key, value; then -1 (4)
 * </pre>
 */
final class RowStream {
    /** A bbolt file starts with eight zeros instead. */
    static final Bytes MAGIC = Bytes.utf8("QUOROWS1");

    /** Names this form. Two members use it only if their names are equal. */
    static final Bytes NAME = Bytes.utf8(
            MAGIC.toUtf8() + Buckets.ALL.stream().map(Bucket::name).collect(Collectors.joining(" ", " ", "")));

    private static final int BLOCK_BYTES = 64 << 10;
    private static final int END_OF_BUCKET = -1;

    private RowStream() {}

    /** Writes a stream, a block at a time. Not thread-safe. */
    static final class Writer {
        private final OutputStream out;
        private final CRC32C crc = new CRC32C();
        private final byte[] block = new byte[BLOCK_BYTES + 2 * Integer.BYTES];
        private final byte[] numberBytes = new byte[Integer.BYTES];
        private final ByteBuffer numbers = ByteBuffer.wrap(numberBytes);
        private int length;

        Writer(OutputStream out, long estimatedBytes) throws IOException {
            this.out = out;
            out.write(MAGIC.toArray());
            put(Buckets.longBytes(estimatedBytes).toArray(), 0, Long.BYTES);
        }

        void row(Bytes key, Bytes value) throws IOException {
            putInt(key.length());
            putInt(value.length());
            put(key.sharedArray(), key.sharedOffset(), key.length());
            put(value.sharedArray(), value.sharedOffset(), value.length());
        }

        void endBucket() throws IOException {
            putInt(END_OF_BUCKET);
        }

        void end(int tableCount) throws IOException {
            putInt(tableCount);
            writeBlock();
            writeBlock();
        }

        private void putInt(int number) throws IOException {
            numbers.putInt(0, number);
            put(numberBytes, 0, Integer.BYTES);
        }

        private void put(byte[] source, int offset, int count) throws IOException {
            int done = 0;
            while (done < count) {
                if (length == BLOCK_BYTES) {
                    writeBlock();
                }
                int part = Math.min(count - done, BLOCK_BYTES - length);
                System.arraycopy(source, offset + done, block, Integer.BYTES + length, part);
                length += part;
                done += part;
            }
        }

        private void writeBlock() throws IOException {
            ByteBuffer fields = ByteBuffer.wrap(block).putInt(0, length);
            crc.update(block, 0, Integer.BYTES + length);
            fields.putInt(Integer.BYTES + length, (int) crc.getValue());
            out.write(block, 0, length + 2 * Integer.BYTES);
            length = 0;
        }
    }

    /**
     * Reads a stream, and returns no byte before its block is verified. As a cursor, it ends with each bucket and then
     * continues with the next. Throws {@link SnapshotException} for damage, and {@link UncheckedIOException}.
     */
    static final class Reader implements Cursor {
        private final InputStream in;
        private final CRC32C crc = new CRC32C();
        private final byte[] blockBytes = new byte[BLOCK_BYTES];
        private final ByteBuffer block = ByteBuffer.wrap(blockBytes).limit(0);
        private final long estimatedBytes;
        private long position;
        private Bytes key = Bytes.EMPTY;
        private Bytes value = Bytes.EMPTY;

        Reader(InputStream in) {
            this.in = in;
            require(Bytes.wrap(fill(new byte[MAGIC.length()], MAGIC.length())).equals(MAGIC), "has an unknown form");
            estimatedBytes = ByteBuffer.wrap(take(Long.BYTES)).getLong();
        }

        long estimatedBytes() {
            return estimatedBytes;
        }

        @Override
        public boolean next() {
            int keyLength = takeInt();
            if (keyLength == END_OF_BUCKET) {
                key = Bytes.EMPTY;
                return false;
            }
            int valueLength = takeInt();
            require(keyLength > 0 && valueLength >= 0, "has a malformed row");
            Bytes previous = key;
            key = Bytes.wrap(take(keyLength));
            require(key.compareTo(previous) > 0, "has a row out of order");
            value = Bytes.wrap(take(valueLength));
            return true;
        }

        @Override
        public Bytes key() {
            return key;
        }

        @Override
        public Bytes value() {
            return value;
        }

        /** Verifies the end of the stream after the last bucket, and returns the number of table files. */
        int end() throws IOException {
            int tableCount = takeInt();
            require(!block.hasRemaining() && !readBlock() && in.read() < 0, "continues after its end");
            return tableCount;
        }

        private int takeInt() {
            return block.remaining() >= Integer.BYTES
                    ? block.getInt()
                    : ByteBuffer.wrap(take(Integer.BYTES)).getInt();
        }

        private byte[] take(int count) {
            byte[] taken = new byte[count];
            int done = 0;
            while (done < count) {
                require(block.hasRemaining() || readBlock(), "ends early");
                int part = Math.min(count - done, block.remaining());
                block.get(taken, done, part);
                done += part;
            }
            return taken;
        }

        /** Returns false for the empty block. */
        private boolean readBlock() {
            byte[] number = fill(new byte[Integer.BYTES], Integer.BYTES);
            int length = ByteBuffer.wrap(number).getInt();
            require(length >= 0 && length <= BLOCK_BYTES, "has a malformed block");
            crc.update(number);
            crc.update(fill(blockBytes, length), 0, length);
            int sum = ByteBuffer.wrap(fill(number, Integer.BYTES)).getInt();
            require(sum == (int) crc.getValue(), "has a wrong checksum");
            block.clear().limit(length);
            return length > 0;
        }

        private byte[] fill(byte[] target, int count) {
            try {
                int read = in.readNBytes(target, 0, count);
                position += read;
                require(read == count, "is truncated");
                return target;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private void require(boolean condition, String damage) {
            if (!condition) {
                throw new SnapshotException("the stream of rows " + damage + " at byte " + position, null);
            }
        }

        /** Leaves the stream open for the next bucket. */
        @Override
        public void close() {}
    }
}
