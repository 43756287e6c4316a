/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.schema.Buckets;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Keeps a starting etcd from serving a file {@code snap/db} that is being deleted or renamed.
 *
 * <p>etcd opens or creates that file, and tries to lock it every 50 ms, without a timeout. It never checks that the
 * file still has its name. It then reads the WAL, and exits if it cannot lock the newest WAL file at once. The lock of
 * the WAL is therefore not enough: etcd may get there after its release, with the old file. So the old file is
 * invalidated under its own lock. If it has to stay intact, the WAL stays locked until etcd has exited.
 *
 * <p>Source: etcd v3.7.5, {@code server/etcdserver/bootstrap.go}; bbolt v1.5.0, {@code db.go} and {@code bolt_unix.go}.
 */
final class EtcdExclusion {
    /** Size of an invalidated file. It has no meta page, whatever its page size. bbolt would format an empty file. */
    static final int INVALID_BYTES = 1;

    private static final int VALID_BYTES_MIN = 1024;
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int PAUSES_MAX = 150;

    private EtcdExclusion() {}

    /** Returns whether an existing file is so short that etcd fails on it. */
    static boolean isInvalid(Path file) throws IOException {
        long size = Files.size(file);
        return size >= INVALID_BYTES && size < VALID_BYTES_MIN;
    }

    /** Opens the store in a directory, and so locks it against etcd. */
    static StorageEngine lock(Path folder) {
        return StorageEngines.named(StoreFolders.BBOLT).openReadOnly(folder, Buckets.ALL);
    }

    /** Returns whether a file is writable, and is known to have no other name, which could be that of a backup. */
    static boolean mayInvalidate(Path file) throws IOException {
        return hasUnixFiles(file)
                && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
                && Files.isWritable(file)
                && Files.getAttribute(file, "unix:nlink").equals(1);
    }

    /** Returns false on Windows, which neither deletes nor renames a file that etcd has opened. */
    static boolean hasUnixFiles(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }

    /** Destroys the content of a file in one step, if {@link #mayInvalidate}. The caller must hold its lock. */
    static boolean invalidate(Path file) throws IOException {
        if (!mayInvalidate(file)) {
            return false;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(INVALID_BYTES);
        }
        return true;
    }

    /** Gives an etcd that has opened a store the time to lock it. */
    static void pause() {
        LockSupport.parkNanos(PAUSE_NANOS);
    }

    /** Waits until an etcd that has opened the store in a directory has exited. The caller must have locked the WAL. */
    static void awaitExit(Path folder) throws IOException {
        if (!hasUnixFiles(folder) || !Files.isReadable(folder.resolve(StoreFolders.DATABASE))) {
            return;
        }
        for (int pauses = 1; ; pauses++) {
            pause();
            try {
                lock(folder).close();
                return;
            } catch (StorageException e) {
                if (!(e.getCause() instanceof IOException)) {
                    return; // the lock was free, and the file is corrupt
                } else if (pauses == PAUSES_MAX) {
                    throw new IOException(e.getMessage() + "; stop etcd");
                }
            }
        }
    }
}
