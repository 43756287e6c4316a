/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.testing;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;

/**
 * A file of {@link ObservedFiles}. To keep tests quick, it skips fsync, and it skips the large writes of zeros by which
 * the log preallocates its files: these then grow with their records, as the files of etcd do after a truncation.
 */
final class ObservedChannel extends FileChannel {
    private static final ByteBuffer ZEROS = ByteBuffer.allocate(1 << 20);
    private static final int PREALLOCATION_BYTES_MIN = 16 << 10;

    private final FileChannel real;
    private final boolean syncsEachWrite;
    private final Observer observer;

    interface Observer {
        void before(String operation) throws IOException;
    }

    ObservedChannel(FileChannel real, boolean syncsEachWrite, Observer observer) {
        this.real = real;
        this.syncsEachWrite = syncsEachWrite;
        this.observer = observer;
    }

    private void beforeWrite() throws IOException {
        observer.before("write");
        if (syncsEachWrite) {
            observer.before("sync");
        }
    }

    @Override
    public int write(ByteBuffer data, long position) throws IOException {
        int count = data.remaining();
        if (count >= PREALLOCATION_BYTES_MIN
                && count <= ZEROS.capacity()
                && position > 0
                && position >= real.size()
                && data.equals(ZEROS.slice(0, count))) {
            data.position(data.limit());
            return count;
        }
        beforeWrite();
        return real.write(data, position);
    }

    @Override
    public int write(ByteBuffer data) throws IOException {
        beforeWrite();
        return real.write(data);
    }

    @Override
    public long write(ByteBuffer[] data, int offset, int length) throws IOException {
        beforeWrite();
        return real.write(data, offset, length);
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) throws IOException {
        beforeWrite();
        return real.transferFrom(source, position, count);
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        observer.before("truncate");
        real.truncate(size);
        return this;
    }

    @Override
    public void force(boolean metadata) throws IOException {
        observer.before("sync");
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        return real.read(into);
    }

    @Override
    public long read(ByteBuffer[] into, int offset, int length) throws IOException {
        return real.read(into, offset, length);
    }

    @Override
    public int read(ByteBuffer into, long position) throws IOException {
        return real.read(into, position);
    }

    @Override
    public long position() throws IOException {
        return real.position();
    }

    @Override
    public FileChannel position(long position) throws IOException {
        real.position(position);
        return this;
    }

    @Override
    public long size() throws IOException {
        return real.size();
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
        return real.transferTo(position, count, target);
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
        return real.map(mode, position, size);
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) throws IOException {
        return real.lock(position, size, shared);
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
        return real.tryLock(position, size, shared);
    }

    @Override
    protected void implCloseChannel() throws IOException {
        real.close();
    }
}
