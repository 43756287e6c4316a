/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.testing;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.CompletionHandler;
import java.nio.channels.FileLock;
import java.util.concurrent.Future;

/** A file of {@link ObservedFiles} that an engine has opened to sync it. Skips the fsync, to keep tests quick. */
final class ObservedSyncChannel extends AsynchronousFileChannel {
    private final AsynchronousFileChannel real;
    private final ObservedChannel.Observer observer;

    ObservedSyncChannel(AsynchronousFileChannel real, ObservedChannel.Observer observer) {
        this.real = real;
        this.observer = observer;
    }

    @Override
    public void force(boolean metadata) throws IOException {
        observer.before("sync");
    }

    @Override
    public long size() throws IOException {
        return real.size();
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
        return real.tryLock(position, size, shared);
    }

    @Override
    public boolean isOpen() {
        return real.isOpen();
    }

    @Override
    public void close() throws IOException {
        real.close();
    }

    @Override
    public AsynchronousFileChannel truncate(long size) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <A> void lock(
            long position, long size, boolean shared, A attachment, CompletionHandler<FileLock, ? super A> handler) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<FileLock> lock(long position, long size, boolean shared) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <A> void read(ByteBuffer into, long position, A attachment, CompletionHandler<Integer, ? super A> handler) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<Integer> read(ByteBuffer into, long position) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <A> void write(ByteBuffer data, long position, A attachment, CompletionHandler<Integer, ? super A> handler) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<Integer> write(ByteBuffer data, long position) {
        throw new UnsupportedOperationException();
    }
}
