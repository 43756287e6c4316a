/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.schema.Buckets;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The {@link RowStream} of a store, which is produced while it is read. Not thread-safe. */
final class EncodedRows extends InputStream {
    private final Function<Bucket, Cursor> buckets;
    private final Consumer<Throwable> onFailure;
    private final Output output = new Output();
    private final RowStream.Writer writer;
    private ByteBuffer unread = ByteBuffer.allocate(0);
    private int bucket; // position in Buckets.ALL
    private @Nullable Cursor rows;

    private static final class Output extends ByteArrayOutputStream {
        /** Removes the content. The result is valid until the next write. */
        ByteBuffer drain() {
            ByteBuffer content = ByteBuffer.wrap(buf, 0, count);
            reset();
            return content;
        }
    }

    EncodedRows(StorageReader store, long estimatedBytes, Consumer<Throwable> onFailure) throws IOException {
        this(each -> store.scan(each, Bytes.EMPTY, null, false), estimatedBytes, onFailure);
    }

    EncodedRows(Function<Bucket, Cursor> buckets, long estimatedBytes, Consumer<Throwable> onFailure)
            throws IOException {
        this.buckets = buckets;
        this.onFailure = onFailure;
        writer = new RowStream.Writer(output, estimatedBytes);
    }

    @Override
    public int read() throws IOException {
        return hasMore() ? unread.get() & 0xFF : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (!hasMore()) {
            return length == 0 ? 0 : -1;
        }
        int count = Math.min(length, unread.remaining());
        unread.get(target, offset, count);
        return count;
    }

    private boolean hasMore() throws IOException {
        if (!unread.hasRemaining()) {
            try {
                while (output.size() == 0 && bucket < Buckets.ALL.size()) {
                    writeNext();
                }
            } catch (StorageException e) {
                onFailure.accept(e);
                throw new IOException(e.getMessage(), e);
            }
            unread = output.drain();
        }
        return unread.hasRemaining();
    }

    private void writeNext() throws IOException {
        if (rows == null) {
            rows = buckets.apply(Buckets.ALL.get(bucket));
        }
        if (rows.next()) {
            writer.row(rows.key(), rows.value());
            return;
        }
        close();
        writer.endBucket();
        bucket++;
        if (bucket == Buckets.ALL.size()) {
            writer.end(0);
        }
    }

    @Override
    public void close() {
        if (rows != null) {
            rows.close();
            rows = null;
        }
    }
}
