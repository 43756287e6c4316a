/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import com.sun.jna.Native;
import com.sun.jna.Platform;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Exclusive lock on a store, which etcd's programs respect, too. bbolt locks its file with {@code flock}. On Linux,
 * this does not exclude the locks that Java offers; hence the native calls. Where the C library cannot be called, a
 * lock file excludes only other processes of Quorate.
 *
 * <p>Source: bbolt v1.5.0, {@code bolt_unix.go}.
 */
final class FileLock implements AutoCloseable {
    private static final int LOCK_EXCLUSIVE = 2;
    private static final int LOCK_NON_BLOCKING = 4;
    private static final int CLOSE_ON_EXEC = 0x80000; // Linux values
    private static final boolean NATIVE = registerNatives();

    private final AutoCloseable held;

    private FileLock(AutoCloseable held) {
        this.held = held;
    }

    private static boolean registerNatives() {
        if (Platform.isWindows()) {
            return false;
        }
        try {
            Native.register(FileLock.class, "c");
            return true;
        } catch (LinkageError e) {
            return false; // for example with another C library
        }
    }

    private static native int open(String path, int flags);

    private static native int flock(int descriptor, int operation);

    private static native int close(int descriptor);

    /**
     * Locks an existing file.
     *
     * @throws Disk.FileInUseException if it is locked
     */
    static FileLock acquire(Path path) throws IOException {
        return NATIVE ? acquireNative(path) : acquireLockFile(path);
    }

    private static FileLock acquireNative(Path path) throws IOException {
        int descriptor = open(path.toString(), Platform.isLinux() ? CLOSE_ON_EXEC : 0);
        if (descriptor < 0) {
            throw new IOException("cannot open " + path + " to lock it: error " + Native.getLastError());
        }
        if (flock(descriptor, LOCK_EXCLUSIVE | LOCK_NON_BLOCKING) != 0) {
            close(descriptor);
            throw new Disk.FileInUseException();
        }
        return new FileLock(() -> close(descriptor));
    }

    private static FileLock acquireLockFile(Path path) throws IOException {
        FileChannel file = FileChannel.open(
                path.resolveSibling(path.getFileName() + ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        boolean locked = false;
        try {
            locked = file.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            throw new Disk.FileInUseException();
        } finally {
            if (!locked) {
                file.close();
            }
        }
        if (!locked) {
            throw new Disk.FileInUseException();
        }
        return new FileLock(file);
    }

    @Override
    public void close() throws IOException {
        try {
            held.close();
        } catch (IOException | RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new IOException(e);
        }
    }
}
