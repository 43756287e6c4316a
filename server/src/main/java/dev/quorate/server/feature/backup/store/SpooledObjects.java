/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.store;

import dev.quorate.api.snapshot.ObjectStore;
import dev.quorate.files.DurableFiles;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each downloaded backup and segment on disk until it is read again, since a seed verifies them before it
 * restores them. The files stay encrypted. They take at most a quarter of the free space, and further objects are
 * downloaded twice. Thread-safe.
 */
final class SpooledObjects implements ObjectStore {
    private final ObjectStore objects;
    private final Path spool;
    private final AtomicLong roomBytes;
    private final AtomicLong serial = new AtomicLong();
    private final Map<String, Path> files = new ConcurrentHashMap<>(); // complete ones, by the name of the object

    SpooledObjects(ObjectStore objects, Path spool) {
        this.objects = objects;
        this.spool = spool;
        roomBytes = new AtomicLong(DurableFiles.freeBytes(
                        Objects.requireNonNull(spool.toAbsolutePath().getParent()))
                / 4);
    }

    @Override
    public InputStream get(String name) throws IOException {
        Path kept = files.remove(name);
        if (kept != null) {
            return Files.newInputStream(kept, StandardOpenOption.DELETE_ON_CLOSE);
        }
        return name.startsWith(".")
                ? objects.get(name)
                : new Copying(objects.get(name), name); // the catalog keeps records
    }

    /** Copies a download to a file. If the disk fails, it only gives up the copy. */
    private final class Copying extends FilterInputStream {
        private final String name;
        private final Path file = spool.resolve(Long.toString(serial.incrementAndGet()));
        private @Nullable FileChannel copy;

        Copying(InputStream download, String name) {
            super(download);
            this.name = name;
            try {
                DurableFiles.createPrivateDirectories(spool);
                copy = DurableFiles.openPrivate(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
            } catch (IOException e) {
                copy = null;
            }
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            int count;
            try {
                count = in.read(target, offset, length);
            } catch (IOException e) {
                end(false);
                throw e;
            }
            if (count < 0 || !append(ByteBuffer.wrap(target, offset, count))) {
                end(count < 0);
            }
            return count;
        }

        private boolean append(ByteBuffer bytes) {
            FileChannel open = copy;
            try {
                boolean fits = open != null && roomBytes.addAndGet(-bytes.remaining()) >= 0;
                while (open != null && fits && bytes.hasRemaining()) {
                    open.write(bytes);
                }
                return fits;
            } catch (IOException e) {
                return false;
            }
        }

        private void end(boolean complete) throws IOException {
            FileChannel open = copy;
            copy = null;
            if (open != null) {
                roomBytes.addAndGet(complete ? 0 : open.size());
                open.close();
                if (complete) {
                    files.put(name, file);
                } else {
                    Files.deleteIfExists(file);
                }
            }
        }

        /** A decoder stops at its last byte, so the end of the download may not have been read yet. */
        @Override
        public void close() throws IOException {
            try (InputStream download = in) {
                end(copy != null && download.read() < 0);
            }
        }
    }

    @Override
    public Page list(String prefix, String after, String token) throws IOException {
        return objects.list(prefix, after, token);
    }

    @Override
    public void put(String name, Content content) throws IOException {
        objects.put(name, content);
    }

    @Override
    public void delete(String name) throws IOException {
        objects.delete(name);
    }

    @Override
    public String locate(String name) {
        return objects.locate(name);
    }

    @Override
    public void close() {}
}
