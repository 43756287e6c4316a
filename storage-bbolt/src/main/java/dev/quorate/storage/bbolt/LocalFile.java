/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.files.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The descriptors of an open file. Uses {@link RandomAccessFile}, because an interrupt closes a
 * {@link java.nio.channels.FileChannel}, and because a mapped file ends the process if another program truncates it.
 */
final class LocalFile implements Disk.BlockFile {
    /** Number of descriptors for reads, so that threads rarely wait for each other. */
    private static final int READERS = 4;

    /** Index of the descriptor for all other operations. */
    private static final int WRITER = READERS;

    private final ReentrantLock[] locks = new ReentrantLock[READERS + 1];
    private final @Nullable RandomAccessFile[] files = new RandomAccessFile[READERS + 1]; // guarded by their locks
    private final boolean readOnly;
    private final boolean syncing;
    private final Closeable onClose;
    private @Nullable AsynchronousFileChannel syncs; // guarded by the lock of the writer

    /**
     * Creates the object without descriptors; {@link #attach} opens them.
     *
     * @param syncing whether {@link #sync} waits for the disk
     * @param onClose called after the descriptors were closed by {@link #close}
     */
    LocalFile(boolean readOnly, boolean syncing, Closeable onClose) {
        this.readOnly = readOnly;
        this.syncing = syncing && !readOnly;
        this.onClose = onClose;
        for (int i = 0; i < locks.length; i++) {
            locks[i] = new ReentrantLock();
        }
    }

    /** Makes the operations of other threads wait until {@link #resume}. */
    void pause() {
        for (ReentrantLock lock : locks) {
            lock.lock();
        }
    }

    void resume() {
        for (ReentrantLock lock : locks) {
            lock.unlock();
        }
    }

    /** Opens the descriptors. The file must be new or paused. */
    void attach(Path path) throws IOException {
        for (int i = 0; i < files.length; i++) {
            files[i] = new RandomAccessFile(path.toFile(), i == WRITER && !readOnly ? "rw" : "r");
        }
        syncs = syncing ? DurableFiles.openForSync(path) : null;
    }

    /** Closes the descriptors. The file must be paused. */
    void detach() throws IOException {
        for (RandomAccessFile file : files) {
            if (file != null) {
                file.close();
            }
        }
        if (syncs != null) {
            syncs.close();
        }
    }

    private interface Operation {
        void run(RandomAccessFile file) throws IOException;
    }

    private void use(int index, Operation operation) throws IOException {
        locks[index].lock();
        try {
            RandomAccessFile file = files[index];
            if (file == null) {
                throw new ClosedChannelException();
            }
            operation.run(file);
        } finally {
            locks[index].unlock();
        }
    }

    @Override
    public void read(long offset, byte[] into) throws IOException {
        use((int) (Thread.currentThread().threadId() % READERS), file -> {
            file.seek(offset);
            file.readFully(into);
        });
    }

    @Override
    public void write(long offset, byte[] from, int length) throws IOException {
        use(WRITER, file -> {
            file.seek(offset);
            file.write(from, 0, length);
        });
    }

    @Override
    public long length() throws IOException {
        long[] length = new long[1];
        use(WRITER, file -> length[0] = file.length());
        return length[0];
    }

    @Override
    public void resize(long length) throws IOException {
        use(WRITER, file -> file.setLength(length));
    }

    @Override
    public void sync() throws IOException {
        use(WRITER, file -> {
            if (syncs != null) {
                syncs.force(true);
            }
        });
    }

    @Override
    public void close() throws IOException {
        try (onClose) {
            pause();
            try {
                detach();
            } finally {
                resume();
            }
        }
    }
}
