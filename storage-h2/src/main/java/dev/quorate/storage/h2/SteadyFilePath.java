/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.apiguardian.api.API;
import org.h2.store.fs.FileBase;
import org.h2.store.fs.FilePathWrapper;
import org.jspecify.annotations.Nullable;

/**
 * Path of files that stay open when a thread is interrupted.
 *
 * <p>A {@link FileChannel} is closed if a thread that uses it is interrupted, which embedding programs may do.
 * {@link RandomAccessFile} is not. Reads and writes of a file are serialized. A process can open a file only once at a
 * time, because closing a second descriptor would drop its lock.
 */
@API(status = API.Status.INTERNAL)
public final class SteadyFilePath extends FilePathWrapper {
    static final String SCHEME = "quorate-steady";

    /** Creates a path; called by H2, which creates one for each file. */
    public SteadyFilePath() {}

    @Override
    public String getScheme() {
        return SCHEME;
    }

    @Override
    public FileChannel open(String mode) throws IOException {
        Path path = Path.of(unwrap().toString()).toAbsolutePath();
        boolean write = !"r".equals(mode);
        if (write && !Files.exists(path)) {
            Path folder = Objects.requireNonNull(path.getParent());
            DurableFiles.createPrivateDirectories(folder);
            DurableFiles.createPrivateFile(path);
            DurableFiles.syncDirectory(folder);
        }
        Runnable release = DurableFiles.tryReserve(path);
        if (release == null) {
            throw new OverlappingFileLockException();
        }
        RandomAccessFile file = null;
        try {
            file = new RandomAccessFile(path.toFile(), write ? "rw" : "r");
            return new SteadyFile(file, write ? DurableFiles.openForSync(path) : null, release);
        } catch (IOException e) {
            release.run();
            if (file != null) {
                file.close();
            }
            throw e;
        }
    }

    /** One open file. */
    private static final class SteadyFile extends FileBase {
        private final RandomAccessFile file;
        private final @Nullable AsynchronousFileChannel syncs; // null if the file is read-only
        private final Runnable release;

        SteadyFile(RandomAccessFile file, @Nullable AsynchronousFileChannel syncs, Runnable release) {
            this.file = file;
            this.syncs = syncs;
            this.release = release;
        }

        @Override
        public synchronized int read(ByteBuffer target) throws IOException {
            byte[] data = new byte[target.remaining()];
            int count = file.read(data);
            if (count > 0) {
                target.put(data, 0, count);
            }
            return count;
        }

        @Override
        public synchronized int read(ByteBuffer target, long position) throws IOException {
            file.seek(position);
            return read(target);
        }

        @Override
        public synchronized int write(ByteBuffer source) throws IOException {
            int count = source.remaining();
            if (source.hasArray()) {
                file.write(source.array(), source.arrayOffset() + source.position(), count);
                source.position(source.limit());
            } else {
                byte[] data = new byte[count];
                source.get(data);
                file.write(data);
            }
            return count;
        }

        @Override
        public synchronized int write(ByteBuffer source, long position) throws IOException {
            file.seek(position);
            return write(source);
        }

        @Override
        public synchronized long position() throws IOException {
            return file.getFilePointer();
        }

        @Override
        public synchronized FileChannel position(long position) throws IOException {
            file.seek(position);
            return this;
        }

        @Override
        public long size() throws IOException {
            return file.length();
        }

        @Override
        public synchronized FileChannel truncate(long size) throws IOException {
            if (size < file.length()) {
                file.setLength(size);
            }
            return this;
        }

        @Override
        public void force(boolean metadata) throws IOException {
            if (syncs != null) {
                syncs.force(metadata);
            }
        }

        @Override
        public @Nullable FileLock tryLock(long position, long size, boolean shared) throws IOException {
            return file.getChannel().tryLock(position, size, shared);
        }

        @Override
        protected void implCloseChannel() throws IOException {
            try (syncs) {
                file.close();
            } finally {
                release.run();
            }
        }
    }
}
