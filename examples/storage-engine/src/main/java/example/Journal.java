/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.api.storage.ChecksumException;
import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * A file of records with checksums. Its first record says how much of the file is durable, so a truncated file cannot
 * be mistaken for a crash. It uses no channel for the file, since an interrupt would close that. Not thread-safe.
 */
final class Journal implements Closeable {
    private static final int MAGIC = 0x4a524e31;
    private static final int HEADER_BYTES = 20;

    private final RandomAccessFile file;
    private long end = HEADER_BYTES;

    Journal(Path path, boolean readOnly) throws IOException {
        file = new RandomAccessFile(path.toFile(), readOnly ? "r" : "rw");
    }

    /** Reads the durable records. Later ones are overwritten, which the owner's replay of its Raft log makes up for. */
    void replay(Consumer<byte[]> consumer) throws IOException {
        if (file.length() < HEADER_BYTES || file.readInt() != MAGIC) {
            throw new IOException("it is no journal, or is truncated");
        }
        end = ByteBuffer.wrap(read(HEADER_BYTES)).getLong();
        if (file.length() < end) {
            throw new IOException("it is truncated");
        }
        while (file.getFilePointer() < end) {
            consumer.accept(read(end));
        }
    }

    private byte[] read(long limit) throws IOException {
        long position = file.getFilePointer();
        ByteBuffer head = ByteBuffer.allocate(2 * Integer.BYTES);
        file.readFully(head.array());
        int length = head.getInt();
        if (length >= Long.BYTES && length <= limit - position - head.capacity()) {
            byte[] record = new byte[length];
            file.readFully(record);
            if (checksum(record) == head.getInt()) {
                return record;
            }
        }
        throw new ChecksumException("the record at byte " + position + " is corrupt", null);
    }

    private static int checksum(byte[] record) {
        CRC32C sum = new CRC32C();
        sum.update(record);
        return (int) sum.getValue();
    }

    private static byte[] framed(byte[] record) {
        return ByteBuffer.allocate(2 * Integer.BYTES + record.length)
                .putInt(record.length)
                .putInt(checksum(record))
                .put(record)
                .array();
    }

    void append(byte[] record) throws IOException {
        file.seek(end);
        file.write(framed(record));
        end = file.getFilePointer();
    }

    /** Syncs the records before the header that announces them. The header fits into one sector. */
    void sync() throws IOException {
        file.getFD().sync();
        file.seek(0);
        byte[] durableEnd = framed(ByteBuffer.allocate(Long.BYTES).putLong(end).array());
        file.write(
                ByteBuffer.allocate(HEADER_BYTES).putInt(MAGIC).put(durableEnd).array());
        file.getFD().sync();
    }

    long size() {
        return end;
    }

    /** Renames a file atomically and durably. */
    static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        boolean interrupted = false;
        while (true) {
            interrupted |= Thread.interrupted();
            try (FileChannel directory = FileChannel.open(to.getParent())) {
                directory.force(true);
                break;
            } catch (ClosedByInterruptException e) {
                // tries again
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
